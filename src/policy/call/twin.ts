import { digestOf } from '../../contract/canonical.ts';
import type { CallRequest } from './call-request.ts';
import type { Seeker } from './choose-call.ts';

// An approver's edit gives an action a second identity: that of the arguments that run.

/** Returns the identity of the arguments that an action has executed. */
function getExecutedIdentity({ draft: { call } }: CallRequest): string {
  return call.editedIdentity ?? call.identity;
}

/** Returns the claimed actions that have executed the arguments with this identity, or may have. */
export function listTwins<Action extends { readonly state: CallRequest }>(
  actions: readonly Action[],
  identity: string,
): Action[] {
  return actions.filter(
    ({ state }) =>
      getExecutedIdentity(state) === identity &&
      ['executing', 'needs_reconciliation', 'completed'].includes(state.draft.status),
  );
}

/** Returns whether a twin answers a call in place of the call's own action. */
export function isAnsweredByTwin({ draft }: CallRequest, { repeatable }: Pick<Seeker, 'repeatable'>): boolean {
  return !repeatable || draft.status === 'needs_reconciliation';
}

/** Returns whether two sets of edits are the same. */
export function isSameEdit(one: object = {}, other: object = {}): boolean {
  return digestOf(one) === digestOf(other);
}
