// Makes the calls that a model would make, through the gateway.
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Client } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';

const here = (file) => fileURLToPath(new URL(file, import.meta.url));
// In the playground, the script starts the server of the project's settings, as Claude Code does.
const { command, args, env } = existsSync(here('.mcp.json'))
  ? JSON.parse(readFileSync(here('.mcp.json'), 'utf8')).mcpServers.bank
  : { command: process.execPath, args: [here('../../bin/mandate.js'), 'mcp', '--for', 'node bank.mjs'] };
if (!args.includes('--for')) {
  console.error('The bank server is not wrapped, so the script made no payments. First run: mandate mcp wrap');
  process.exit(1);
}
const client = new Client({ name: 'example', version: '1.0.0' });
// The first start of Mandate may have to download Temporal.
const patient = { timeout: 300_000 };
await client.connect(
  new StdioClientTransport({ command, args, cwd: here('.'), env: { ...process.env, ...env } }),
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
console.log(
  'The next payment needs your approval. In another terminal, run "mandate inbox", then "mandate approve ID".',
);
await call('pay', { to: 'landlord', amount: 500 });
await call('balance');
await client.close();
