// A delay changes no status and uses nothing up. It only says when the workflow tries the action again.
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { Deferral } from '../../contract/dispatch/dispatch.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { DraftLifecycle } from './draft-lifecycle.ts';

// Delays while no executor starts the draft, or while an operator has paused effects. They grow to limit the load, but
// stay short enough to notice a resume.
const FIRST_WAIT_MS = 1_000;
const MAX_WAIT_MS = 60_000;
// About three minutes, which is long enough to deploy a worker.
const WAITS_BEFORE_ALERT = 9;

/** Schedules another attempt. The draft keeps its status. */
export function deferExecution(
  changing: DraftLifecycle,
  { result, awaits, error: reason, retryInSeconds }: Deferral,
  nowMs: number,
  cause: ErrorCause = { code: 'other' },
): void {
  const dated = retryInSeconds !== undefined;
  const waits = dated ? 0 : changing.draft.waits + 1;
  const waitMs = dated ? retryInSeconds * 1_000 : Math.min(FIRST_WAIT_MS * 2 ** (waits - 1), MAX_WAIT_MS);
  const untilMs = Math.min(nowMs + waitMs, changing.draft.expiresAtMs);
  // Repeated refusals because of the same pause are recorded once.
  const again = changing.draft.deferred?.result === result && changing.draft.deferred.awaits === awaits && !dated;
  changing.draft = { ...changing.draft, waits, deferred: { result, untilMs, reason, ...omitUndefined({ awaits }) } };
  if (!again)
    changing.addFact(
      'draft.deferred',
      omitUndefined({ result, awaits, reason, until: new Date(untilMs).toISOString() }),
      cause,
    );
}

/** Defers a draft that lacks its worker or MCP server, and alerts operators once if that stays away. */
export function awaitWorker(changing: DraftLifecycle, error: string, nowMs: number): void {
  // A pending action only needs the worker for its facts.
  const awaits = changing.draft.status === 'pending' ? 'rules' : 'worker';
  if (changing.draft.deferred?.awaits !== awaits) changing.draft = { ...changing.draft, waits: 0 };
  deferExecution(changing, { result: 'frozen', awaits, error }, nowMs);
  if (changing.draft.waits === WAITS_BEFORE_ALERT) alertOfMissingWorker(changing, error);
}

/** Shows that a claimed call waits for its MCP server, and alerts operators once if that takes long. */
export function awaitServer(
  changing: DraftLifecycle,
  { reason, untilMs, isLong }: { readonly reason: string; readonly untilMs: number; readonly isLong: boolean },
): void {
  const { waits } = changing.draft;
  const wait = { result: 'frozen', awaits: 'worker', reason } as const;
  changing.draft = {
    ...changing.draft,
    deferred: { ...wait, untilMs },
    waits: isLong ? WAITS_BEFORE_ALERT : Math.max(waits, 1),
  };
  if (waits === 0)
    changing.addFact('draft.deferred', { ...wait, until: new Date(untilMs).toISOString() }, { code: 'other' });
  if (isLong && waits < WAITS_BEFORE_ALERT) alertOfMissingWorker(changing, reason);
}

/** Shows that a pause holds a claimed call that was waiting for its server. */
export function awaitResume(changing: DraftLifecycle, reason: string, untilMs: number): void {
  changing.draft = { ...changing.draft, deferred: { result: 'frozen', reason, untilMs } };
}

/** Keeps `waits` for `wasDelayed`, because facts and a plan's reads may be outdated after any delay. */
export function endDelay(changing: DraftLifecycle): void {
  const { deferred: _over, ...draft } = changing.draft;
  changing.draft = draft;
}

function alertOfMissingWorker(changing: DraftLifecycle, error: string): void {
  const { id, kind } = changing.name;
  const named = ['', ` can't start. ${error}`] as const;
  changing.addNotification('worker_missing', id, named.join(`${kind} ${id}`), { kind, error }, { named });
}

/** Defers a draft that can't be checked right now. If it holds up a run, operators are alerted once. */
export function awaitCheck(changing: DraftLifecycle, deferral: Deferral, nowMs: number): void {
  const { step, deferred, request } = changing.draft;
  if (step === undefined && request.stage === undefined) return deferExecution(changing, deferral, nowMs);
  const wasUnchecked = deferred?.awaits === 'rules' || deferred?.result === 'nothing_started';
  if (!wasUnchecked) changing.draft = { ...changing.draft, waits: 0 };
  deferExecution(changing, deferral, nowMs);
  if (changing.draft.waits !== WAITS_BEFORE_ALERT) return;

  const { id, kind } = changing.name;
  const { error } = deferral;
  if (step === undefined) return alertOfMissingWorker(changing, error);
  const message = `A plan is waiting at step ${step.number} (${kind} ${id}), which can't be checked. ${error}`;
  changing.addNotification('plan_waiting', id, message, { kind, error, planId: step.planId, step: step.number });
}

/** Defers a step until the action that holds its key has an outcome. */
export function awaitKey(changing: DraftLifecycle, error: string, nowMs: number): void {
  if (changing.draft.deferred?.awaits !== 'key') changing.draft = { ...changing.draft, waits: 0 };
  deferExecution(changing, { result: 'frozen', awaits: 'key', error }, nowMs);
}

/** Defers a draft that may have happened after a restored backup, and asks operators once. */
export function awaitConfirmation(changing: DraftLifecycle, restoredFrom: string, nowMs: number): void {
  const { id, kind } = changing.name;
  const isRetry = changing.draft.call?.replaces !== undefined;
  const orWithdrawn = isRetry ? ' Its call may also have been withdrawn, and then you should let it expire.' : '';
  const error = `The backup of ${restoredFrom} was restored, and this action may have happened after it.${orWithdrawn} Check that, then add "happened", or "did-not-happen" to execute it, to: mandate reconcile ${id}`;
  if (changing.draft.deferred?.reason !== error)
    changing.addNotification(
      'effect_unknown',
      id,
      `${kind} ${id} is on hold. ${error}`,
      { kind, error, restoredFrom },
      { named: ['', ` is on hold. ${error}`] },
    );
  const errorCause = { code: 'restored' } as const;
  deferExecution(changing, { result: 'frozen', error }, nowMs, errorCause);
  changing.draft = { ...changing.draft, restoredFrom, error, errorCause };
}
