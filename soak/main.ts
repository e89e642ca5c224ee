import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { auditDatabase } from '../src/server/record/audit.ts';
import { createAgents, keepBusy } from './agents.ts';
import { createApprover, listPayments } from './approver.ts';
import { disturb } from './chaos.ts';
import { runChats } from './chats/chats.ts';
import { checkConsistency } from './consistency.ts';
import { closeCustomers } from './customers/customers.ts';
import { openEnvironment, type Environment } from './environment.ts';
import { keepEvidence, keepPaymentEvidence } from './evidence.ts';
import { gatherFacts } from './facts.ts';
import { createInvoices } from './invoices/invoices.ts';
import { createOperator } from './operator.ts';
import { readOptions, RESTORES, USAGE, type SoakOptions } from './options.ts';
import { runOutages } from './outages/outages.ts';
import type { Restore } from './restore-notes.ts';
import { clearInbox } from './people.ts';
import { startPopulation } from './population.ts';
import { formatReport } from './print.ts';
import { createRandom } from './random.ts';
import { summarizeLedger } from './ledger-summary.ts';
import { reportOf, type Report } from './report.ts';
import { comeToRest } from './rest.ts';
import { loseAndRestore } from './restores.ts';
import { openRuns, type Runs } from './runs/runs.ts';
import { createTally } from './tally.ts';
import { payWages } from './wages/wages.ts';

// What died with its worker is missed within a minute, and tried again then.
const REST_MS = 300_000;
// For starting, restoring and reading, which take minutes on a busy machine; past it something hangs.
const SLACK_MS = 900_000;

const options = readOptions(process.argv.slice(2));
if ('fault' in options) {
  process.stderr.write(`${options.fault === '' ? '' : `${options.fault}\n\n`}${USAGE}\n`);
  process.exit(options.fault === '' ? 0 : 2);
}
let doing = 'starting';
say(`Seed ${options.seed}`);
setTimeout(giveUp, options.minutes * 60_000 + REST_MS + SLACK_MS).unref();

const environment = await openEnvironment(options, say);
// The agents in this process warn of each outage.
// oxlint-disable-next-line no-console
console.error = (...parts) => appendFileSync(environment.logFile, `${parts.join(' ')}\n`);
for (const signal of ['SIGINT', 'SIGTERM'])
  process.on(signal, () => void environment.close().finally(() => process.exit(1)));
let report: Report;
let runs: Runs | undefined;
try {
  runs = await openRuns(environment, createRandom(options.seed).fork('runs'));
  report = await soak(environment, runs, options);
} finally {
  await runs?.close();
  await environment.close();
}
process.stdout.write(`${options.json ? JSON.stringify(report, undefined, 2) : formatReport(report)}\n`);
process.exit(report.ok ? 0 : 1);

async function soak(environment: Environment, runs: Runs, given: SoakOptions): Promise<Report> {
  const { seed, minutes, dispatches } = given;
  const forMs = minutes * 60_000;
  const random = createRandom(seed);
  const tally = createTally();
  const population = startPopulation(environment, { size: dispatches, seed, random: random.fork('drafts') });
  const operator = createOperator(environment, { population, random: random.fork('operator'), tally });
  const leaving = new AbortController();
  const inbox = clearInbox(environment, random.fork('inbox'), leaving.signal);
  const agents = createAgents(environment, random.fork('agents'));
  const approver = createApprover(environment, agents);
  approver.start();
  const paying = keepBusy(agents, random.fork('jobs'), leaving.signal);
  const chatting = runChats(environment, { random: random.fork('chats'), tally, leaving: leaving.signal });
  const crediting = runOutages(environment, { forMs, tally, leaving: leaving.signal });
  const closing = closeCustomers(environment, { random: random.fork('customers'), tally, leaving: leaving.signal });
  const running = runs.keepBusy(tally, leaving.signal);
  const invoices = createInvoices(environment, random.fork('invoices'));
  const racing = invoices.keepBusy(leaving.signal);
  const overlapping = payWages(environment, random.fork('wages'), leaving.signal);

  doing = 'disturbing';
  say(`Disturbing for ${minutes} minutes`);
  const beganAt = Date.now();
  const progress = setInterval(
    () => say(`${population.ids.length} dispatches, ${population.open.size} open, ${agents.jobs.size} jobs`),
    15_000,
  );
  await disturb(environment, { forMs, random: random.fork('chaos'), tally, operator });

  doing = 'waiting for rest';
  say('At rest from here on');
  const restsAt = Date.now();
  environment.limited = false;
  await environment.temporal.up();
  leaving.abort();
  await Promise.all([inbox, population.end()]);
  await Promise.race([Promise.all([environment.workers.complete(), environment.executors.complete()]), sleep(30_000)]);
  const rested = await comeToRest(environment, { population, operator, until: restsAt + REST_MS });
  if (!rested) say('Something did not come to rest in time');
  await Promise.all([paying, running, racing]);
  // A restore loses the calls that have begun to wait since its backup, so the chats end before.
  const [chats, outages, customers, wages] = await Promise.all([chatting, crediting, closing, overlapping]);
  clearInterval(progress);

  doing = 'reading the books';
  const { workers, executors, servers, soleServer } = environment;
  const seconds = { disturbed: (restsAt - beganAt) / 1_000, rest: (Date.now() - restsAt) / 1_000 };
  // A restore loses claims, so the books of the dispatches are closed before.
  const drafts = await gatherFacts(environment, population.ids);
  const received = await environment.receiver.counts();
  const record = await summarizeLedger(environment.store);
  const faulty = [...new Set(checkConsistency(drafts, received).map(({ id }) => id))];
  if (faulty.length > 0) await keepEvidence(environment, seed, faulty);
  // An executor may still have the limits that it started with.
  await executors.stop();
  executors.start();

  const restores: Restore[] = [];
  for (const temporal of RESTORES.slice(0, given.restores)) {
    doing = `restoring with Temporal's data ${temporal}`;
    say(`Restoring with Temporal's data ${temporal}`);
    restores.push(
      await loseAndRestore(environment, temporal, { agents, approver, runs, invoices, random: random.fork(temporal) }),
    );
  }
  await approver.stop();

  const payments = {
    jobs: [...agents.jobs.values()].map((job) => ({ ...job, end: agents.ends.get(job.id) })),
    payments: await listPayments(environment.bank),
    decisions: approver.decisions,
    restores,
  };
  const runFacts = await runs.gather();
  const invoiceFacts = await invoices.gather();
  const pools = [workers, executors, servers, soleServer, runs.worker];
  const endedByThemselves = pools.reduce((sum, pool) => sum + pool.endedByThemselves, 0);
  const found = reportOf({
    seed,
    store: environment.store.kind,
    seconds,
    drafts,
    received,
    record,
    ledger: await auditDatabase(environment.store),
    payments,
    chats,
    outages,
    runs: runFacts,
    invoices: invoiceFacts,
    customers,
    wages,
    answers: agents.answers,
    disturbances: new Map([...tally.counts, ['processes that ended by themselves', endedByThemselves]]),
    failedCalls: environment.calls.failed,
  });
  const evidence = { ...payments, chats, outages, runs: runFacts, invoices: invoiceFacts, customers, wages };
  if (!found.ok) say(`The evidence is in ${await keepPaymentEvidence(environment, seed, evidence)}`);
  return found;
}

function giveUp(): void {
  say(`Given up: it did not end in time while ${doing}. The seed was ${'fault' in options ? '' : options.seed}.`);
  process.exit(1);
}

function say(line: string): void {
  process.stderr.write(`${line}\n`);
}
