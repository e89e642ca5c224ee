// Why a step didn't complete, from the end of its action.
import type { ActionErrorCode } from '../../contract/dispatch/error-cause.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { findPlainError } from '../agent/outcome-text.ts';
import { IF_STATELESS } from '../agent/session-text.ts';
import type { DraftState } from '../dispatch/draft-state.ts';
import { summarizeUnknown } from '../dispatch/unknown-text.ts';
import type { ItemFailure, PlanStop } from './state.ts';

const MAX_REASON = 1_000;
const ITEM_CAUSES: readonly ActionErrorCode[] = ['other', 'denied', 'now_denied', 'key_used', 'key_held'];

export type ActionEnd = Partial<Pick<DraftState, 'status' | 'error' | 'errorCause'>>;
export type StopCause = Omit<PlanStop, 'step'>;

/** A person's rejection, a deadline, a cancellation or a lost session may concern the whole plan. */
export function concernsOnlyItem({ status = 'cancelled', errorCause }: ActionEnd): boolean {
  const hasOwnCause = ITEM_CAUSES.includes(errorCause?.code ?? 'other');
  return hasOwnCause && ['completed_with_error', 'rejected', 'verify_failed'].includes(status);
}

export function explainLoss({ errorCause }: ActionEnd): StopCause {
  const cause =
    errorCause?.code === 'rejected'
      ? 'It was rejected, but it may have run before a backup was restored.'
      : 'A backup was restored, so this step may have run.';
  return { cause: 'lost', reason: `${cause} Check that before you repeat it.` };
}

/** People read what an operator can do about it, and the model doesn't. */
export function explainStepEnd(end: ActionEnd): StopCause {
  const stop = findStopCause(end);
  if (end.errorCause?.code === 'session_lost')
    return { ...stop, reason: `${stop.reason} ${IF_STATELESS}`, plainReason: stop.reason };
  return { ...stop, ...omitUndefined({ plainReason: findPlainError(end.errorCause) }) };
}

function findStopCause(end: ActionEnd): StopCause {
  const { status, error = '' } = end;
  const code = end.errorCause?.code;
  if (status === 'needs_reconciliation') return { cause: 'unknown', reason: summarizeUnknown(end) };
  if (status === 'completed') return { cause: 'unknown', reason: 'It returned an error, but had taken effect.' };
  if (status === 'completed_with_error') return { cause: 'failed', reason: `It failed: ${error}` };
  if (code === 'undecided') return { cause: 'undecided', reason: 'Nobody approved it before its deadline.' };
  return { cause: code === 'rejected' || code === 'rejected_earlier' ? 'rejected' : 'refused', reason: error };
}

/** After a restore, the action's row may be missing. */
export function explainFailure({ step, cause }: ItemFailure, end: ActionEnd | undefined): PlanStop {
  return toStoredStop(step, {
    ...(end === undefined ? { reason: "It didn't complete." } : explainStepEnd(end)),
    cause,
  });
}

export function toStoredStop(step: number, { cause, reason, plainReason }: StopCause): PlanStop {
  const toStored = (text: string): string =>
    ensureEndPunctuation(truncateWithEllipsis(redactSecrets(text), MAX_REASON));
  return {
    step,
    cause,
    reason: toStored(reason),
    ...(plainReason !== undefined && { plainReason: toStored(plainReason) }),
  };
}
