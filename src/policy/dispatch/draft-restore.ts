// Copies what Temporal remembers of an action into a restored database. These changes can skip the permitted
// transitions, because the row lacks the steps in between.

import type { RecoverableOutcome } from '../../contract/dispatch/usage.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toActionError } from './action-error.ts';
import { nameApproval, withoutError, type DraftLifecycle } from './draft-lifecycle.ts';
import { isEndedAfterExecution, isLeftUnknown } from './draft-state.ts';

/** Restores what a lost claim has used up. Its outcome is unknown, unless that was settled since the restore. */
export function restoreDraftStart(
  changing: DraftLifecycle,
  started: RecoverableOutcome,
  error: string,
  nowMs: number,
): void {
  const { usage, mandate, requestId, step, digest, digests = [digest] } = started;
  restorePlanApproval(changing, step, mandate);
  const wasAllowed = (requestId ?? mandate ?? step) === undefined;
  changing.draft = {
    ...(wasAllowed && { approvedBy: 'policy' }),
    ...changing.draft,
    ...usage,
    ...omitUndefined({ mandate }),
  };
  if (isEndedAfterExecution(changing.draft.status) || changing.draft.status === 'needs_reconciliation') return;

  // The restored database may have closed the action, because it didn't know of the claim. It may also have lost
  // an edit, and an activity's ID has the digest of what really started.
  changing.draft = { ...changing.draft, status: 'executing', begunAtMs: nowMs, digests };
  changing.markUnknown(toActionError('restored', error), nowMs);
  // A lookup needs the signed action, which was lost with the claim.
  const { lookAtMs: _look, ...draft } = changing.draft;
  changing.draft = draft;
}

/** Restores the result that the draft's workflow reports, after the database was restored from an older backup. */
export function restoreDraftEnd(
  changing: DraftLifecycle,
  { status, digest, digests = [digest], result, receipt, error, mandate, ...its }: RecoverableOutcome,
): void {
  restorePlanApproval(changing, its.step, mandate);
  const { deferred: _deferred, lookAtMs: _look, ...draft } = withoutError(changing.draft);
  const details = omitUndefined({ receipt, error });
  // The report lists an allowed action by this mark.
  const wasAllowed = isEndedAfterExecution(status) && (its.requestId ?? mandate ?? its.step) === undefined;
  changing.draft = {
    ...(wasAllowed && { approvedBy: 'policy' }),
    ...draft,
    ...details,
    ...its.usage,
    ...omitUndefined({ result, mandate, default: its.default, errorCause: its.errorCause, hasErred: its.hasErred }),
    ...omitUndefined({ isSetAside: its.step?.isSetAside }),
    status,
    digests,
    waits: 0,
  };
  const { id, kind } = changing.name;
  if (isEndedAfterExecution(status))
    changing.addFact('effect.reconciled', { status, source: 'workflow', by: 'workflow', ...details }, its.errorCause);
  else if (isLeftUnknown(changing.draft))
    changing.addFact('effect.unknown', { ...details, hasErred: true }, its.errorCause);
  else changing.addFact('draft.ended', { status, reason: error ?? '', ...omitUndefined({ result }) }, its.errorCause);
  const message = `The restored database lacked the result of action ${id} (${kind}). The result was copied from Temporal: ${status}`;
  changing.addNotification('database_set_back', id, message, { kind, status });
}

/** A step may have gained or lost its plan's approval since the backup. */
function restorePlanApproval(
  changing: DraftLifecycle,
  step: RecoverableOutcome['step'],
  mandate: string | undefined,
): void {
  const { planApproval: stored, approvedBy: _by, mandate: _mandate, ...draft } = changing.draft;
  if (step?.approvers !== undefined) {
    const planApproval = stored ?? { by: step.approvers, forRules: [], expiresAtMs: draft.expiresAtMs };
    changing.draft = { ...draft, planApproval, approvedBy: nameApproval(mandate, planApproval) };
  } else if (stored !== undefined) changing.draft = draft;
}
