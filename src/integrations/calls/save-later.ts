import type { ToolCall } from '../../contract/call/call.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import type { RequestUpdate } from '../../store/approval/requests.ts';
import { replaceLaterCall } from '../../store/call/later-calls.ts';
import type { Call } from './call.ts';
import type { Changed } from './change.ts';
import type { CallStep } from './step.ts';

// A call with `later` is stored for pollers in the transaction that makes its action wait. If the server died between
// two transactions, an approver could approve a call that nothing ever runs.

/** Adds what pollers need to a model's call with `later`. `sent` is the call as the application has made it. */
export function prepareForPollers(call: Call, sent: ToolCall, laterId: string | undefined): Call {
  const { agent, callId, entrance } = call;
  const { session, tool, input, hints, dueId } = sent;
  if (laterId === undefined || dueId !== undefined || entrance.offersLater !== true) return call;
  return { ...call, forPollers: { id: laterId, agent, session, tool, content: { callId, input, hints } } };
}

/** Returns the write that stores a call for pollers, if the next state of its action makes it wait. */
export function saveForPollers({ forPollers }: Call, action: CallRequest): RequestUpdate<unknown>['saveRelated'] {
  if (forPollers === undefined || !mustWait(action)) return undefined;
  return (tx) => replaceLaterCall(tx, { ...forPollers, actionId: action.requestId });
}

/** Returns the ID of the action with which a step has stored its call for pollers. */
export function findSavedActionId({ forPollers }: Call, step: CallStep, result: Changed): string | undefined {
  if (forPollers === undefined || result === 'changed' || result.unsaved !== undefined) return undefined;
  const isSavingStep = step.do === 'create' || step.do === 'claim' || step.do === 'ask';
  return isSavingStep && mustWait(result.state) ? result.state.requestId : undefined;
}

function mustWait(action: CallRequest): boolean {
  const status = getCallStatus(action);
  return status === 'pending' || (status === 'approved' && action.draft.deferred !== undefined);
}
