import { setTimeout as sleep } from 'node:timers/promises';
import type { WorkflowClient } from '@temporalio/client';
import type { DescribedWorkflow } from '../src/lib/read-workflows.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { describeOpenWorkflows } from './workflow-agents/pending-work.ts';
import { Runs } from './workflow-agents/runs.ts';
import type { Services } from './workflow-agents/services.ts';
import { withAgentSetup } from './workflow-agents/setup.ts';
import type { WorkerMemory, Workers } from './workflow-agents/workers.ts';

// For ten seconds after a worker's last poll, Temporal still sends tasks to its sticky queue, where they time out.
const STICKY_QUEUE_MS = 11_000;

interface Setup {
  readonly workflows: WorkflowClient;
  readonly workers: Workers;
  readonly runs: Runs;
  readonly services: Services;
  readonly size: Size['workflowAgents'];
  readonly onProgress: (line: string) => void;
}

interface Round {
  readonly count: number;
  readonly open: readonly DescribedWorkflow[];
  readonly before: WorkerMemory;
  readonly waiting: WorkerMemory;
  readonly restartMs: number;
  readonly aloneMs: number;
  readonly finishMs: number;
  readonly retriedModelCalls: number;
}

/** What waiting workflow agents cost, and how fast they finish after both workers were killed. */
export function measureWorkflowAgents(
  environment: BenchEnvironment,
  size: Setup['size'],
  onProgress: Setup['onProgress'],
): Promise<Figure[]> {
  return withAgentSetup(environment, async ({ store, services, workers }) => {
    const runs = new Runs(environment, store, services);
    const setup: Setup = { workflows: environment.client.workflow, workers, runs, services, size, onProgress };
    const few = await measureRound(setup, size.few);
    const many = await measureRound(setup, size.many);
    return toFigures(few, many);
  });
}

async function measureRound(
  { workflows, workers, runs, services, size, onProgress }: Setup,
  count: number,
): Promise<Round> {
  const retriedEarlier = services.retriedModelCalls;
  onProgress(`Workflow agents: warming up for ${count} runs`);
  await workers.start();
  await runs.finish(await runs.hold(size.warmUp));
  await sleep(size.settleMs);
  const before = await workers.measureMemory();

  onProgress(`Workflow agents: starting ${count} runs`);
  const held = await runs.hold(count);
  await sleep(size.settleMs);
  const waiting = await workers.measureMemory();
  const open = await describeOpenWorkflows(workflows, held);

  onProgress('Workflow agents: killing and restarting both workers');
  await workers.kill();
  const killedAt = performance.now();
  await workers.start();
  const restartMs = performance.now() - killedAt;
  // Fixed costs would weigh more on each of a few runs, and flatter the ratio.
  await runs.finish(await runs.hold(size.warmUp));
  const aloneMs = await runs.finish(await runs.hold(1));
  await sleep(Math.max(0, killedAt + STICKY_QUEUE_MS - performance.now()));

  onProgress(`Workflow agents: approving ${count} runs`);
  const finishMs = await runs.finish(held);
  await workers.kill();
  const retriedModelCalls = services.retriedModelCalls - retriedEarlier;
  return { count, open, before, waiting, restartMs, aloneMs, finishMs, retriedModelCalls };
}

function toFigures(few: Round, many: Round): Figure[] {
  const { count, open, before, waiting } = many;
  const memoryOf = (worker: keyof WorkerMemory, name: string): Figure => ({
    name: `memory per waiting run in ${name}`,
    unit: 'MB',
    bare: undefined,
    mandate: (waiting[worker] - before[worker]) / count,
    note: `from ${before[worker].toFixed(0)} MB to ${waiting[worker].toFixed(0)} MB with ${count} runs`,
  });
  const compare = (name: string, unit: string, read: (round: Round) => number): Figure => ({
    name: `${name}, ${few.count} and ${count} runs`,
    unit,
    bare: read(few),
    mandate: read(many),
  });
  return [
    {
      name: `pending activities of ${count} waiting runs`,
      unit: 'activities',
      bare: undefined,
      mandate: open.flatMap(({ pending }) => pending.activities).length,
      goal: { valueAtMost: 0 },
      note: `in ${open.length} open workflows`,
    },
    { ...memoryOf('mandate', "Mandate's worker"), goal: { valueAtMost: 2 } },
    memoryOf('user', "the user's worker"),
    {
      ...compare('time per run after SIGKILL', 'ms', (round) => round.finishMs / round.count),
      goal: { atMost: 1.5 },
      note: `"bare" is Mandate with ${few.count} runs. All runs completed, with each effect exactly once`,
    },
    compare('restart of both workers', 'ms', (round) => round.restartMs),
    compare('one new run while the others wait', 'ms', (round) => round.aloneMs),
    compare('retried model calls', 'calls', (round) => round.retriedModelCalls),
  ];
}
