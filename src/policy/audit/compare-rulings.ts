import type { JsonObject } from '../../contract/json.ts';
import type { RequestState } from '../approval/request-state.ts';
import type { ActionRuling } from '../dispatch/ruling.ts';
import { isErasedEntry, type RecordedRequest, type RequestEntry } from './recorded-request.ts';
import type { RowCheck } from './row-check.ts';

const KEPT_FIELDS = ['verdict', 'rule', 'line', 'rulesVersion'] as const;
const ALL_FIELDS = [...KEPT_FIELDS, 'contextDigest', 'converted'] as const;

/** Compares what the rules said about an action. Its digest doesn't cover the converted values, which give its amount. */
export function compareRulings(
  check: RowCheck,
  { draft, question }: RequestState,
  request: RecordedRequest,
  isErased: boolean,
): void {
  const lost = request.isRestored ? 'restored' : undefined;
  const compare = (column: string, stored: ActionRuling | undefined, entry: RequestEntry | undefined): void => {
    const recorded = (entry?.body ?? {}) as JsonObject;
    for (const field of isErased ? KEPT_FIELDS : ALL_FIELDS) {
      // Up to 0.9.0, a run's entries could be erased before its requests.
      const isGone = field === 'contextDigest' && entry !== undefined && isErasedEntry(entry);
      if (!isGone) check.expectSame(`${column}.${field}`, stored?.[field], recorded[field], lost);
    }
  };
  compare('ruling', draft?.ruling, request.last('draft.judged'));
  compare('finalRuling', draft?.finalRuling, request.last('effect.claimed'));
  if (isErased) return;

  const shown = request.last('approval.requested', 'approval.edited');
  check.expectSame('converted', question?.converted, shown?.body.converted, lost);
}
