import { findContinuation } from '../../policy/run/continuation.ts';
import type { Ledger } from '../ledger.ts';

/** Returns the run that this one restarts with `--of`. */
export async function findContinuedRun(
  run: string,
  { ledger }: { readonly ledger: Ledger },
): Promise<string | undefined> {
  const start = await ledger.findRunStart(run);
  return start && findContinuation([start])?.of;
}
