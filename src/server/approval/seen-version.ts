import type { Action } from '../../contract/action.ts';
import { digestOf } from '../../contract/canonical.ts';
import { applyEditsToPayload } from '../../policy/approval/decide.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { getAppliedEdits } from '../../policy/approval/state.ts';

/** Returns the action as it was requested, and as each edit left it. */
export function listActionVersions({ question }: RequestState): Action[] {
  if (question === undefined) return [];
  const { terms, accepted } = question.approval;
  let action: Action = terms.action;
  const versions = [action];
  for (const edits of accepted.map(getAppliedEdits)) {
    if (edits === undefined) continue;
    action = applyEditsToPayload(action, edits);
    versions.push(action);
  }
  return versions;
}

/** Returns the earlier version that a form shows, or undefined if the form is current or its digest is unknown. */
export function findOutdatedAction(state: RequestState, digest: unknown): Action | undefined {
  if (digest === undefined || digest === state.question?.approval.digest) return undefined;
  return listActionVersions(state).find((action) => digestOf(action) === digest);
}
