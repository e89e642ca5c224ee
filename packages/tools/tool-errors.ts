import { classifyFailure, NotStarted } from './errors.ts';
import type { GovernOptions } from './options.ts';
import { describeAnswer, GuessedError, MarkedError } from './returned-error.ts';
import { refusalReportsLostAnswer } from './shared/lost-answer.ts';
import { field, toText, tryTo } from './values.ts';
import { warnOnce } from './warnings.ts';

// What an error of a tool that has started says about its effect.

const UNOPENED_CONNECTION: readonly unknown[] = ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'UND_ERR_CONNECT_TIMEOUT'];
const MAX_CAUSES = 10;
const MAX_QUOTE = 200;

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
export function warnOfUnknownResult(options: GovernOptions, tool: string, error: Error): void {
  const problem = `${tool} returned what looks like an error, so its outcome is unknown until an operator reconciles it.`;
  const success = "If it's a success, return an object with ok: true.";
  // nothingHappened can't clear a lost answer.
  if (reportsLoss(error)) return warnOnce(`${problem} ${success}`);

  const text = toText(error);
  const isQuotable = options.store !== false && text.length <= MAX_QUOTE;
  const option = `nothingHappened: (error) => error.message === ${JSON.stringify(isQuotable ? text : 'THE WHOLE TEXT')}`;
  warnOnce(
    `${problem} If this result means that nothing changed, pass the option ${option}. Match the whole text, because a success may contain the same words. ${success}`,
    `unknown result of ${tool}`,
  );
}
