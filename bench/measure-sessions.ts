import { mkdir, readFile, realpath, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { listRunServers, PINS_FILE, RunServers } from '../src/contract/dispatch/mcp-server.ts';
import { ServerSession } from '../src/integrations/mcp/runs/session.ts';
import { BANK_COMMAND, pinBank } from '../test/integrations/mcp/runs/bank.ts';
import { installRealServers } from '../test/integrations/mcp/support/real-servers.ts';
import { listProcessesIn } from '../test/support/processes.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import { runPlan } from './measure-run-tools.ts';
import type { Size } from './sizes.ts';
import { median } from './statistics.ts';
import { readTreeMegabytes } from './tree-memory.ts';
import { withAgentSetup, type AgentSetup } from './workflow-agents/setup.ts';

const KINDS = { bare: 'bank/pay', mandate: 'own/pay' };
// In this order, a steady drift affects both alike.
const ORDER = ['bare', 'mandate', 'mandate', 'bare'] as const;
const NOTE = '"bare" is the same server with stateless: true';

type Sample = Readonly<Record<'processorMs' | 'delayMs', number>>;
type Samples = Record<keyof typeof KINDS, Sample[]>;

/** Compares a plan that has its own session on a local MCP server with one that shares a stateless server's. */
export async function measureSessions(
  environment: BenchEnvironment,
  { few, many }: Size['planSteps'],
): Promise<Figure[]> {
  const measure = async (setup: AgentSetup): Promise<Figure[]> => {
    await setup.workers.start();
    // Warms the worker up.
    for (const kind of Object.values(KINDS)) await runPlan(kind, many, setup);

    const long = await alternate(2, (kind) => measurePlan(kind, many, setup));
    const short = await alternate(few, (kind) => measurePlan(kind, 1, setup));
    return [
      compare(`processor time of a plan of ${many} steps with its own session`, long, 'processorMs'),
      compare('processor time of a plan of one step with its own session', short, 'processorMs'),
      compare("from that plan's approval to its call", short, 'delayMs'),
    ];
  };
  const plans = await withAgentSetup(environment, measure, await prepareServers(environment.folder));
  return [...plans, ...(await measureRealServer(environment.folder, few))];
}

/** Returns the sections of the configuration. */
async function prepareServers(folder: string): Promise<object> {
  pinBank(folder);
  const pinsFile = path.join(folder, PINS_FILE);
  const pins = JSON.parse(await readFile(pinsFile, 'utf8')) as Record<string, object>;
  await writeFile(pinsFile, JSON.stringify({ ...pins, [KINDS.mandate]: pins[KINDS.bare] }));
  const file = path.join(folder, 'sessions.rules.yaml');
  await writeFile(
    file,
    `version: 2\nextends: built-in\nallow: [{ tool: ${KINDS.bare} }, { tool: ${KINDS.mandate} }]\n`,
  );
  const server = { command: BANK_COMMAND, actions: ['pay'] };
  return { mcp: { bank: { ...server, stateless: true }, own: server }, rules: { kinds: 'all', file } };
}

/** Measures each kind at least `count` times. */
async function alternate(count: number, measure: (kind: string) => Promise<Sample>): Promise<Samples> {
  const samples: Samples = { bare: [], mandate: [] };
  while (samples.bare.length < count) for (const way of ORDER) samples[way].push(await measure(KINDS[way]));
  return samples;
}

/** The delay ends with the plan's last call, which the server logs as it arrives. */
async function measurePlan(kind: string, steps: number, setup: AgentSetup): Promise<Sample> {
  const { processorMs, approvedAtMs } = await runPlan(kind, steps, setup);
  const { mtimeMs } = await stat(path.join(setup.environment.folder, 'calls.txt'));
  return { processorMs, delayMs: mtimeMs - approvedAtMs };
}

function compare(name: string, samples: Samples, field: keyof Sample): Figure {
  const [bare, mandate] = [samples.bare, samples.mandate].map((each) => median(each.map((sample) => sample[field])));
  return { name, unit: 'ms', bare, mandate, note: NOTE };
}

async function measureRealServer(parent: string, count: number): Promise<Figure[]> {
  const folder = path.join(await realpath(parent), 'files');
  await mkdir(folder);
  const { filesystem } = await installRealServers();
  const [server] = listRunServers(
    RunServers.parse({ files: { command: [process.execPath, filesystem, '.'] } }),
    folder,
  );
  if (server === undefined) throw new Error('The filesystem server is not configured.');

  const [times, sizes]: [number[], number[]] = [[], []];
  while (times.length < count) {
    const session = new ServerSession(server, { credentials: {}, env: process.env, dataFolder: server.folder }, true);
    try {
      const startedAt = performance.now();
      const tools = await session.listTools();
      if ('reason' in tools) throw new Error(tools.reason);
      times.push(performance.now() - startedAt);
      sizes.push(await readTreeMegabytes(listProcessesIn(folder)[0]?.pid ?? NaN));
    } finally {
      await session.close();
    }
  }
  return [
    { name: 'opening a session with the filesystem server', unit: 'ms', bare: undefined, mandate: median(times) },
    { name: "memory of that session's process", unit: 'MB', bare: undefined, mandate: median(sizes) },
  ];
}
