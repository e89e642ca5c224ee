import { parseArgs } from 'node:util';
import { openBenchEnvironment, type BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import { describeMachine } from './machine.ts';
import { measureAction } from './measure-action.ts';
import { measureCommands } from './measure-commands.ts';
import { measureHooks } from './measure-hooks.ts';
import { measureInbox } from './measure-inbox.ts';
import { measureJudge } from './measure-judge.ts';
import { measureLoad } from './measure-load.ts';
import { measureMcp } from './measure-mcp.ts';
import { measureOperations } from './measure-operations.ts';
import { measurePage } from './measure-page.ts';
import { measurePageTimes } from './measure-page-times.ts';
import { measureRevocation } from './measure-revocation.ts';
import { measureStartUp } from './measure-start-up.ts';
import { measureTask } from './measure-task.ts';
import { measureTools } from './measure-tools.ts';
import { formatReport, toJson } from './print.ts';
import { formatScaled } from './scale.ts';

const FULL = {
  warmUp: 50,
  latencySamples: 60,
  transactions: 10,
  rounds: 5,
  actionsPerRound: 100,
  parked: 500,
  startUps: 5,
  calls: 15,
  revocations: 20,
  inbox: { few: 10, many: 500, reads: 20, decisions: 50 },
  page: { requests: 10_000, loads: 20, openPages: 100 },
  history: { runs: 50_000, loads: 9 },
  operations: 1_000,
  hooks: { calls: 50, seconds: 20 },
  mcpCalls: 300,
  load: { callers: 32, rounds: 3, seconds: 4, warmUp: 400, uses: 100_000, waiting: 200 },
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
  history: { runs: 50, loads: 1 },
  operations: 3,
  hooks: { calls: 2, seconds: 1 },
  mcpCalls: 5,
  load: { callers: 4, rounds: 1, seconds: 0.3, warmUp: 4, uses: 100, waiting: 5 },
};
type Size = typeof FULL;

const { values: options } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    only: { type: 'string' },
    postgresql: { type: 'string' },
  },
});
const PARTS = [
  'action',
  'inbox',
  'start-up',
  'task',
  'revocation',
  'page',
  'hooks',
  'tools',
  'load',
  'mcp',
  'operations',
];
if (options.only !== undefined && !PARTS.includes(options.only)) {
  throw new Error(`--only takes one of ${PARTS.join(', ')}; given "${options.only}".`);
}
// The other parts start Mandate as a user would, with a database of its own.
const ON_POSTGRESQL = ['action', 'inbox', 'revocation', 'tools', 'load'];
const LOCAL_POSTGRESQL = 'postgresql://postgres@127.0.0.1:5432/postgres';
if (
  options.postgresql !== undefined &&
  !(ON_POSTGRESQL.includes(options.only ?? '') && URL.canParse(options.postgresql))
) {
  throw new Error(`--postgresql takes the URL of a server, and needs --only with one of ${ON_POSTGRESQL.join(', ')}.`);
}
const isWanted = (part: string): boolean => options.only === undefined || options.only === part;

const environment = await openBenchEnvironment(progress, options.postgresql);
try {
  const machine = await describeMachine(environment.connection, environment.database);
  const size = options.quick ? QUICK : FULL;
  const figures = [
    ...(isWanted('action') ? await measureAction(environment, size, progress) : []),
    ...(isWanted('tools') ? await measureTools(environment, size) : []),
    ...(isWanted('load') ? await measureLoad(options.postgresql ?? LOCAL_POSTGRESQL, size.load, progress) : []),
    ...(isWanted('revocation') ? await measureRevocation(environment, size.revocations) : []),
    ...(isWanted('page') ? await measurePage(size.page) : []),
    ...(isWanted('page') ? await measurePageTimes(size.history) : []),
    ...(isWanted('hooks') ? await measureHooks(environment, size.hooks) : []),
    ...(isWanted('hooks') ? measureJudge(environment) : []),
    ...(isWanted('mcp') ? await measureMcp(environment, size.mcpCalls) : []),
    ...(isWanted('start-up') ? await measureStarts(environment, size) : []),
    ...(isWanted('task') ? await measureTask(environment, size.startUps) : []),
  ];
  const scaled = isWanted('inbox') ? await measureInbox(environment, size.inbox, progress) : [];
  const grown = isWanted('operations') ? await measureOperations(size.operations) : [];
  if (options.json) console.log(toJson(machine, figures, [...scaled, ...grown]));
  else {
    console.log(formatReport(machine, figures));
    if (scaled.length > 0) console.log(formatScaled(scaled, size.inbox.few, size.inbox.many));
    if (grown.length > 0) console.log(formatScaled(grown, size.operations, size.operations * 10, 'runs'));
  }
} finally {
  await environment.close();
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
