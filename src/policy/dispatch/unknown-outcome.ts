import type { ActionError, ActionErrorCode, ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { AlertWording } from '../../contract/notification.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toActionError } from './action-error.ts';
import type { DraftState } from './draft-state.ts';
import { describeUnknownOutcome, findSentAt, isAttemptCode } from './unknown-text.ts';

export type UnknownOutcome = ActionError & Pick<DraftState, 'attemptError'>;

interface InconclusiveLookUp {
  readonly unknown: string;
  /** Set if `unknown` describes the attempt itself, as Temporal has it now. */
  readonly activityState?: string;
  readonly errorCause?: ErrorCause;
  readonly hasNoLookUp?: true;
}

interface FailedAttempt {
  readonly error: string;
  readonly errorCause?: ErrorCause | undefined;
  /** Default: the time of the claim. */
  readonly sentAt?: string | undefined;
}

export const WORKER_DIED_WARNING =
  "Ending the activity doesn't stop its code. If the worker is still running, the action can still happen, and a retry would repeat it.";

const CONTINUES_WITHOUT_ITEM = 'Its plan continues with the other items, and then waits for all such outcomes.';
const LIST_ALL = ['all of them', 'mandate inbox --unknown'] as const;

// The delays between lookups of an unknown outcome.
const LOOKS_SECONDS = [10, 60, 600, 3_600];

// With any other code, the call may still be running, or the next one may be lost in the same way.
const ANSWERED: readonly ActionErrorCode[] = ['returned_error', 'guessed_error'];

/** Returns whether a plan continues with its other items while the outcome of this step is unknown. */
export function setsItemAside({ step }: DraftState, { code }: ErrorCause): boolean {
  return step?.item !== undefined && ANSWERED.includes(code);
}

/** Says why an outcome is unknown. `reported` comes from the workflow, which only knows the error right after the attempt. */
export function toUnknownOutcome(
  draft: DraftState,
  reported: FailedAttempt,
  found?: InconclusiveLookUp,
): UnknownOutcome {
  const { error, errorCause, ...rest } = combineErrors(draft, reported, found);
  // An agent makes its tool calls itself, so Mandate knows nothing more about them.
  if (draft.call !== undefined) return { ...toActionError('other', error), ...rest };
  const sentAt = reported.sentAt ?? findSentAt(draft);
  return { error, errorCause: { ...errorCause, ...omitUndefined({ sentAt }) }, ...rest };
}

function combineErrors(draft: DraftState, reported: FailedAttempt, found?: InconclusiveLookUp): UnknownOutcome {
  if (found?.activityState === 'open') return toActionError('activity_open', found.unknown);
  if (found?.activityState !== undefined)
    return { error: found.unknown, errorCause: found.errorCause ?? { code: 'other' }, attemptError: found.unknown };

  const stored = draft.status === 'needs_reconciliation' ? (draft.attemptError ?? draft.error) : undefined;
  const attemptError = stored ?? reported.error;
  // In rows of 0.7.0 and earlier, the error already has a lookup's answer.
  const isNews = found !== undefined && !attemptError.includes(found.unknown);
  const error = isNews ? `${attemptError} Look-up: ${found.unknown}` : attemptError;
  const known = stored === undefined ? reported.errorCause : draft.errorCause;
  const { code, quote } = known && isAttemptCode(known.code) ? known : { code: 'other' as const, quote: attemptError };
  const lookUp = isNews && !found.hasNoLookUp ? found.unknown : undefined;
  return { error, errorCause: { code, ...omitUndefined({ quote, lookUp }) }, attemptError };
}

/** Phones only get the text, so the other side's words go in the rows. */
export function wordUnknownAlert(draft: DraftState): AlertWording {
  const { draftId, action } = draft.request;
  const { why, sent, quotes, check } = describeUnknownOutcome(draft);
  const named = [
    'The outcome of ',
    [
      ' is unknown.',
      ...(sent === undefined ? [] : [`${sent.label} at ${sent.at}.`]),
      why,
      ...(draft.isSetAside ? [CONTINUES_WITHOUT_ITEM] : []),
      check,
      `Then add "happened" or "did-not-happen" to: mandate reconcile ${draftId}`,
    ].join(' '),
  ] as const;
  const rows = quotes.map(({ label, text }) => [label.toLowerCase(), text] as const);
  return {
    text: named.join(`${action.kind} ${draftId}`),
    named,
    rows: [...rows, ['values', `mandate show ${draftId}`], ...(draft.isSetAside ? [LIST_ALL] : [])],
  };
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
