import { digestOf } from '../../contract/canonical.ts';
import type { CallRequest } from './call-request.ts';
import { getCallStatus, hasStarted } from './call-status.ts';
import type { CallLookup } from './choose-call.ts';

// An approver lowers a refund from 90 to 9, and the agent then asks for 9. That call has another identity than the
// action, but its refund is already paid. So an edited action has a second identity: that of the arguments that run.

/** Returns the identity of the arguments that an action has executed. */
function getExecutedIdentity({ draft: { call } }: CallRequest): string {
  return call.editedIdentity ?? call.identity;
}

/** Returns when an action that has started was claimed. */
export function getRunMs({ draft, createdAtMs }: CallRequest): number {
  return draft.begunAtMs ?? createdAtMs;
}

/** Returns what only one action may claim: its arguments, or their repetition after one earlier run. */
export function getSoleIdentity(action: CallRequest): string {
  const identity = getExecutedIdentity(action);
  const { outdated } = action.draft.call;
  return outdated?.identity === identity ? digestOf([identity, outdated.id]) : identity;
}

/** Returns the claimed actions that have executed the arguments with this identity, or may have. */
export function listExecutions<Action extends { readonly state: CallRequest }>(
  actions: readonly Action[],
  identity: string,
): Action[] {
  return actions.filter(({ state }) => getExecutedIdentity(state) === identity && hasStarted(state));
}

/** Returns whether an earlier execution of the same arguments keeps a call from running, and answers it instead. */
export function preventsRepetition(earlier: CallRequest, { repeatable }: Pick<CallLookup, 'repeatable'>): boolean {
  return !repeatable || getCallStatus(earlier) === 'unknown';
}

/** Returns whether two sets of edits are the same. */
export function isSameEdit(one: object = {}, other: object = {}): boolean {
  return digestOf(one) === digestOf(other);
}
