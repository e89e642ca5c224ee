import { isBarredFromDeciding } from './quorum.ts';
import { listLevels } from './rights.ts';
import { isEnded, type ApprovalState } from './state.ts';

// An objection is a refused signal that may have been meant to stop something: a rejection, or any unknown or malformed
// signal. Its sender gets no answer, so no timeout of the same run may approve a request for which they are asked.

/** Stands for an unknown author in a trusted namespace, who may be any approver. No person has this id. */
export const ANY_APPROVER = '';

/** Returns whether an objection would change the request. */
export function approvesOnTimeout(state: ApprovalState): boolean {
  return !isEnded(state) && state.terms.onTimeout === 'approve';
}

/** Makes a request expire as rejected instead of approved, if one of its approvers has objected. */
export function applyObjections(state: ApprovalState, objectors: readonly string[]): ApprovalState {
  const { terms } = state;
  const asked = new Set(listLevels(terms).flatMap((people) => people.map(({ id }) => id)));
  const objector = objectors.find((id) => id === ANY_APPROVER || (asked.has(id) && !isBarredFromDeciding(terms, id)));
  if (objector === undefined) return state;
  const from = objector === ANY_APPROVER ? 'without an author' : `from ${objector}`;
  return preventApprovalOnTimeout(state, `a signal ${from} was refused`);
}

export function preventApprovalOnTimeout(state: ApprovalState, cause: string): ApprovalState {
  if (!approvesOnTimeout(state)) return state;
  const objection = `The timeout does not approve this request, because ${cause}.`;
  return { ...state, terms: { ...state.terms, onTimeout: 'reject' }, objection };
}

/** Returns the sentence to append to the end of an expired request, or an empty text. */
export function objectionSuffix({ objection }: ApprovalState): string {
  return objection === undefined ? '' : ` ${objection}`;
}
