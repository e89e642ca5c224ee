// Nothing can stop a kind's `execute` that ignores its signal. While it runs, an operator who finds no payment could
// answer `did-not-happen`, and the next action would pay as well.
import type { PossibleEffect } from '../../activity-kinds/rule-out-effect.ts';
import type { DraftIdentity } from '../../contract/dispatch/draft.ts';
import { createFailure } from '../../failures.ts';
import type { Store } from '../../store/open.ts';
import type { ActivityLink } from './activity-link.ts';
import { listActionAttempts, type AttemptEntry } from './attempt-log.ts';
import type { ClaimedDraft } from './claim-draft.ts';

// Enough for code that honours its signal to end, and well before the outcome becomes unknown.
const GRACE_MS = 2_000;
// What Temporal allows any other action after its timeout.
const MARGIN_MS = 30_000;
const TRY_AGAIN_MS = 5_000;

/** Waits for an attempt to end. Returns true if it has outlasted `dueMs`, and now has a row in the log. */
export async function logIfOverdue(running: Promise<unknown>, entry: AttemptEntry, dueMs: number): Promise<boolean> {
  let saving: Promise<void> | undefined;
  const save = (): void => {
    saving = entry.saveStart().catch(() => undefined);
  };
  const timer = setTimeout(save, dueMs + GRACE_MS - Date.now());
  await running.catch(() => undefined);
  clearTimeout(timer);
  await saving;
  return saving !== undefined;
}

/**
 * Makes the outcome of an unanswered MCP call unknown. Temporal can't time that out, because the activity may also have
 * to wait for its server. The attempt goes on, and still records a late answer.
 */
export async function giveUpIfOverdue(
  running: Promise<unknown>,
  { action, timeoutSeconds, version }: ClaimedDraft,
  dueMs: number,
  link: ActivityLink,
): Promise<void> {
  let isRunning = true;
  const giveUp = (): void => {
    const message = `The MCP server ${action.mcp?.server.name} didn't answer within the tool's timeout of ${timeoutSeconds} s.`;
    link.giveUp(createFailure('OutcomeUnknown', message, undefined, [version, { code: 'timed_out' }])).catch(() => {
      if (isRunning) timer = setTimeout(giveUp, TRY_AGAIN_MS);
    });
  };
  let timer = setTimeout(giveUp, dueMs + MARGIN_MS - Date.now());
  await running.catch(() => undefined);
  isRunning = false;
  clearTimeout(timer);
}

/** Returns an objection to `did_not_happen` while the executor that has claimed the action is still running its code. */
export async function findRunningAttempt(
  action: Pick<DraftIdentity, 'id' | 'kind'>,
  store: Store,
): Promise<PossibleEffect | undefined> {
  const last = (await listActionAttempts(action, store)).at(-1);
  if (last?.outcome !== 'begun') return undefined;
  const claim = await store.claims.get(action.id);
  const alive = await store.executors.listAlive(new Date().toISOString());
  // In a container, the next executor has the same PID and host name.
  const isRunning = alive.some(
    ({ pid, host, startedAt }) => `${pid}@${host}` === claim?.worker && startedAt <= last.time,
  );
  if (!isRunning) return undefined;
  return {
    message: `The action may still happen, because its code hasn't ended on the executor ${claim?.worker}. Wait for its result, or stop that executor and confirm that it has died.`,
    isActivityOpen: true,
  };
}
