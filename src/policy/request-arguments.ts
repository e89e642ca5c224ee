import type { Action } from '../contract/action.ts';
import { AGENT_CALL_KIND, ALLOWED_FOR } from '../contract/agent/agent-call.ts';
import { TOOL_CALL } from '../contract/call/call.ts';
import { canonicalize } from '../contract/canonical.ts';
import { isHookCall } from '../contract/dispatch/subject.ts';
import type { JsonObject } from '../contract/json.ts';
import type { RequestRow } from '../contract/request-table.ts';
import { redactSecretsIn } from '../values/secrets.ts';
import type { RequestState } from './approval/request-state.ts';
import { toAdjustmentsField } from './dispatch/adjustments.ts';
import { currentAction } from './dispatch/draft-state.ts';
import { isErased, REMOVED } from './retention.ts';

/** Returns whether `allowed_for` in a payload is Mandate's own field, and not an argument. */
export function hasSessionField(action: Action, { draft }: RequestState): boolean {
  return draft?.call?.offersSession === true || action.kind === AGENT_CALL_KIND || isHookCall(action);
}

/** Returns the arguments of a call without Mandate's own fields, or the target and payload of another action. */
export function extractArguments(action: Action, state: RequestState): JsonObject {
  const { kind, target, payload } = action;
  if (kind !== TOOL_CALL && kind !== AGENT_CALL_KIND) return { target, payload };
  if (!hasSessionField(action, state)) return payload;
  const { [ALLOWED_FOR]: _session, ...input } = payload;
  return input;
}

/** Returns the arguments for the report, from the same actions that verification compares with the ledger. */
export function toRowArguments(state: RequestState): Pick<RequestRow, 'arguments' | 'requestedArguments'> {
  const { draft, question } = state;
  const first = draft?.request.action ?? question?.approval.terms.action;
  const last = draft === undefined ? question?.approval.action : currentAction(draft);
  if (first === undefined || last === undefined) return {};
  if (hasErasedArguments(state, last)) return { arguments: REMOVED };

  const [requested, current] = [extractArguments(first, state), extractArguments(last, state)];
  const reported = redactSecretsIn(Object.assign({}, current, toAdjustmentsField(draft?.adjustments)));
  if (canonicalize(requested) === canonicalize(current)) return { arguments: reported };
  return { arguments: reported, requestedArguments: redactSecretsIn(requested) };
}

/** The title alone could be an agent's, and an empty payload alone could be a call without arguments. */
export function hasErasedArguments({ draft, question }: RequestState, { payload }: Action): boolean {
  if (Object.keys(payload).length > 0) return false;
  if (draft?.call !== undefined) return isErased(draft.call);
  return (question?.subject.title ?? draft?.request.title) === REMOVED;
}
