import { newIds, untilWaiting } from './actions.ts';
import { BARE_TASK_QUEUE, bareApproveSignal, type BareInput } from './bare-messages.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { countBilledActions } from './billed-actions.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { BODY } from './variant.ts';
import { runBatch } from './workflow-agents/batches.ts';
import { withAgentSetup } from './workflow-agents/setup.ts';

/** A way to run an approved list of webhooks. */
interface Runner {
  run(steps: number): Promise<void>;
  /** The processor time that its worker has used so far. */
  measureProcessorMs(): Promise<number>;
}

interface Cost {
  readonly billed: number;
  readonly processorMs: number;
}

/** Compares a run that has an exact plan with a plain workflow that waits for one approval and sends the same webhooks. */
export function measureRunCost(environment: BenchEnvironment, { few, many }: Size['planSteps']): Promise<Figure[]> {
  return withAgentSetup(environment, async (setup) => {
    await setup.workers.start();
    const worker = await environment.startWorker(environment.variants[0]);
    const plain: Runner = {
      run: (steps) => runPlainList(steps, environment),
      measureProcessorMs: async () => (await worker.ask('cpuSeconds')) * 1_000,
    };
    const governed: Runner = {
      run: (count) => runBatch({ count, hasPlan: true }, setup),
      measureProcessorMs: setup.workers.measureProcessorMs,
    };
    const compare = async (steps: number, runs: number): Promise<Record<'bare' | 'mandate', Cost>> => ({
      bare: await measureRuns(plain, steps, runs, environment),
      mandate: await measureRuns(governed, steps, runs, environment),
    });

    // Warms both workers up.
    await compare(many, 1);
    const short = await compare(few, many / few);
    const long = await compare(many, 2);
    await worker.stop();

    const billedPerStep = (way: 'bare' | 'mandate'): number => (long[way].billed - short[way].billed) / (many - few);
    return [
      toFigure(`billed actions of a run with ${few} steps`, 'actions', (way) => short[way].billed),
      toFigure(`billed actions of a run with ${many} steps`, 'actions', (way) => long[way].billed),
      { ...toFigure('billed actions of each further step', 'actions', billedPerStep), goal: { valueAtMost: 7.5 } },
      toFigure(`processor time of a run with ${few} steps`, 'ms', (way) => short[way].processorMs),
      {
        ...toFigure(`processor time of a run with ${many} steps`, 'ms', (way) => long[way].processorMs),
        goal: { atMost: 14 },
      },
    ];
  });
}

function toFigure(name: string, unit: string, read: (way: 'bare' | 'mandate') => number): Figure {
  return { name, unit, bare: read('bare'), mandate: read('mandate') };
}

/** Returns the mean cost of one run. */
async function measureRuns(runner: Runner, steps: number, runs: number, environment: BenchEnvironment): Promise<Cost> {
  const billedBefore = await countBilledActions(environment);
  const usedBefore = await runner.measureProcessorMs();
  for (let made = 0; made < runs; made += 1) await runner.run(steps);
  const usedMs = (await runner.measureProcessorMs()) - usedBefore;
  const billed = (await countBilledActions(environment)) - billedBefore;
  if (billed === 0) throw new Error("Temporal's server has counted no actions. Has its `action` metric been renamed?");
  return { billed: billed / runs, processorMs: usedMs / runs };
}

async function runPlainList(steps: number, { client, receiver }: BenchEnvironment): Promise<void> {
  const list = newIds(steps).map((id): BareInput => ({ id, url: receiver.url, body: BODY }));
  const options = { taskQueue: BARE_TASK_QUEUE, workflowId: `bare/${list[0]?.id}`, args: [list] };
  const workflow = await client.workflow.start('bareList', options);
  await untilWaiting(client, workflow.workflowId);
  await workflow.signal(bareApproveSignal, 'ana');
  await workflow.result();
}
