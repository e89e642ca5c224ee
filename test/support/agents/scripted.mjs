// An agent for tests that follows a JSON list in its argument. A string is an action: "wait" forever, "answer" to wait
// for the next line, "objective" to print its instructions, "file:NAME" to write a file, "large:N" for a proposal of N
// bytes, "plan:N" for a plan of N steps, "invent:N" for a proposal about an unknown item, "found:N" for an output that
// names this item, "turn" or "plan" to print that field of the packet, "exit:N" to exit.
// `{ file, text }` writes a file. Everything else is written as an event.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const packet = JSON.parse((await lines.next()).value);
const script = JSON.parse(process.argv[2]);
const part = packet.clarifiedPlans === undefined ? packet.phase : 'CLARIFIED';
const steps = Array.isArray(script) ? script : (script[part] ?? [{ type: 'done' }]);
let large = 0;
let invented = 0;

for (const step of steps) {
  if (step === 'wait') {
    const child = spawn('sleep', ['600'], { stdio: 'ignore' });
    writeFileSync(`${packet.workspace}/pids`, `${process.pid} ${child.pid}`);
    await new Promise(() => setInterval(() => {}, 1000));
  } else if (step === 'answer') {
    const answer = JSON.parse((await lines.next()).value);
    process.stdout.write(`${JSON.stringify({ type: 'output', name: 'answer', content: answer })}\n`);
  } else if (step === 'objective') {
    process.stdout.write(`${JSON.stringify({ type: 'output', name: step, content: packet.objective })}\n`);
  } else if (typeof step === 'string' && step.startsWith('file:')) {
    writeFileSync(`${packet.workspace}/${step.slice(5)}`, 'content');
  } else if (step?.file !== undefined && step.type === undefined) {
    writeFileSync(`${packet.workspace}/${step.file}`, step.text);
  } else if (typeof step === 'string' && step.startsWith('large:')) {
    const action = {
      kind: 'ledger_done',
      target: { item: 'one' },
      payload: { note: 'x'.repeat(Number(step.slice(6))) },
    };
    process.stdout.write(`${JSON.stringify({ type: 'proposal', id: `large-${(large += 1)}`, action })}\n`);
  } else if (typeof step === 'string' && step.startsWith('plan:')) {
    const plan = { note: 'x'.repeat(Number(step.slice(5))) };
    process.stdout.write(`${JSON.stringify({ type: 'plan', plan })}\n`);
  } else if (typeof step === 'string' && step.startsWith('invent:')) {
    const action = { kind: 'ledger_done', target: { item: unheardOf(step) }, payload: {} };
    process.stdout.write(`${JSON.stringify({ type: 'proposal', id: `p${(invented += 1)}`, action })}\n`);
  } else if (typeof step === 'string' && step.startsWith('found:')) {
    process.stdout.write(`${JSON.stringify({ type: 'output', name: 'found', content: unheardOf(step) })}\n`);
  } else if (step === 'turn' || step === 'plan') {
    process.stdout.write(`${JSON.stringify({ type: 'output', name: step, content: packet[step] ?? null })}\n`);
  } else if (typeof step === 'string') {
    process.exit(Number(step.slice('exit:'.length)));
  } else {
    process.stdout.write(`${JSON.stringify(step)}\n`);
  }
}
process.stdin.destroy();

function unheardOf(step) {
  return `item-${7000 + Number(step.split(':')[1])}`;
}
