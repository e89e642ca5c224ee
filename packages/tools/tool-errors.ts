import { classifyFailure, NotStarted } from './errors.ts';
import type { GovernOptions } from './options.ts';
import { describeAnswer, GuessedError, MarkedError } from './returned-error.ts';
import { refusalReportsLostAnswer } from './shared/lost-answer.ts';
import { field, toText, tryTo } from './values.ts';
import { warnOnce } from './warnings.ts';

// What an error of a tool that has started says about its effect.

const UNOPENED_CONNECTION: readonly unknown[] = ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'UND_ERR_CONNECT_TIMEOUT'];
const MAX_CAUSES = 10;

/** Like `classifyFailure`, but a timeout wins: `throw new NothingHappened(error.message)` also passes on one after the effect. */
export function classifyToolError(
  options: GovernOptions,
  tool: string,
  error: unknown,
): 'final' | 'temporary' | undefined {
  const failure = classifyFailure(options, error);
  if (failure === undefined || !reportsLoss(error)) return failure;
  warnOnce(
    `an error of ${tool} is marked as having had no effect, but it reports a timeout or a lost connection, so the mark is ignored. If the request was never sent, throw NothingHappened with a message that says so.`,
  );
  return undefined;
}

function reportsLoss(error: unknown): boolean {
  if (error instanceof NotStarted || neverConnected(error)) return false;
  // Another field may be the only sign, as in `{ ok: false, error: 'upstream', status: 504 }`.
  const details = error instanceof MarkedError ? tryTo(() => describeAnswer(error.cause)) : undefined;
  return [toText(error), details ?? ''].some(refusalReportsLostAnswer);
}

/** `fetch` says "fetch failed" both before and after it has sent a request. Only the cause tells them apart. */
function neverConnected(error: unknown): boolean {
  let cause = error;
  for (let depth = 0; depth < MAX_CAUSES; depth += 1) {
    if (UNOPENED_CONNECTION.includes(field(cause, 'code'))) return true;
    cause = field(cause, 'cause');
  }
  return false;
}

/** Returns the text that Mandate gets. A guess may quote a real result, which `store: false` keeps in this process. */
export function toReportedText({ store }: GovernOptions, error: unknown): string {
  return store === false && error instanceof GuessedError ? 'The result looks like an error.' : toText(error);
}

/** The caller gets the result as usual, so nothing else tells the developer. */
export function warnOfUnknownResult(tool: string): void {
  warnOnce(
    `${tool} returned what looks like an error, so its outcome is unknown until an operator reconciles it. If such a result means that nothing changed, pass an option like nothingHappened: (error) => error.message.includes('not found'). If it's a success, return an object with ok: true.`,
  );
}
