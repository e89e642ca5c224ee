import type { CallAnswer, ToolCall } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import { hasClientLeft } from '../../lib/has-client-left.ts';
import { NOT_DUE } from '../../policy/call/answer.ts';
import { isUnclaimed } from '../../policy/call/call-request.ts';
import { getCallStatus, isReplaceable, STATUS_MARKS } from '../../policy/call/call-status.ts';
import type { LaterCall } from '../../policy/call/later-call.ts';
import { isShared } from '../../policy/call/waiters.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { Store } from '../../store/open.ts';
import { hasArguments, type Call } from './call.ts';
import { changeCall, yieldToDuplicate } from './change.ts';
import type { CallDeps } from './deps.ts';
import { withdrawRequest } from './end.ts';
import type { CallStep } from './step.ts';

// What the gate does for calls with `later`. `due.ts` has what pollers ask besides the gate.

const OTHER_CALL = {
  status: 'conflict',
  message: 'Not done: the session, tool, arguments or key of this call have changed since it was made.',
} as const satisfies CallAnswer;

/** Returns the form of a poller's call that the due call had, or the refusal if it is another call. */
export async function matchDueCall(current: Call, former: Call | undefined, store: Store): Promise<Call | CallAnswer> {
  const { agent, given } = current;
  const due = await store.laterCalls.get(agent, given.dueId ?? '');
  if (due?.later.content === undefined) return NOT_DUE;
  const { session, tool, content } = due.later;
  if (digestOf([session, tool, content.input]) !== digestOf([given.session, given.tool, given.input]))
    return OTHER_CALL;
  const { identity } = due.action.draft.call;
  return [current, former].find((form) => form?.identity === identity) ?? OTHER_CALL;
}

/** Makes a due call wait for the action of a duplicate call, whose outcome is then its own. */
export async function followAction(
  { due, action }: { readonly due: LaterCall; readonly action: StoredCall },
  deps: CallDeps,
): Promise<'changed'> {
  const { requestId } = action.state;
  await deps.store.laterCalls.follow(due, requestId).catch(yieldToDuplicate);
  const own = await deps.store.toolCalls.get(due.actionId);
  if (own !== undefined && isUnclaimed(own.state))
    await withdrawRequest(
      own,
      toActionError('already_done', `Action ${requestId} has executed the same arguments.`),
      deps,
    );
  return 'changed';
}

export interface Answered {
  readonly step: CallStep;
  readonly answer: CallAnswer;
  /** Set if an earlier step has stored the call for pollers. */
  readonly savedActionId: string | undefined;
}

/** Records what an answer means for pollers. `sent` is the call as the program has made it. */
export async function recordForPollers(
  call: Call,
  sent: ToolCall,
  { step, answer, savedActionId }: Answered,
  { store }: CallDeps,
): Promise<void> {
  const { attemptDigest, connection, forPollers } = call;
  const { session, dueId } = sent;
  if (dueId !== undefined) return endDueCall({ ...call, dueId }, step, answer, store);
  if (answer.status === 'waiting') {
    if (forPollers === undefined || answer.waitsFor === 'call' || answer.id === savedActionId) return;
    if (await hasClientLeft(connection.signal)) return;
    // The call has joined an action that was already waiting.
    return store.laterCalls.add({ ...forPollers, actionId: answer.id });
  }
  // The call didn't have to wait after all, for example because a standing approval covers it.
  if (forPollers !== undefined && savedActionId !== undefined) await store.laterCalls.removeUnlessJoined(forPollers.id);
  if (attemptDigest === undefined) return;
  const told = await listToldActions(call, step, store);
  if (told.length === 0 || (await hasClientLeft(connection.signal))) return;
  for (const action of told) {
    if (answer.status === 'denied') await dropKeptApproval(action, call.sessionId, store);
    await store.laterCalls.markRead(action.state.requestId, session, answer.status === 'unknown');
  }
}

/** Returns the actions whose end a step has told its caller. */
async function listToldActions({ identity, given }: Call, step: CallStep, store: Store): Promise<StoredCall[]> {
  if (step.do === 'answer outcome' || step.do === 'block') return [step.action];
  if (step.do !== 'deny' || step.ruling.isFaulty === true) return [];
  if (step.action !== undefined) return [step.action];
  // The denial has left these as they were: one whose claim was given back, and that of another session.
  const duplicates = await store.toolCalls.listDuplicates(identity, '');
  return duplicates.filter(({ state }) => {
    if (!isReplaceable(state, Date.now())) return given.key !== undefined && isUnclaimed(state);
    // Under a key, the denial may be about other arguments.
    return hasArguments(state.draft, given);
  });
}

/** Ends a due call after a refusal that has left its action as it was. */
async function endDueCall(
  { agent, sessionId, dueId }: Call & { readonly dueId: string },
  step: CallStep,
  answer: CallAnswer,
  store: Store,
): Promise<void> {
  const { laterCalls, toolCalls } = store;
  if (answer.status !== 'denied' && answer.status !== 'conflict') return;
  if (step.do === 'deny' && (step.action !== undefined || step.ruling.isFaulty === true)) return;
  const due = await laterCalls.get(agent, dueId);
  if (due === undefined) return;
  await laterCalls.end(due.later, answer.status === 'denied' ? 'denied' : 'failed', answer.message);
  const action = await toolCalls.get(due.later.actionId);
  if (action !== undefined) await dropKeptApproval(action, sessionId, store);
}

/** The user is told that the call has ended, so a duplicate must not run with the approval of its last attempt. */
async function dropKeptApproval(action: StoredCall, sessionId: string, store: Store): Promise<void> {
  const { state } = action;
  if (getCallStatus(state) !== 'interrupted' || !isReplaceable(state, Date.now())) return;
  if (isShared(state, await store.laterCalls.listOfAction(state.requestId), sessionId)) return;
  await changeCall(action, store, () => STATUS_MARKS.denied);
}
