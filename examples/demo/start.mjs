// `npm start`: an agent proposes a refund, Mandate is killed twice, and the bank pays once.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startBank } from './bank.mjs';
import { folder, startServer, verifyLedger } from './processes.mjs';
import { startRun } from './run.mjs';
import { askForDecision, heading, say, showProgress } from './terminal.mjs';

process.on('uncaughtException', (error) => {
  console.error(`\nThe demo failed: ${error.message}`);
  process.exit(1);
});

console.log('Can a refund survive two crashes without being lost or paid twice?');
console.log('The agent is a script and the bank is simulated. The crashes are real.');

const bank = await startBank(join(folder, 'bank.jsonl'));
let server = await showProgress('Starting Mandate', startServer(bank.url));
const run = await startRun(server.address);

await showProposal();
const requestId = await crashWhileWaiting();
const isApproved = await decide(requestId);
if (isApproved) await crashWhilePaying();
await showResult();

heading('Next');
if (!isApproved) say('See the second crash:   run the demo again, and approve');
say('Read this demo:         examples/demo/start.mjs');
say('Build a run like it:    docs/start/governed-run.md');
say('Govern your own agent:  docs/start/tools.md');
await server.kill();
process.exit();

async function showProposal() {
  heading('1. An agent proposes a refund');
  const events = await showProgress('The agent is working', run.readUntil('approval.requested'));
  say(`It works in fixed phases: ${listPhases(events)}`);
  const { requestId, title } = await run.findRequest();
  say(`Needs approval: ${title} (request ${requestId.slice(0, 6)})`);
}

/** @returns {Promise<string>} The ID of the request that's open after the restart. */
async function crashWhileWaiting() {
  heading('2. Mandate crashes before you answer');
  await killAndRestart();
  const { requestId, title } = await showProgress('Reading the inbox', run.findRequest());
  say(`Still waiting:  ${title} (request ${requestId.slice(0, 6)})`);
  return requestId;
}

/**
 * @param {string} requestId
 * @returns {Promise<boolean>} Whether the refund was approved.
 */
async function decide(requestId) {
  heading('3. You decide');
  if (server.signIn) say(`Answer here, or in the web UI:\n   ${server.signIn}`);
  const closed = run.readUntil('approval.ended');
  const decision = await askForDecision(closed);
  if (decision) await run.decide(requestId, decision);

  const events = await showProgress('Recording your decision', closed);
  const status = events.find((event) => event.type === 'approval.ended')?.body.status;
  say(`The request is ${status ?? 'closed'}.`);
  return status === 'approved';
}

async function crashWhilePaying() {
  heading('4. Mandate crashes during the payment');
  const actionEnded = run.readUntil('draft.ended').then(() => undefined);
  const payment = await showProgress('Calling the bank', Promise.race([bank.firstPayment, actionEnded]));
  if (!payment) throw new Error('The refund never reached the bank.');
  say(`The bank has paid ${payment.amount} EUR, but hasn't told Mandate yet.`);
  // If you approved in the web UI, your browser is still loading the next page.
  await sleep(2000);
  await killAndRestart();

  heading('5. Mandate asks the bank instead of paying again');
  say('The old worker might only be slow, so the new one first waits 20 seconds.');
  const events = await showProgress('Waiting', run.readUntil('effect.reconciled'));
  const lookup = events.find((event) => event.type === 'effect.reconciled')?.body;
  if (!lookup?.receipt) throw new Error("Mandate didn't find the payment.");
  say(`Mandate found the payment of ${lookup.receipt.amount} EUR at the bank.`);
}

async function showResult() {
  heading('Result');
  const events = await showProgress('The agent is finishing', run.readUntil('run.ended'));
  const sinceRequest = events.slice(events.findIndex((event) => event.type === 'approval.requested'));
  const status = events.find((event) => event.type === 'run.ended')?.body.status;
  const phases = listPhases(sinceRequest);
  say(`Agent's run:    ${phases ? `${status}, after ${phases}` : status}`);

  const amounts = bank.readStatement().map(({ amount }) => `${amount} EUR`);
  const count = amounts.length === 1 ? '1 payment' : `${amounts.length} payments`;
  say(`Bank statement: ${[count, ...amounts].join(', ')}`);
  say(`Audit log:      ${await showProgress('Verifying', verifyLedger())} entries, verified`);
}

async function killAndRestart() {
  await server.kill();
  say(`Killed Mandate's worker with SIGKILL (process ${server.pid}).`);
  server = await showProgress('Restarting', startServer(bank.url));
  say(`Started a new one (process ${server.pid}).`);
}

/** @param {import('mandate').RunEvent[]} events */
function listPhases(events) {
  const entered = events.filter((event) => event.type === 'phase.entered');
  return entered.map(({ body }) => body.phase).join(' > ');
}
