import { digestOf } from '../../contract/canonical.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import type { JsonObject } from '../../contract/json.ts';
import { isReturnedError } from '../../../packages/tools/shared/is-returned-error.ts';
import { looksLikeError } from '../../../packages/tools/shared/guessed-error.ts';
import { describeEarlierStatus } from '../agent/earlier-actions.ts';
import type { ActionRequest, RequestState } from '../approval/request-state.ts';
import { listRequestWarnings } from '../approval/warnings.ts';
import { includesAction } from '../run/same-job.ts';
import { toActionError } from './action-error.ts';
import { currentAction, type DraftState } from './draft-state.ts';

const PLACEHOLDER_FIELDS = ['note', 'size', 'digest', 'activityId'];

export function digestKey(kind: string, key: string): string {
  return digestOf(['key', kind, key]);
}

/** The statuses of an action that has had its effect, or may have. */
export const STARTED_STATUSES: readonly DraftStatus[] = ['executing', 'needs_reconciliation', 'completed'];

/** The statuses in which an action holds its key. */
export const OPEN_OR_DONE: readonly string[] = ['pending', 'suspended', 'approved', ...STARTED_STATUSES];

/** Of several actions with one key, the one that has started matters most. */
export function pickKeyHolder(others: readonly ActionRequest[]): ActionRequest | undefined {
  return others.find(({ draft }) => STARTED_STATUSES.includes(draft.status)) ?? others[0];
}

/** Returns whether an action is waiting to start, but may have run after a restored backup. */
export function isHeldOpen({ restoredFrom, status }: DraftState): boolean {
  return restoredFrom !== undefined && (status === 'pending' || status === 'approved');
}

/**
 * Returns whether an action is running, or needs nobody's decision to start. A step waits for such an action if it has
 * the same key. Waiting can't form a cycle: an unapproved step holds no key while it waits, and an approved one only
 * waits for a running action.
 */
export function isInFlight({ status, restoredFrom }: DraftState): boolean {
  return status === 'executing' || (status === 'approved' && restoredFrom === undefined);
}

/**
 * Returns whether an approved action waits for its worker or a session. A step doesn't wait for that, because it may
 * hold the very session that the other one needs. Whichever is claimed first gets the key.
 */
export function isStalled({ status, deferred }: DraftState): boolean {
  return status === 'approved' && deferred?.awaits === 'worker';
}

/** Another run may belong to someone else, so the error says nothing about its action besides the status. */
export function toKeyError({ requestId, draft }: ActionRequest, run: string): ActionError {
  const holder = draft.request.run === run ? `Action ${requestId}` : 'An action in another run';
  const status = isHeldOpen(draft) ? 'needs_reconciliation' : draft.status;
  const error = `${holder} has the same key, and ${describeEarlierStatus(status)}.`;
  return toActionError(draft.status === 'completed' ? 'key_used' : 'key_held', error);
}

/**
 * Returns why a step isn't needed, if the action that has used its key did exactly what the step would do. Retention
 * removes the values that this takes.
 */
export function explainAlreadyDone(
  step: { readonly digest: string; readonly adjustments?: Adjustments | undefined; readonly run: string },
  { requestId, draft }: ActionRequest,
): ActionError | undefined {
  const { status, receipt, adjustments } = draft;
  if (status !== 'completed' || receipt === undefined) return undefined;
  if (isReturnedError(receipt) || looksLikeError(receipt) || isPlaceholder(receipt)) return undefined;
  if (digestOf(currentAction(draft)) !== step.digest) return undefined;
  if (adjustments === undefined || step.adjustments === undefined) return undefined;
  if (digestAdjustments(adjustments) !== digestAdjustments(step.adjustments)) return undefined;

  const other = draft.request.run === step.run ? `(${requestId})` : 'in another run';
  return toActionError('already_done', `An identical action ${other} already ran, so this step wasn't needed.`);
}

/** Mandate stores a note if a receipt is too large or unreadable. The real one may be an error, such as a gateway's page. */
function isPlaceholder(receipt: JsonObject): boolean {
  return 'note' in receipt && Object.keys(receipt).every((name) => PLACEHOLDER_FIELDS.includes(name));
}

function digestAdjustments({ added, dropped, inputs = {} }: Adjustments): string {
  return digestOf([added, dropped, inputs]);
}

/** Returns whether all who approved an action knew of a possible duplicate, because one of the two requests warned. */
export function wasApprovedDespite(own: RequestState, other: RequestState): boolean {
  if (includesAction(own.draft?.planApproval?.despite, other.requestId)) return true;
  if (own.question?.approval.status !== 'approved') return false;
  if (warnsOf(own, other)) return true;
  const warnedIds = warnsOf(other, own) ? (other.question?.approval.approvals ?? []).map(({ by }) => by) : [];
  return own.question.approval.approvals.every(({ by }) => warnedIds.includes(by));
}

function warnsOf(state: RequestState, { requestId }: RequestState): boolean {
  return listRequestWarnings(state).some(
    (warning) =>
      warning.code === 'similar_action' &&
      includesAction([...(warning.ids ?? []), ...(warning.dueIds ?? [])], requestId),
  );
}
