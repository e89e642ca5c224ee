import type { Draft } from '../../contract/dispatch/draft.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import {
  explainAlreadyDone,
  isInFlight,
  isStalled,
  pickKeyHolder,
  toKeyError,
} from '../../policy/dispatch/action-key.ts';
import type { DuplicateDigests } from '../../policy/dispatch/draft-state.ts';
import type { Store } from '../../store/open.ts';
import type { ApprovalPath } from './request-deps.ts';

/**
 * Ends a step whose key has been used, or postpones it while that is about to happen. This comes before its lookups,
 * which may well fail for an invoice that is paid.
 */
export async function findUsedKeyPath(
  draft: Draft,
  digests: DuplicateDigests,
  isReopened: boolean,
  { claims }: Pick<Store, 'claims'>,
): Promise<ApprovalPath | undefined> {
  if (digests.key === undefined) return undefined;
  // A reopened step holds the key itself, so it only waits for an action that has started.
  const statuses = isReopened ? ['executing', 'completed'] : ['approved', 'executing', 'completed'];
  const others = await claims.listDuplicates(draft.id, digests, statuses);
  const holder = pickKeyHolder(others.filter((other) => !isStalled(other.draft)));
  return holder && toTakenKeyPath(draft, digests, holder, true);
}

export function toTakenKeyPath(
  draft: Draft,
  digests: DuplicateDigests,
  holder: ActionRequest,
  isStep: boolean,
): ApprovalPath {
  const taken = toKeyError(holder, draft.run);
  // Without its digests, the step doesn't hold the key while it waits.
  if (isStep && isInFlight(holder.draft)) return { kind: 'postponed', reason: taken.error, awaitsKey: true };
  const done = isStep ? explainAlreadyDone(draft, holder) : undefined;
  const { error: reason, errorCause } = done ?? taken;
  return { kind: done === undefined ? 'refused' : 'withdrawn', reason, errorCause, digests };
}
