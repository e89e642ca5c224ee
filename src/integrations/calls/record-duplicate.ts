import type { CallAnswer } from '../../contract/call/call.ts';
import { identifyDuplicate } from '../../store/call/duplicate-calls.ts';
import type { Store } from '../../store/open.ts';
import type { Call } from './call.ts';
import type { CallStep } from './step.ts';

/**
 * Records a call that was answered with an earlier call's result, so that its session can list it, and so that
 * a replay gets the same result.
 */
export async function recordDuplicate(call: Call, step: CallStep, answer: CallAnswer, store: Store): Promise<void> {
  if (step.do !== 'answer outcome' || answer.status !== 'done') return;
  const { sessionId: session, callId, attemptDigest, given } = call;
  if (callId === '' || given.dueId !== undefined) return;
  const isOwnResult = answer.isReplay || step.action.state.draft.call.holder === attemptDigest;
  if (isOwnResult) return;

  const id = identifyDuplicate(session, callId);
  // The agent must get its result even if this fails, or it would believe that the call never ran.
  await store.duplicateCalls
    .add({ actionId: answer.id, id, session, time: new Date().toISOString() })
    .catch(() => undefined);
}
