import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { measureBatches } from './workflow-agents/batches.ts';
import { withAgentSetup } from './workflow-agents/setup.ts';
import { measureSuccessivePlans } from './workflow-agents/successive-plans.ts';

/**
 * Compares a step of a long exact plan with one of a short plan and with a separately approved proposal, and a step of a
 * stage's fifth plan with one of its first.
 */
export function measurePlans(
  environment: BenchEnvironment,
  { few, many, replanned }: Size['planSteps'],
): Promise<Figure[]> {
  return withAgentSetup(environment, async (setup) => {
    await setup.workers.start();
    // Warms the worker up.
    for (const hasPlan of [false, true]) await measureBatches({ count: few, hasPlan }, many, setup);

    const short = await measureBatches({ count: few, hasPlan: true }, many, setup);
    const long = await measureBatches({ count: many, hasPlan: true }, many, setup);
    const separate = await measureBatches({ count: many, hasPlan: false }, many, setup);
    // The runs above never planned again, so one more warms that code up.
    await measureSuccessivePlans(replanned, setup);
    const successive = await measureSuccessivePlans(replanned, setup);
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
      {
        name: 'processor time of a step of the fifth plan against a step of the first',
        unit: 'ms',
        bare: successive.at(0),
        mandate: successive.at(-1),
        goal: { atMost: 1.3 },
        note: `"bare" is the first plan. Each has ${replanned} steps, and includes planning. All five: ${successive.map((ms) => ms.toFixed(1)).join(', ')}`,
      },
    ];
  });
}
