import type { Draft } from '../../contract/dispatch/draft.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import { explainAlreadyDone, toKeyError } from '../../policy/dispatch/action-key.ts';
import type { DuplicateDigests } from '../../policy/dispatch/draft-state.ts';
import type { Store } from '../../store/open.ts';
import type { ApprovalPath } from './request-deps.ts';

/** Ends a step whose key has been used. This comes before its lookups, which may well fail for an invoice that is paid. */
export async function findUsedKeyPath(
  draft: Draft,
  digests: DuplicateDigests,
  { claims }: Pick<Store, 'claims'>,
): Promise<ApprovalPath | undefined> {
  if (digests.key === undefined) return undefined;
  const [holder] = await claims.listDuplicates(draft.id, digests, ['completed']);
  return holder && toTakenKeyPath(draft, digests, holder, true);
}

export function toTakenKeyPath(
  draft: Draft,
  digests: DuplicateDigests,
  holder: ActionRequest,
  isStep: boolean,
): ApprovalPath {
  const done = isStep ? explainAlreadyDone(draft, holder) : undefined;
  const { error: reason, errorCause } = done ?? toKeyError(holder, draft.run);
  return { kind: done === undefined ? 'refused' : 'withdrawn', reason, errorCause, digests };
}
