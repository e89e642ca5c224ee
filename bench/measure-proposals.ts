import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { measureBatches } from './workflow-agents/batches.ts';
import { withAgentSetup } from './workflow-agents/setup.ts';

/** Compares the processor time per proposal when an agent makes a few at once, and when it makes many. */
export function measureProposals(
  environment: BenchEnvironment,
  { few, many }: Size['workflowAgents'],
): Promise<Figure[]> {
  return withAgentSetup(environment, async (setup) => {
    const measure = async (count: number): Promise<number> =>
      (await measureBatches({ count, hasPlan: false }, many, setup)).processorMs;
    await setup.workers.start();
    // Warms the worker up.
    await measure(few);
    return [
      {
        name: `processor time per proposal, ${few} and ${many} in parallel`,
        unit: 'ms',
        bare: await measure(few),
        mandate: await measure(many),
        goal: { atMost: 1.5 },
        note: `"bare" is Mandate with ${few} proposals per run. All of them wait before the first is approved`,
      },
    ];
  });
}
