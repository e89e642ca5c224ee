import { startSqlMeter, subtractTraffic, type SqlMeter } from '../test/support/sql-meter.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { countBilledActions } from './billed-actions.ts';
import type { Figure, Goal } from './figure.ts';
import type { Size } from './sizes.ts';
import { runBatch } from './workflow-agents/batches.ts';
import { withAgentSetup, type AgentSetup } from './workflow-agents/setup.ts';

const STEPS_PER_REPLY = 10;
const NO_GROWTH: Goal = { atMost: 1.1 };

/** What one step costs, from the start of its run to the end. The SQL is only counted on PostgreSQL. */
interface StepCost {
  readonly processorMs: number;
  readonly billed: number;
  readonly statements: number | undefined;
  readonly kilobytes: number | undefined;
}

const MEASURES: readonly { field: keyof StepCost; name: string; unit: string; goal?: Goal }[] = [
  { field: 'processorMs', name: 'processor time', unit: 'ms', goal: NO_GROWTH },
  { field: 'kilobytes', name: 'SQL traffic', unit: 'KB', goal: NO_GROWTH },
  { field: 'statements', name: 'SQL statements', unit: 'statements' },
  { field: 'billed', name: 'billed actions', unit: 'actions' },
];

/** Compares a step of the longest plan with one of a short plan. */
export async function measureStepCost(environment: BenchEnvironment, size: Size['stepCost']): Promise<Figure[]> {
  const { few, many, runs } = size;
  const { settings } = environment;
  const meter = settings['DATABASE_URL'] === undefined ? undefined : await startSqlMeter(settings['DATABASE_URL']);
  const metered = { ...environment, settings: { ...settings, ...(meter && { DATABASE_URL: meter.url }) } };
  const measure = async (setup: AgentSetup): Promise<Figure[]> => {
    await setup.workers.start();
    // Warms the worker up.
    await measurePlans(few, runs, setup, meter);

    // In this order, a steady drift affects both alike.
    const before = await measurePlans(few, runs, setup, meter);
    const long = await measurePlans(many, 1, setup, meter);
    const after = await measurePlans(few, runs, setup, meter);
    return MEASURES.flatMap(({ field, name, unit, goal }): Figure[] => {
      const [first, last] = [before[field], after[field]];
      const short = first === undefined || last === undefined ? undefined : (first + last) / 2;
      const note = short === undefined ? 'not measured; name a server with --postgresql URL' : undefined;
      return [
        // For `--against`. Up to here, the worker has done the same in a release that allows fewer steps.
        { name: `${name} of a step in a plan of ${few}`, unit, bare: undefined, mandate: first },
        {
          name: `${name} of a step in a plan of ${many}, against one in a plan of ${few}`,
          unit,
          bare: short,
          mandate: long[field],
          ...(goal && { goal }),
          ...(note && { note }),
        },
      ];
    });
  };
  // The benchmark's own queries don't pass the meter.
  return withAgentSetup(environment, measure, {}, metered).finally(() => meter?.close());
}

async function measurePlans(count: number, runs: number, setup: AgentSetup, meter?: SqlMeter): Promise<StepCost> {
  const { environment, workers } = setup;
  const billedBefore = await countBilledActions(environment);
  const usedBefore = await workers.measureProcessorMs();
  const sentBefore = meter?.read();
  for (let made = 0; made < runs; made += 1) await runBatch({ count, hasPlan: true, perReply: STEPS_PER_REPLY }, setup);
  const sent = meter && sentBefore && subtractTraffic(meter.read(), sentBefore);
  const usedMs = (await workers.measureProcessorMs()) - usedBefore;
  const billed = (await countBilledActions(environment)) - billedBefore;

  const steps = count * runs;
  return {
    processorMs: usedMs / steps,
    billed: billed / steps,
    statements: sent && sent.statements / steps,
    kilobytes: sent && sent.bytes / 1_000 / steps,
  };
}
