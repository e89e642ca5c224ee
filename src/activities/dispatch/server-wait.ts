// A call that its MCP server hasn't taken keeps its claim, and is offered again until its approval expires. That can
// take a day, so people have to see the wait, and a stop has to end it.
import { randomUUID } from 'node:crypto';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import { awaitServer } from '../../policy/dispatch/draft-delays.ts';
import { buildDraftUpdate, buildRequestUpdate } from '../approval/request-change.ts';
import type { ActivityLink } from './activity-link.ts';
import type { ClaimedDraft } from './claim-draft.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { findStopReason } from './retry-obstacle.ts';

// As for a missing worker.
const ALERT_AFTER_MS = 180_000;

/** Records that a claimed action waits until `untilMs`. A failure to do so is no reason to give it up. */
export async function showServerWait(
  { draft, claimedMs }: ClaimedDraft,
  reason: string,
  untilMs: number,
  { store }: ExecutorDeps,
): Promise<void> {
  const nowMs = Date.now();
  const wait = { reason, untilMs, isLong: untilMs - claimedMs >= ALERT_AFTER_MS };
  await store.requests
    .updateRequest<RequestProgress>({ id: draft.id, call: `wait/${randomUUID()}`, nowMs }, (current) => {
      if (current === undefined) throw new Error(`Action ${draft.id} isn't in the database.`);
      return current.state.draft?.status === 'executing'
        ? buildDraftUpdate(current.state, nowMs, (changing) => awaitServer(changing, wait))
        : buildRequestUpdate(current.state, undefined, nowMs);
    })
    .catch(() => undefined);
}

/** Returns whether a stop or a cancellation has made the rest of a wait pointless. */
export async function isWaitOver({ draft }: ClaimedDraft, deps: ExecutorDeps, link: ActivityLink): Promise<boolean> {
  const answers = await Promise.allSettled([findStopReason(draft, deps), link.isCancelRequested()]);
  return answers.some((answer) => answer.status === 'fulfilled' && Boolean(answer.value));
}
