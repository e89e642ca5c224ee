import { ApplicationFailure } from '@temporalio/activity';
import { endReadWait, MODEL_CALL, noteReadWait } from '../../../policy/agent/read-wait.ts';
import { setHeldRead } from '../../../policy/agent/reads.ts';
import type { Store } from '../../../store/open.ts';
import { wakeAgentRun } from './events.ts';
import type { ModelCall } from './model-call.ts';
import { isReadHeld } from './reads.ts';

export const MODEL_CALL_HELD = 'ModelCallHeld';
const PAUSE_CHECK_SECONDS = 30;

/** Fails, so that Temporal tries again, while a pause or a stop lasts. The turn's clock doesn't run meanwhile. */
export async function holdDuringPause({ id, agent, turnNumber, attempt }: ModelCall, store: Store): Promise<void> {
  const isHeld = await isReadHeld(agent, MODEL_CALL, store);
  const { heldRead, readWait } = agent.workflowTurn ?? {};
  if (!isHeld && heldRead !== MODEL_CALL && readWait?.tool !== MODEL_CALL) return;

  const changed = await store.agents.update(id, (changing) => {
    const nowMs = Date.now();
    setHeldRead(changing, turnNumber, isHeld ? MODEL_CALL : undefined, nowMs);
    if (isHeld) noteReadWait(changing, turnNumber, { code: 'read_paused', tool: MODEL_CALL, seenAtMs: nowMs });
    else endReadWait(changing, MODEL_CALL);
  });
  await wakeAgentRun(id, changed);
  if (!isHeld) return;
  const message = 'A pause or a stop holds this model call. Mandate checks again until it has ended.';
  throw createHold(message, Math.min(attempt, PAUSE_CHECK_SECONDS));
}

/** Waiting between attempts takes none of the worker's slots, and each attempt repeats every check. */
export function createHold(message: string, seconds: number): Error {
  return ApplicationFailure.create({
    type: MODEL_CALL_HELD,
    message,
    category: 'BENIGN',
    nextRetryDelay: seconds * 1_000,
  });
}
