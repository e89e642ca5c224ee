import type { ActivityKind } from '../contract/dispatch/activity-kind.ts';
import type { ErrorCause } from '../contract/dispatch/error-cause.ts';
import { refusalReportsLostAnswer, reportsLostAnswer } from '../../packages/tools/shared/lost-answer.ts';
import { ensureEndPunctuation } from '../values/plain-text.ts';
import type { ExecutionResult } from '../kinds/define-kind.ts';
import { MissingWorker, type FoundOutcome } from '../kinds/kind.ts';
import { UnknownResult } from '../kinds/unknown-result.ts';
import type { AttemptState } from './attempt-state.ts';
import { isListedType } from './sdks.ts';

type AttemptOutcome = ExecutionResult | { readonly unknown: string; readonly errorCause?: ErrorCause };

/** Returns what an attempt means to the executor that started it. Throws if the outcome is unknown. */
export function toExecutionResult(kind: ActivityKind, attempt: AttemptState): ExecutionResult {
  if (attempt.is === 'missed') throw new MissingWorker(describeActivity(kind, attempt));
  if (attempt.is === 'not_started') return { failed: describeActivity(kind, attempt), temporary: !attempt.isFinal };
  const outcome = readAttemptOutcome(kind, attempt);
  if ('unknown' in outcome) throw new Error(outcome.unknown);
  return outcome;
}

/** Returns what an action's last attempt means to a lookup. */
export function toFoundOutcome(kind: ActivityKind, attempt: AttemptState): FoundOutcome {
  const outcome = readAttemptOutcome(kind, attempt);
  if ('happened' in outcome) return outcome;
  if ('unknown' in outcome) return { ...outcome, activityState: attempt.is === 'open' ? 'open' : 'ended' };
  // After a temporary failure, an executor that only seems to be dead could still start the next attempt.
  return { unknown: outcome.failed, activityState: outcome.temporary === true ? 'ended' : 'no_effect' };
}

function readAttemptOutcome(kind: ActivityKind, attempt: AttemptState): AttemptOutcome {
  if (attempt.is === 'completed') return readResultOutcome(kind, attempt);
  const description = describeActivity(kind, attempt);
  if (attempt.is === 'unreadable' && kind.returnedError === 'success')
    return { happened: { activityId: attempt.id, note: description } };
  if (attempt.is === 'open') return { unknown: `${description} Mandate checks for its result every minute.` };
  if (attempt.is !== 'failed' || !isListedType(attempt.type ?? '', kind.nothingHappened))
    return { unknown: description };
  // A wrapper may give each error the same type, also one that came after the effect.
  if (refusalReportsLostAnswer(attempt.message))
    return toUnknownOutcome('reported_loss', `The activity ${kind.activity} threw ${attempt.type}: `, attempt.message);
  // The user's own error, such as "Jonas has no leave left", explains itself.
  return { failed: attempt.message || description, temporary: !attempt.isFinal };
}

function readResultOutcome(kind: ActivityKind, attempt: Extract<AttemptState, { is: 'completed' }>): AttemptOutcome {
  const { result, returnedError: error } = attempt;
  if (error === undefined || kind.returnedError === 'success') return { happened: result };
  if (attempt.isGuessed)
    return toUnknownOutcome(
      reportsLostAnswer(error) ? 'reported_loss' : 'guessed_error',
      `The result of the activity ${kind.activity} looks like an error: `,
      error,
    );
  // This is never temporary, because a lookup takes the first attempt that has completed.
  if (kind.returnedError === 'failed' && !reportsLostAnswer(error)) return { failed: error };
  const code = reportsLostAnswer(error) ? 'reported_loss' : 'returned_error';
  return toUnknownOutcome(code, `The activity ${kind.activity} returned an error: `, error);
}

function toUnknownOutcome(code: ErrorCause['code'], lead: string, error: string): AttemptOutcome {
  const { message, errorCause } = new UnknownResult(code, lead, ensureEndPunctuation(error));
  return { unknown: message, errorCause };
}

export function describeActivity(
  { activity, taskQueue }: Pick<ActivityKind, 'activity' | 'taskQueue'>,
  attempt: Exclude<AttemptState, { is: 'completed' }>,
): string {
  if (attempt.is === 'open') return `The activity ${activity} hasn't finished yet.`;
  if (attempt.is === 'missed') return `No worker on the task queue ${taskQueue} picked up the activity ${activity}.`;
  const cause = ensureEndPunctuation(attempt.message);
  if (attempt.is === 'unreadable')
    return `The activity ${activity} completed, but Mandate can't read its result: ${cause}`;
  if (attempt.is === 'not_started') return `The activity ${activity} didn't start: ${cause}`;
  if (attempt.type === undefined) return `The activity ${activity} has no result: ${cause}`;
  return `The activity ${activity} threw ${attempt.type || 'an error'}: ${cause}`;
}
