// Makes the calls that a model would make, through the gateway. Run it with: node examples/mcp/agent.mjs
import { fileURLToPath } from 'node:url';
import { Client } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';

const mandate = fileURLToPath(new URL('../../bin/mandate.js', import.meta.url));
const client = new Client({ name: 'example', version: '1.0.0' });
// The first start of Mandate may have to download Temporal.
const patient = { timeout: 300_000 };
await client.connect(
  new StdioClientTransport({
    command: process.execPath,
    args: [mandate, 'mcp', '--for', 'node bank.mjs'],
    cwd: fileURLToPath(new URL('.', import.meta.url)),
    env: process.env,
  }),
  patient,
);

async function call(name, input = {}) {
  const { content } = await client.callTool({ name, arguments: input }, patient);
  const { text } = content[0];
  // An equal call continues the request.
  if (text.startsWith('Waiting')) return call(name, input);
  return console.log(`${name} ${JSON.stringify(input)}\n  ${text}`);
}

await call('balance');
await call('pay', { to: 'bakery', amount: 20 });
await call('pay', { to: 'casino', amount: 900 });
console.log('The next payment waits for you. In another terminal, run "mandate inbox", then "mandate approve ID".');
await call('pay', { to: 'landlord', amount: 500 });
await call('balance');
await client.close();
