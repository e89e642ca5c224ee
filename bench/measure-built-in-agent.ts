import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../src/client.ts';
import { readExactPlan } from '../src/contract/agent/exact-plan.ts';
import { BANK_COMMAND, pinBank } from '../test/integrations/mcp/runs/bank.ts';
import { KEY_ENV, StrictProvider, type Answer, type Received } from '../test/models/support/strict-provider.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { countBilledActions } from './billed-actions.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { MAX_WAIT_MS, POLL_MS } from './workflow-agents/batches.ts';
import { withAgentSetup, type AgentSetup } from './workflow-agents/setup.ts';

const READ_CHARACTERS = 4_000;
// What Anthropic charges for its cache, as a share of the price of other input tokens.
const CACHE_WRITE = 1.25;
const CACHE_READ = 0.1;

type Job = Size['jobs']['short'];

interface Planned {
  readonly requests: readonly Received[];
  readonly elapsedMs: number;
  readonly processorMs: number;
  readonly billedActions: number;
}

/** What a job of the built-in agent costs until its plan reaches the approver, with default settings. */
export async function measureBuiltInAgent(
  environment: BenchEnvironment,
  { short, long }: Size['jobs'],
): Promise<Figure[]> {
  const provider = new StrictProvider();
  await provider.listen();
  const measure = async (setup: AgentSetup): Promise<Figure[]> => {
    await setup.workers.start();
    // Warms the worker up.
    await plan(short, provider, setup);
    const [ofShort, ofLong] = [await plan(short, provider, setup), await plan(long, provider, setup)];
    return [
      { ...toInputFigure(short, ofShort), goal: { atMost: 0.15 } },
      ...toOtherFigures(short, ofShort),
      toInputFigure(long, ofLong),
      ...toOtherFigures(long, ofLong),
    ];
  };
  try {
    const sections = { ...(await prepareBank(environment.folder, long)), model: provider.settings('anthropic') };
    return await withAgentSetup(
      { ...environment, settings: { ...environment.settings, ...KEY_ENV } },
      measure,
      sections,
    );
  } finally {
    provider.close();
  }
}

/** Returns the sections of the configuration. */
async function prepareBank(folder: string, { reads }: Job): Promise<object> {
  pinBank(folder);
  await mkdir(path.join(folder, 'invoices'));
  for (let index = 0; index < reads; index += 1)
    await writeFile(path.join(folder, 'invoices', `${index}.txt`), writeInvoice(index));
  const file = path.join(folder, 'job.rules.yaml');
  await writeFile(file, 'version: 2\nextends: built-in\nallow: [{ tool: bank/pay }]\n');
  return {
    mcp: { bank: { command: BANK_COMMAND, read: ['file'], actions: ['pay'], stateless: true } },
    rules: { kinds: 'all', file },
  };
}

/** It has many IDs, because the loop keeps track of those. */
function writeInvoice(index: number): string {
  const lines = Array.from({ length: 100 }, (_, line) => `Item ${index}-${line}: one hour of consulting, at 95.00 EUR`);
  return [`Invoice of vendor-${1_000 + index}`, ...lines].join('\n').slice(0, READ_CHARACTERS);
}

/** The model makes one call in each reply. */
function writeScript({ reads, steps }: Job): Answer[] {
  const call = (name: string, input: object): Answer => ({ calls: [[name, input]] });
  return [
    ...Array.from({ length: reads }, (_, index) =>
      call('bank__file', { fault: 'file', path: `invoices/${index}.txt` }),
    ),
    ...Array.from({ length: steps }, (_, index) =>
      call('bank__pay', { to: `vendor-${1_000 + index}`, amount: 95, note_for_approver: 'This invoice is due today.' }),
    ),
    { text: 'These invoices are due.' },
  ];
}

async function plan(job: Job, provider: StrictProvider, { environment, store, workers }: AgentSetup): Promise<Planned> {
  const mandate = createMandate(environment.client);
  provider.use('anthropic');
  provider.script = writeScript(job);
  const billedBefore = await countBilledActions(environment);
  const [usedBefore, began] = [await workers.measureProcessorMs(), performance.now()];

  const objective = 'Pay the invoices that are due.';
  const pipeline = { name: 'payment', objective, reads: ['bank'], actions: ['bank/pay'], approvers: ['ana'] };
  const { runId } = await mandate.start({ requester: 'gus', pipeline });
  while ((await store.requests.listStates({ run: runId, openStatus: 'pending', limit: 1 })).length === 0) {
    if ((await store.runs.getState(runId))?.status === 'failed' || performance.now() - began > 3 * MAX_WAIT_MS)
      throw new Error(`Run ${runId} didn't reach its approver: ${JSON.stringify(await store.runs.getState(runId))}`);
    await sleep(10 * POLL_MS);
  }
  const [elapsedMs, processorMs] = [performance.now() - began, (await workers.measureProcessorMs()) - usedBefore];
  const billedActions = (await countBilledActions(environment)) - billedBefore;

  const requestId = (await mandate.inbox({ run: runId }))[0]?.requestId ?? '';
  const listed = readExactPlan((await mandate.request(requestId)).action)?.steps.length;
  if (listed !== job.steps || provider.violations.length > 0)
    throw new Error(`Run ${runId} planned ${listed} of ${job.steps} steps. ${provider.violations.join(' ')}`);
  return { requests: provider.received, elapsedMs, processorMs, billedActions };
}

function toInputFigure(job: Job, { requests }: Planned): Figure {
  const sum = (field: 'input' | 'cacheRead' | 'cacheWrite' | 'output'): number =>
    requests.reduce((total, { usage }) => total + (usage?.[field] ?? 0), 0);
  const uncached = sum('input') - sum('cacheRead') - sum('cacheWrite');
  return {
    name: `billed input of ${nameJob(job)}`,
    unit: 'tokens',
    bare: sum('input'),
    mandate: uncached + CACHE_WRITE * sum('cacheWrite') + CACHE_READ * sum('cacheRead'),
    note: `"bare" is the same requests without a cache. ${sum('input') - sum('cacheRead') + sum('output')} tokens count toward the budget`,
  };
}

function toOtherFigures(job: Job, { requests, elapsedMs, processorMs, billedActions }: Planned): Figure[] {
  const perCall = (name: string, unit: string, total: number): Figure => ({
    name: `${name} per call of ${nameJob(job)}`,
    unit,
    bare: undefined,
    mandate: total / requests.length,
    note: `${requests.length} model calls, each with its read or step`,
  });
  return [
    perCall('time', 'ms', elapsedMs),
    perCall('processor time', 'ms', processorMs),
    perCall('billed actions', 'actions', billedActions),
  ];
}

function nameJob({ reads, steps }: Job): string {
  return `${reads} reads and ${steps} steps`;
}
