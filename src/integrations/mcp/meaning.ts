import { isDeepStrictEqual } from 'node:util';
import { looksLikeFailedAction, type AskedAction } from '../../../packages/tools/shared/guessed-error.ts';
import type { RunServer } from '../../contract/dispatch/mcp-server.ts';
import { isNestedTooDeeply } from '../../values/recordable-json.ts';
import { classifyError, readError } from './error.ts';
import type { Packet } from './message.ts';
import { describeUnreadable, explainUnparsable, parseContent, readContent, readStructured } from './tool-result.ts';
import { guessError, readErrorResult } from './unmarked-error.ts';

export const MAX_TOOL_ERROR = 10_000;

/** What an operator has said about the errors of a run's server. The relay's servers have no such settings. */
export type ErrorSettings = Partial<Pick<RunServer, 'errors' | 'nothingHappened' | 'returnedError'>>;

/** What a tool's answer says about its effect. Only `failed` shows that there was none. */
export type AnswerMeaning =
  | { readonly is: 'done' }
  | {
      readonly is: 'failed' | 'reported_loss' | 'returned_error' | 'guessed_error' | 'unreadable';
      readonly error: string;
    };

/** Interprets the answer to a call that may change something, for both the relay and the steps of a run. */
export function interpretAnswer(answer: Packet, asked: AskedAction, settings: ErrorSettings = {}): AnswerMeaning {
  const unreadable = explainUnparsable(answer);
  if (unreadable !== undefined) return { is: 'unreadable', error: describeUnreadable(unreadable) };
  const reported = findReportedError(settings, answer);
  const error = reported ?? guessToolError(settings, answer, (result) => looksLikeFailedAction(result, asked));
  if (error === undefined) return { is: 'done' };

  const kind = classifyError(error, answer);
  if (kind === 'lost') return { is: 'reported_loss', error };
  if (matchesAny(settings.nothingHappened, error)) return { is: 'failed', error };
  // The result may be a success after all, so neither its wording nor a setting about real errors makes it a failure.
  if (reported === undefined) return { is: 'guessed_error', error };
  // Any other error doesn't say how far the tool got, unless the server refused the call or the operator vouches for it.
  const hasFailed = kind === 'refused' || settings.returnedError === 'failed';
  return { is: hasFailed ? 'failed' : 'returned_error', error };
}

/** Returns an error that the server has marked, with its details, or a result that matches the server's `errors`. */
export function findToolError({ errors }: ErrorSettings, answer: Packet): string | undefined {
  const marked = readError(answer.rpc);
  if (marked === undefined) {
    const text = readContent(answer);
    return matchesAny(errors, text) ? text : undefined;
  }
  const details = answer.rpc.error?.data ?? readStructured(answer);
  if (details === undefined || details === null || isNestedTooDeeply(details)) return marked;
  const text = typeof details === 'string' ? details : JSON.stringify(details);
  return marked.includes(text) || isDeepStrictEqual(parseContent(marked), details)
    ? marked
    : `${marked} ${text}`.trim();
}

/** Also returns the error of a result such as `{ error }`. */
export function findReportedError(settings: ErrorSettings, answer: Packet): string | undefined {
  return findToolError(settings, answer) ?? readErrorResult(answer);
}

/** Returns the text of an answer that is an error, or looks like one. */
export function findAnyError(settings: ErrorSettings, answer: Packet): string | undefined {
  return findReportedError(settings, answer) ?? guessToolError(settings, answer);
}

function guessToolError(
  { errors }: ErrorSettings,
  answer: Packet,
  isSuspect?: (result: unknown) => boolean,
): string | undefined {
  return errors?.length === 0 ? undefined : guessError(answer, isSuspect);
}

function matchesAny(patterns: readonly string[] | undefined, text: string): boolean {
  return patterns?.some((pattern) => new RegExp(pattern).test(text.slice(0, MAX_TOOL_ERROR))) ?? false;
}
