import type { CallAnswer, ToolCall } from '../contract/call/call.ts';
import { digestOf } from '../contract/canonical.ts';
import { NOT_DUE } from '../policy/call/answer.ts';
import { isUnclaimed } from '../policy/call/call-request.ts';
import { isReplaceable } from '../policy/call/call-status.ts';
import type { LaterCall } from '../policy/call/later-call.ts';
import type { StoredCall } from '../store/call/tool-calls.ts';
import type { Store } from '../store/open.ts';
import type { Call } from './call.ts';
import { yieldToEqualCall } from './change.ts';
import type { CallDeps } from './deps.ts';
import { withdrawRequest } from './end.ts';
import type { CallStep } from './step.ts';

// What the gate does for calls with `later`. `due.ts` has what pollers ask besides the gate.

// If the facts of a call can't be looked up, it holds up the later calls of its session for this long. A brief outage
// then doesn't change their order, and an order that no longer exists doesn't block them for days.
const KEEP_TURN_MS = 300_000;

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

/** Makes a due call wait for the action of an equal call, whose outcome is then its own. */
export async function followAction(
  { due, action }: { readonly due: LaterCall; readonly action: StoredCall },
  deps: CallDeps,
): Promise<'changed'> {
  const { requestId } = action.state;
  await deps.store.laterCalls.follow(due, requestId).catch(yieldToEqualCall);
  const own = await deps.store.toolCalls.get(due.actionId);
  if (own !== undefined && isUnclaimed(own.state))
    await withdrawRequest(own, `Action ${requestId} has executed the same arguments.`, deps);
  return 'changed';
}

interface Answered {
  readonly step: CallStep;
  readonly answer: CallAnswer;
  /** Set if the call has `later`. */
  readonly laterId: string | undefined;
}

/** Records what an answer means for pollers. `sent` is the call as the program has made it. */
export async function recordForPollers(
  call: Call,
  sent: ToolCall,
  { step, answer, laterId }: Answered,
  { store }: CallDeps,
): Promise<void> {
  const { agent, callId, attemptDigest, connection } = call;
  const { session, tool, input, hints, dueId } = sent;
  if (dueId !== undefined && step.do === 'refuse without facts')
    return store.laterCalls.keepTurn(agent, dueId, Date.now() + KEEP_TURN_MS);
  if (dueId !== undefined) return endDueCall({ agent, dueId }, step, answer, store);
  if (answer.status === 'waiting') {
    if (laterId === undefined || answer.waitsFor === 'call') return;
    const content = { callId, input, hints };
    return store.laterCalls.add({ id: laterId, agent, session, tool, actionId: answer.id, content });
  }
  const reachesModel = attemptDigest !== undefined && connection.signal?.aborted !== true;
  if (!reachesModel) return;
  for (const { state } of await listToldActions(call, step, store))
    await store.laterCalls.markRead(state.requestId, session, answer.status === 'unknown');
}

/** Returns the actions whose end a step has told its caller. */
async function listToldActions({ identity, given }: Call, step: CallStep, store: Store): Promise<StoredCall[]> {
  if (step.do === 'answer outcome' || step.do === 'block') return [step.action];
  if (step.do !== 'deny' || step.ruling.isFaulty === true) return [];
  if (step.action !== undefined) return [step.action];
  // The denial has left these as they were: one whose claim was given back, and that of another session.
  const equal = await store.toolCalls.listEqual(identity, '');
  return equal.filter(
    ({ state }) => isReplaceable(state, Date.now()) || (given.key !== undefined && isUnclaimed(state)),
  );
}

/** Ends a due call after a refusal that has left its action as it was. */
async function endDueCall(
  { agent, dueId }: { readonly agent: string; readonly dueId: string },
  step: CallStep,
  answer: CallAnswer,
  { laterCalls }: Store,
): Promise<void> {
  if (answer.status !== 'denied' && answer.status !== 'conflict') return;
  if (step.do === 'deny' && (step.action !== undefined || step.ruling.isFaulty === true)) return;
  const due = await laterCalls.get(agent, dueId);
  if (due === undefined) return;
  await laterCalls.end(due.later, answer.status === 'denied' ? 'denied' : 'failed', answer.message);
}
