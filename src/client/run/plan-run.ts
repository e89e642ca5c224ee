import type { DryRunPlan } from '../../contract/run/dry-run.ts';
import type { NamedStart } from '../../contract/run/named-pipeline.ts';
import type { AnyRunRequest } from '../../contract/run/run.ts';
import type { Mandate } from '../mandate.ts';

/**
 * Starts a dry run, waits for its end, and returns its first plan. The reads and the model calls are real, but no step
 * runs and nobody is asked. Throws the same errors as `start` and `result`.
 */
export async function planRun(
  mandate: Mandate,
  request: AnyRunRequest | NamedStart,
  options?: { readonly runId?: string },
): Promise<DryRunPlan> {
  const { runId } = await mandate.start({ ...request, dryRun: true }, options);
  await mandate.result(runId);
  return mandate.dryRunPlan(runId);
}
