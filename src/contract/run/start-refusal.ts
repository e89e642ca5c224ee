import { z } from 'zod';
import type { Fault } from '../issues.ts';

/** Why a run wasn't started, where the error's type doesn't say enough. */
const StartRefusalCode = z.enum([
  'pipeline_disabled',
  'pipeline_full',
  'pipeline_unlisted',
  'earlier_run_erased',
  'earlier_run_finished',
  // The results of the stages before the restart can't be reused.
  'earlier_results_unusable',
]);
export type StartRefusalCode = z.infer<typeof StartRefusalCode>;

export interface RefusalDetails {
  readonly faults: readonly Fault[];
  readonly code?: StartRefusalCode | undefined;
}

/** Reads the details of the failure with which a worker has refused a start. */
export function readRefusalDetails(details: readonly unknown[] | null | undefined): RefusalDetails {
  const [faults = [], code] = details ?? [];
  return { faults: faults as readonly Fault[], code: StartRefusalCode.safeParse(code).data };
}
