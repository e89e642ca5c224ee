// `npm start`: an agent plans four refunds. Mandate is killed twice and the bank declines one, but each is paid once.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startBank } from './bank.mjs';
import { folder, startServer, verifyLedger } from './processes.mjs';
import { startRun } from './run.mjs';
import { askForDecision, heading, say, showProgress } from './terminal.mjs';
import { bundleAgent, startWorker } from './worker.mjs';

process.on('uncaughtException', (error) => {
  console.error(`\nThe demo failed: ${error.message}`);
  process.exit(1);
});

console.log('Can four refunds survive two crashes without being lost or paid twice?');
console.log('The agent is a script and the bank is simulated. The crashes are real.');

const bank = await startBank(join(folder, 'bank.jsonl'));
let server = await showProgress('Starting Mandate', startServerAndWorker());
const run = await startRun(server.address);
let chapters = 0;
let crashes = 0;

chapter('An agent plans the refunds');
// An effect is claimed just before the bank is called. The bank's answer settles it, or a later lookup reconciles it.
for await (const event of run.follow()) {
  if (event.type === 'approval.requested') {
    if (crashes === 0) await showFirstPlan(event.body.requestId);
    else await showNextPlan(event.body.requestId);
    await decide(event.body.requestId, event.position);
  } else if (event.type === 'effect.claimed' && crashes === 1) {
    await crashWhilePaying(event.position);
  } else if (event.type === 'effect.reconciled') {
    say(`Already paid: ${event.actionTitle}`);
  } else if (event.type === 'effect.settled') {
    if (event.body.status === 'completed') say(`Paid:         ${event.actionTitle}`);
    else await showDecline(event.body.draftId);
  }
}
await showResult();

heading('Next');
if (crashes === 1) say('See the second crash:   run the demo again, and approve');
say('Read this demo:         examples/demo/start.mjs');
say('Build a run like it:    docs/start/governed-run.md');
say('Govern your own agent:  docs/start/tools.md');
await server.kill();
process.exit();

async function startServerAndWorker() {
  const [started, bundle] = await Promise.all([startServer(bank.url), bundleAgent()]);
  await startWorker(started.address, bundle);
  return started;
}

/** @param {string} requestId */
async function showFirstPlan(requestId) {
  const { steps } = await run.readPlan(requestId);
  for (const { title } of steps) say(`- ${title}`);

  chapter('Mandate crashes before you answer');
  await killAndRestart();
  const { waitingForRequests } = await showProgress('Reading the run', run.readProgress());
  if (!waitingForRequests.includes(requestId)) throw new Error('The plan is no longer waiting.');
  say('The same plan is still waiting for approval.');
  chapter('You decide once, for the whole list');
}

/** @param {string} requestId */
async function showNextPlan(requestId) {
  chapter('The agent plans again, and you decide again');
  const { steps, plan } = await run.readPlan(requestId);
  say(`It says: "${plan.text}"`);
  for (const { title } of steps) say(`- ${title}`);
}

/**
 * @param {string} requestId
 * @param {number} position
 */
async function decide(requestId, position) {
  if (server.signIn) say(`Answer here, or in the web UI: ${server.signIn}`);
  // The link only signs you in once. A restart brings a new one.
  server.signIn &&= new URL('/inbox', server.signIn).href;
  const closed = run.waitFor('approval.ended', position);
  const decision = await askForDecision(closed);
  if (decision) await run.decide(requestId, decision);

  const ended = await showProgress('Recording your decision', closed);
  say(`The plan is ${ended?.body.status ?? 'closed'}.`);
  const { steps, skip } = await run.readPlan(requestId);
  for (const number of skip) say(`Unticked:     ${steps[number - 1]?.title}`);
}

/** @param {number} position */
async function crashWhilePaying(position) {
  const declined = run.waitFor('effect.settled', position).then(() => undefined);
  const payment = await showProgress('Calling the bank', Promise.race([bank.firstPayment, declined]));
  if (!payment) return;

  chapter('Mandate crashes during a payment');
  say(`The bank has paid ${payment.amount} EUR for ${payment.order}, but hasn't told Mandate yet.`);
  // If you approved in the web UI, your browser is still loading the next page.
  await sleep(2000);
  await killAndRestart();

  chapter('Mandate asks the bank instead of paying again, and continues');
  say('The old process might only be slow, so it first gets 20 seconds to report.');
  await showProgress('Waiting', run.waitFor('effect.reconciled', position));
}

/** @param {string} actionId */
async function showDecline(actionId) {
  const { plans = [] } = await run.readProgress();
  const stopped = plans.find(({ steps }) => steps.some(({ action }) => action?.draftId === actionId));
  for (const { status, title, action } of stopped?.steps ?? []) {
    if (status === 'failed') say(`Declined:     ${title} (${action?.error})`);
    if (status === 'not_started') say(`Not started:  ${title}`);
  }
}

async function showResult() {
  heading('Result');
  const { status, stages, approvals } = await run.readReport();
  if (status === 'completed') say(`Run:            ${status}. The agent says: "${stages[0]?.summary}"`);
  else if (approvals.at(-1)?.status === 'rejected')
    say(`Run:            ${status}, because its last plan was rejected`);
  else say(`Run:            ${status}`);

  const payments = bank.readStatement().map(({ amount }) => `${amount} EUR`);
  const count = payments.length === 1 ? '1 payment' : `${payments.length} payments`;
  say(`Bank statement: ${[count, ...payments].join(', ')}`);
  say(`Audit log:      ${await showProgress('Verifying', verifyLedger())} entries, verified`);
}

async function killAndRestart() {
  const { pid } = server;
  await server.kill();
  crashes += 1;
  server = await showProgress('Killed Mandate. Restarting', startServer(bank.url));
  say(`Killed Mandate with SIGKILL (process ${pid}) and restarted it (${server.pid}).`);
}

/** @param {string} title */
function chapter(title) {
  chapters += 1;
  heading(`${chapters}. ${title}`);
}
