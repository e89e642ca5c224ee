import { parseArgs } from 'node:util';
import { approveAll, newIds, startAndWait } from './actions.ts';
import { openBenchEnvironment } from './bench-environment.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import { describeMachine } from './machine.ts';
import { measureCommands } from './measure-commands.ts';
import { measureEvents } from './measure-events.ts';
import { measureHooks } from './measure-hooks.ts';
import { measureInbox } from './measure-inbox.ts';
import { measureJudge } from './measure-judge.ts';
import { measureLatency } from './measure-latency.ts';
import { measureMemory } from './measure-memory.ts';
import { measurePage } from './measure-page.ts';
import { measureRevocation } from './measure-revocation.ts';
import { measureStartUp } from './measure-start-up.ts';
import { measureTask } from './measure-task.ts';
import { measureThroughput } from './measure-throughput.ts';
import { measureTransactions } from './measure-transactions.ts';
import { formatReport, toJson } from './print.ts';
import { formatScaled } from './scale.ts';

const FULL = {
  warmUp: 50,
  latencySamples: 100,
  transactions: 20,
  rounds: 5,
  actionsPerRound: 100,
  parked: 500,
  startUps: 5,
  calls: 15,
  revocations: 20,
  inbox: { few: 10, many: 500, reads: 20, decisions: 50 },
  page: { requests: 10_000, loads: 20, openPages: 100 },
  hooks: { calls: 50, seconds: 20 },
};
// To see that it runs; its figures say nothing.
const QUICK = {
  warmUp: 3,
  latencySamples: 5,
  transactions: 3,
  rounds: 1,
  actionsPerRound: 10,
  parked: 20,
  startUps: 1,
  calls: 1,
  revocations: 1,
  inbox: { few: 3, many: 20, reads: 2, decisions: 5 },
  page: { requests: 100, loads: 2, openPages: 5 },
  hooks: { calls: 2, seconds: 1 },
};
type Size = typeof FULL;

const { values: options } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    only: { type: 'string' },
  },
});
const PARTS = ['action', 'inbox', 'start-up', 'task', 'revocation', 'page', 'hooks'];
if (options.only !== undefined && !PARTS.includes(options.only)) {
  throw new Error(`--only takes one of ${PARTS.join(', ')}; given "${options.only}".`);
}
const isWanted = (part: string): boolean => options.only === undefined || options.only === part;

const environment = await openBenchEnvironment(progress);
try {
  const machine = await describeMachine(environment.connection);
  const size = options.quick ? QUICK : FULL;
  const figures = [
    ...(isWanted('action') ? await measure(environment, size) : []),
    ...(isWanted('revocation') ? await measureRevocation(environment, size.revocations) : []),
    ...(isWanted('page') ? await measurePage(size.page) : []),
    ...(isWanted('hooks') ? await measureHooks(environment, size.hooks) : []),
    ...(isWanted('hooks') ? measureJudge(environment) : []),
    ...(isWanted('start-up') ? await measureStarts(environment, size) : []),
    ...(isWanted('task') ? await measureTask(environment, size.startUps) : []),
  ];
  const scaled = isWanted('inbox') ? await measureInbox(environment, size.inbox, progress) : [];
  if (options.json) console.log(toJson(machine, figures, scaled));
  else {
    console.log(formatReport(machine, figures));
    if (scaled.length > 0) console.log(formatScaled(scaled, size.inbox.few, size.inbox.many));
  }
} finally {
  await environment.close();
}

async function measure(environment: BenchEnvironment, size: Size): Promise<Figure[]> {
  const { client, variants, startWorker } = environment;
  const [bare, mandate] = variants;
  const workers = { bare: await startWorker(bare), mandate: await startWorker(mandate) };
  progress(`Warming up: ${size.warmUp} actions each`);
  for (const variant of variants) {
    const ids = newIds(size.warmUp);
    await startAndWait(client, variant, ids);
    await approveAll(client, variant, ids);
  }
  progress(`Latency and events: ${size.latencySamples} actions each, one at a time`);
  const latency = await measureLatency(environment, size.latencySamples);
  const events = await measureEvents(environment, latency.ids);
  const transactions = await measureTransactions(environment, size.transactions);
  progress(`Throughput: ${size.rounds} rounds of ${size.actionsPerRound} actions each`);
  const throughput = await measureThroughput(environment, workers, {
    rounds: size.rounds,
    actions: size.actionsPerRound,
  });
  await workers.bare.stop();
  await workers.mandate.stop();
  progress(`Memory: ${size.parked} parked actions each`);
  const memory = await measureMemory(environment, { parked: size.parked, warmUp: size.warmUp });
  return [events, transactions, ...latency.figures, ...throughput, memory];
}

async function measureStarts(environment: BenchEnvironment, size: Size): Promise<Figure[]> {
  progress(`Start-up: ${size.startUps} times each`);
  const startUp = await measureStartUp(environment, size.startUps);
  progress(`Commands: ${size.calls} times each`);
  return [...startUp, ...(await measureCommands(environment, size.calls))];
}

function progress(line: string): void {
  process.stderr.write(`${line}\n`);
}
