import { randomUUID } from 'node:crypto';
import { WorkflowNotFoundError } from '@temporalio/client';
import { MandateError, parseInput } from '../client/error.ts';
import { createSecondsSchema } from '../contract/seconds-schema.ts';
import { nextRequestStep } from '../policy/approval/next.ts';
import type { RequestState } from '../policy/approval/request-state.ts';
import { isEnded } from '../policy/approval/state.ts';
import { goOnSignal } from '../workflows/shared/internal-messages.ts';
import { poll, type TestSession } from './session.ts';

const Duration = createSecondsSchema(1, 10 * 31_536_000);

/**
 * Lets time pass for an open request, by making its stored deadlines earlier. Its workflow then sets a real timer for
 * the new time. Stops at each event, because a worker that is late leaves out reminders.
 */
export async function skipTime(
  session: Pick<TestSession, 'client' | 'store' | 'timeoutSeconds' | 'closing'>,
  requestId: string,
  duration: string | number,
): Promise<void> {
  const { client, store } = session;
  let leftMs = parseInput(Duration, duration) * 1_000;
  const readState = async (): Promise<RequestState | undefined> => (await store.requests.get(requestId))?.state;
  let state = await readState();
  if (!isAsking(state))
    throw new MandateError(
      'InvalidInput',
      `skipTime: request ${requestId} has already ended (${state?.question?.approval.status}).`,
    );
  const handle = client.workflow.getHandle(state?.workflowId ?? '');
  while (leftMs > 0 && isAsking(state)) {
    const nowMs = Date.now();
    leftMs -= await store.requests.updateRequest({ id: requestId, call: randomUUID(), nowMs }, (current) => {
      if (current === undefined || !isAsking(current.state)) return { createCallerAnswer: () => 0 };
      const stepMs = Math.max(0, Math.min(leftMs, getNextEventMs(current.state) - nowMs));
      return { state: moveDeadlines(current.state, stepMs), createCallerAnswer: () => stepMs };
    });
    await handle.signal(goOnSignal).catch((error: unknown) => {
      if (!(error instanceof WorkflowNotFoundError)) throw error;
    });
    state = await poll(
      session,
      async () => {
        const latest = await readState();
        return latest !== undefined && getNextEventMs(latest) > nowMs ? latest : undefined;
      },
      () => `No worker has applied the skipped time to request ${requestId}.`,
    );
  }
}

function isAsking(state: RequestState | undefined): boolean {
  return state?.question !== undefined && !isEnded(state.question.approval);
}

/** Returns the time of the next reminder, escalation, deadline or expiry of an open request, or Infinity. */
function getNextEventMs(state: RequestState): number {
  const next = nextRequestStep(state, Date.now());
  return isAsking(state) && next.do === 'wait' ? (next.untilMs ?? Infinity) : Infinity;
}

function moveDeadlines(state: RequestState, ms: number): RequestState {
  const { question, draft } = state;
  if (question === undefined) return state;
  const { deadlineMs, levelReachedAtMs } = question.approval;
  const approval = { ...question.approval, deadlineMs: deadlineMs - ms, levelReachedAtMs: levelReachedAtMs - ms };
  return {
    ...state,
    question: { ...question, approval, remindedAtMs: question.remindedAtMs - ms },
    ...(draft && { draft: { ...draft, expiresAtMs: draft.expiresAtMs - ms } }),
  };
}
