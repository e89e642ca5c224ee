// An agent that proposes a webhook for each line from the benchmark, and answers with its outcome and its wait in ms.
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const [port, url] = process.argv.slice(2);
const say = (event) => console.log(JSON.stringify(event));
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
await answers.next();

const benchmark = connect({ port: Number(port), host: '127.0.0.1', noDelay: true });
for await (const line of createInterface({ input: benchmark })) {
  const { id, body } = JSON.parse(line);
  const began = performance.now();
  say({ type: 'proposal', id, action: { kind: 'webhook', target: { url }, payload: { body } } });
  const { value } = await answers.next();
  benchmark.write(`${JSON.stringify({ ms: performance.now() - began, decision: JSON.parse(value) })}\n`);
}
say({ type: 'done' });
process.stdin.destroy();
