import { truncate } from '../../contract/text.ts';
import { joinStageError } from '../../policy/run/stage-error.ts';
import { excerptLog } from './error-in-log.ts';
import type { ProcessExit, StartFailure } from './process.ts';

type TurnFailure =
  | StartFailure['failure']
  | 'exited'
  | 'killed_by_signal'
  | 'ended_without_done'
  | 'flooded'
  | 'timed_out'
  | 'client_failed'
  | 'unjudged_call'
  | 'handler_failed';

/** Size of the log that is kept, in bytes. */
export const LOG_BYTES = 64 * 1024;

/** How a turn ended. `stderrTail` is the end of the agent's log, at most 64 KiB. */
export type AgentTurnOutcome =
  | { readonly status: 'done'; readonly summary?: string }
  | { readonly status: 'cancelled' }
  | (Failure & { readonly stderrTail: string });

export interface Failure {
  readonly status: 'failed';
  readonly failure: TurnFailure;
  /** One line: what failed, the value, and what to do. */
  readonly message: string;
  readonly exitCode?: number;
  readonly signal?: NodeJS.Signals;
  /** The error that a handler threw. */
  readonly cause?: unknown;
}

// Exit codes that shells and runtimes report for SIGINT, SIGKILL and SIGTERM.
const KILLED_EXIT_CODES: readonly (number | undefined)[] = [130, 137, 143];

/** Returns whether a program was ended from outside, for example by a shutdown. */
export function wasKilledFromOutside(outcome: AgentTurnOutcome): boolean {
  if (outcome.status !== 'failed') return false;
  return outcome.failure === 'killed_by_signal' || KILLED_EXIT_CODES.includes(outcome.exitCode);
}

// For these failures, the agent's own message explains more than the exit code.
const ENDED_BY_ITSELF: readonly TurnFailure[] = ['exited', 'killed_by_signal', 'ended_without_done'];
const MAX_REASON = 500;

/**
 * Describes why a turn failed: the agent's own error from its log or its last `error` event, then how the program
 * ended, and the last lines of the log.
 */
export function describeTurnFailure(
  { failure, message, cause, exitCode, stderrTail }: Failure & { readonly stderrTail: string },
  reportedError?: string,
): string {
  const { error, lastLines } = excerptLog(stderrTail);
  const isOwn = ENDED_BY_ITSELF.includes(failure);
  const ownError = isOwn ? (error ?? reportedError) : undefined;
  const messageStart = isOwn && ownError === undefined ? findStartOfLastMessage(lastLines) : lastLines.length;
  const reason = ownError ?? (lastLines.slice(messageStart).join(' | ') || undefined);
  const others = [...lastLines.slice(0, messageStart), ...(isOwn || error === undefined ? [] : [error])].filter(
    (line) => line !== reason,
  );
  // `fail()` reports an error, logs it and exits with 1. If the log goes on, the agent may have crashed later.
  const endsWithReport = reportedError !== undefined && stderrTail.trimEnd().endsWith(reportedError.trim());
  const hasGivenUp = failure === 'exited' && exitCode === 1 && endsWithReport;
  const ending = hasGivenUp ? 'The agent reported this error and stopped.' : message;
  const what = cause instanceof Error ? `${ending} (${cause.message})` : ending;
  const details = others.length === 0 ? what : `${what} Last log lines: ${truncate(others.join(' | '), MAX_REASON)}`;
  return reason === undefined ? details : joinStageError({ reason: truncate(reason, MAX_REASON), details });
}

/** A message can have several lines. Its first line then names what failed, as in `not sent: the shop is closed`. */
function findStartOfLastMessage(lines: readonly string[]): number {
  const start = lines.findLastIndex((line) => /^[^:]{1,60}: /.test(line));
  return start === -1 ? Math.max(lines.length - 1, 0) : start;
}

export function createTurnFailure(failure: TurnFailure, message: string, more: Partial<Failure> = {}): Failure {
  return { status: 'failed', failure, message, ...more };
}

/**
 * Returns why a program's exit fails the turn, or undefined if it does not. `exit` is undefined if the program had to
 * be killed.
 */
export function diagnoseExit(
  exit: ProcessExit | undefined,
  done: boolean,
  refused: { readonly line: number; readonly reason: string } | undefined,
): Failure | undefined {
  const when = done ? 'after' : 'before';
  if (exit?.signal) {
    const message = `The agent's program was killed by ${exit.signal} ${when} its done event. Check the agent's log.`;
    return createTurnFailure('killed_by_signal', message, { signal: exit.signal });
  }
  if (exit?.code) {
    const message = `The agent's program exited with code ${exit.code} ${when} its done event. Check the agent's log.`;
    return createTurnFailure('exited', message, { exitCode: exit.code });
  }
  if (done) return undefined;
  const how = exit === undefined ? 'closed standard output' : 'exited with code 0';
  // The refused line may have been intended as the done event.
  const hint = refused && ` Mandate refused line ${refused.line} of the agent's output: ${refused.reason}.`;
  const message = `The agent's program ${how} without a done event.${hint ?? ''} Write {"type":"done"} as the last line.`;
  return createTurnFailure('ended_without_done', message, exit && { exitCode: 0 });
}
