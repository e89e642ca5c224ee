import { findContinuation } from '../../policy/run/continuation.ts';
import type { Ledger } from '../ledger.ts';

/** Returns the run that this one restarts with `--of`. */
export async function findContinuedRun(
  run: string,
  { ledger }: { readonly ledger: Ledger },
): Promise<string | undefined> {
  return findContinuation(await ledger.listEntries({ run, type: 'run.started', limit: 1 }))?.of;
}
