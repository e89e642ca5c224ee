import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import { toActionError } from './action-error.ts';
import type { DraftState } from './draft-state.ts';

export type UnknownOutcome = ActionError & Pick<DraftState, 'attemptError'>;

interface InconclusiveLookUp {
  readonly unknown: string;
  /** Set if `unknown` describes the attempt itself, as Temporal has it now. */
  readonly activityState?: string;
}

export const WORKER_DIED_WARNING =
  "Ending the activity doesn't stop its code. If the worker is still running, the action can still happen, and a retry would repeat it.";

// The delays between lookups of an unknown outcome.
const LOOKS_SECONDS = [10, 60, 600, 3_600];

/** Says why an outcome is unknown. `reported` comes from the workflow, which only knows the error right after the attempt. */
export function toUnknownOutcome(draft: DraftState, reported: string, found?: InconclusiveLookUp): UnknownOutcome {
  if (found?.activityState === 'open') return toActionError('activity_open', found.unknown);
  if (found?.activityState !== undefined)
    return { ...toActionError('other', found.unknown), attemptError: found.unknown };

  const stored = draft.status === 'needs_reconciliation' ? (draft.attemptError ?? draft.error) : undefined;
  const attemptError = stored ?? reported;
  // In rows of 0.7.0 and earlier, the error already has a lookup's answer.
  const isNews = found !== undefined && !attemptError.includes(found.unknown);
  const error = isNews ? `${attemptError} Look-up: ${found.unknown}` : attemptError;
  return { ...toActionError('other', error), attemptError };
}

/** Counts a lookup that has left the outcome unknown. The delay stays at a minute until two find no open activity. */
export function countLookUps(before: DraftState, found: UnknownOutcome): number {
  const isOpen = [before, found].some(({ errorCause }) => errorCause?.code === 'activity_open');
  return isOpen ? 1 : before.looks + 1;
}

export function nextLookupMs(lookups: number, nowMs: number): number | undefined {
  const seconds = LOOKS_SECONDS[lookups];
  return seconds === undefined ? undefined : nowMs + seconds * 1_000;
}
