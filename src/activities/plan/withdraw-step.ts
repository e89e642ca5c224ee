import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { isBeforeClaim } from '../../policy/dispatch/draft-state.ts';
import { PLAN_WITHDRAWN } from '../../policy/plan/first-step.ts';
import type { Store } from '../../store/open.ts';
import { buildDraftUpdate } from '../approval/request-change.ts';

// The callers are activities that have 10 seconds.
const WAIT_MS = 5_000;
const LOOK_EVERY_MS = 200;

/**
 * Ends the step that was waiting for the recheck of a plan that has stopped. Its executor would do that too, but until
 * then, the step would hold its key against the next plan. Safe to repeat.
 */
export async function withdrawOpenStep(
  { planProgress }: AgentRecord,
  { requests }: Pick<Store, 'requests'>,
): Promise<void> {
  const id = planProgress?.recheck?.openStep;
  if (id === undefined || planProgress?.stop === undefined) return;
  const readDraft = async () => (await requests.get(id))?.state.draft;

  if (isBeforeClaim(await readDraft())) {
    const nowMs = Date.now();
    await requests.updateRequest<RequestProgress>({ id, call: `withdraw/${randomUUID()}`, nowMs }, (current) => {
      if (current === undefined) throw new Error(`Action ${id} is no longer in the database.`);
      return buildDraftUpdate(current.state, nowMs, (changing) => {
        if (isBeforeClaim(changing.draft)) changing.endWithoutExecution('cancelled', PLAN_WITHDRAWN);
      });
    });
  }
  // Only its executor can end a claimed call that no server has taken.
  const untilMs = performance.now() + WAIT_MS;
  while ((await readDraft())?.status === 'executing' && performance.now() < untilMs) await sleep(LOOK_EVERY_MS);
}
