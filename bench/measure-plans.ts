import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { measureBatches } from './workflow-agents/batches.ts';
import { withAgentSetup } from './workflow-agents/setup.ts';

/** Compares a step of a long exact plan with one of a short plan, and with a separately approved proposal. */
export function measurePlans(environment: BenchEnvironment, { few, many }: Size['planSteps']): Promise<Figure[]> {
  return withAgentSetup(environment, async (setup) => {
    await setup.workers.start();
    // Warms the worker up.
    for (const hasPlan of [false, true]) await measureBatches({ count: few, hasPlan }, many, setup);

    const short = await measureBatches({ count: few, hasPlan: true }, many, setup);
    const long = await measureBatches({ count: many, hasPlan: true }, many, setup);
    const separate = await measureBatches({ count: many, hasPlan: false }, many, setup);
    return [
      {
        name: `time per step, plans of ${few} and ${many} steps`,
        unit: 'ms',
        bare: short.elapsedMs,
        mandate: long.elapsedMs,
        goal: { atMost: 1.5 },
        note: `"bare" is Mandate with ${few} steps per plan. Both cover the whole run, including planning`,
      },
      {
        name: `processor time per action, ${many} approvals and one plan`,
        unit: 'ms',
        bare: separate.processorMs,
        mandate: long.processorMs,
        goal: { atMost: 1 },
        note: `"bare" is Mandate with ${many} parallel proposals that are approved separately`,
      },
    ];
  });
}
