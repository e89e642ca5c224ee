import type { CallAnswer } from '../../contract/call/call.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { findChanges, getArguments } from '../../policy/call/call-request.ts';
import { hasEndedWithdrawn } from '../../policy/call/call-status.ts';
import { isRejectedByPeople } from '../../policy/call/choose-call.ts';
import { withholdOutcome } from '../../policy/call/other-session.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { Call } from './call.ts';
import { changeCall } from './change.ts';
import type { CallDeps } from './deps.ts';
import { isFromOtherSession } from './other-session.ts';
import { readCallAnswer } from './report.ts';
import type { Wait } from './wait.ts';

/** Answers a call with the outcome of its action, or of another action that has executed the same arguments. */
export async function answerCall(call: Call, action: StoredCall, deps: CallDeps): Promise<CallAnswer | 'changed'> {
  const { draft } = action.state;
  if (isEndUnread(call, action)) {
    const told = await changeCall(action, deps.store, () => ({ toldTo: call.attemptDigest ?? '' }));
    if (told === 'changed') return told;
  }
  const answer = await readCallAnswer(action, call.callId, deps);
  if (isFromOtherSession(call, action.state)) return withholdOutcome(answer, action.state);
  if (draft.call.identity === call.identity || (answer.status !== 'done' && answer.status !== 'unknown')) return answer;
  const { edits: _others, ...plain } = answer;
  return { ...plain, ...omitUndefined({ edits: findChanges(call.given.input, getArguments(draft)) }) };
}

/** Asks people whether an action happened, because its unknown outcome keeps a call from running. */
export async function blockCall(
  call: Call,
  action: StoredCall,
  wait: Wait,
  deps: CallDeps,
): Promise<CallAnswer | 'changed'> {
  await deps.store.unknownCalls.markBlocking(action.state.requestId);
  if (call.entrance.awaitsSettlement === true && (await wait.forSettlement(action))) return 'changed';
  return answerCall(call, action, deps);
}

/** Returns whether a call's own action has ended without a claim or was withdrawn, and no model has read that yet. */
function isEndUnread({ entrance, attemptDigest, callId, given }: Call, { state }: StoredCall): boolean {
  const { call, begunAtMs } = state.draft;
  if (entrance.mayReuseId !== true || call.callId !== callId || call.toldTo !== undefined) return false;
  // The Temporal plugin makes the call again after a poll, and after a failed lookup of its facts.
  if (hasEndedWithdrawn(state)) return attemptDigest !== undefined && given.contextFailed !== true;
  // A request without an attempt that does not wait only asks whether the framework must pause.
  const reachesModel = attemptDigest !== undefined || given.waitSeconds > 0;
  return reachesModel && begunAtMs === undefined && !isRejectedByPeople(state);
}
