import { REMOVED } from '../retention.ts';
import type { RowComparison } from './comparison.ts';

/** Approvers of a repeat read the correction from the action's row, so it has to be the one in the ledger. */
export function compareCorrection({ check, state, request, isErased }: RowComparison): void {
  const stored = state.draft?.correction;
  const entry = request.last('effect.corrected')?.body;
  // Up to 0.9.0, retention kept the receipt.
  const hasNoReceipt = isErased && Object.keys(stored?.receipt ?? {}).length === 0;
  const recorded = entry && {
    by: entry.by,
    reason: isErased ? REMOVED : entry.reason,
    time: entry.correctedAt,
    receipt: hasNoReceipt ? {} : entry.receipt,
  };
  check.expectSame('correction', stored, recorded);
}
