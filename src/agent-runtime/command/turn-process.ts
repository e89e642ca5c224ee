import { once } from 'node:events';
import { setAwakeTimeout } from '../../lib/awake.ts';
import type { PassedSecret } from '../../policy/passed-secrets.ts';
import { startProgram, type Program, type StartOptions } from './process.ts';
import { keepLogTail } from './streams.ts';
import { createTurnFailure, LOG_BYTES, type AgentTurnOutcome, type Failure } from './turn-outcome.ts';
import type { TurnHandlers } from './turn-reader.ts';

export interface TurnProcessOptions
  extends Pick<TurnHandlers, 'onWaiting' | 'onLog'>, Omit<StartOptions, 'killGraceMs'> {
  /**
   * Called with the process group's id and a function that pauses or continues it. Paused time does not count for
   * `turnMs`.
   */
  readonly onStarted?: (groupId: number, halt: (isHalted: boolean) => void) => void;
  /** Cancels the turn and ends all processes of the agent. */
  readonly signal: AbortSignal;
  /** Maximum duration of the turn in milliseconds, without the time in which it is paused or waits for decisions. */
  readonly turnMs: number;
  /** Time from SIGTERM to SIGKILL, in milliseconds. Default: 500, so that a revoked agent stops quickly. */
  readonly killGraceMs?: number;
  /** Removed from the log. */
  readonly secrets?: readonly PassedSecret[] | undefined;
}

/** The reason for stopping a turn early. */
type Stopped = Failure | { readonly status: 'cancelled' };

/** What an adapter can do with the program of a turn. */
export interface TurnControl {
  readonly program: Program;
  /** Ends the turn and aborts `stopped`. Only the first reason counts. */
  readonly stop: (why: Stopped) => void;
  readonly stopped: AbortSignal;
  /** Stops or continues the turn's clock. */
  readonly setWaiting: (isWaiting: boolean) => void;
}

/**
 * Runs an agent's program until `converse` has ended, the turn is cancelled, or its time is up. Keeps standard error as
 * the log. Resolves when all processes of the program have ended.
 */
export async function runTurnProcess(
  agentId: string,
  options: TurnProcessOptions,
  converse: (control: TurnControl) => Promise<Stopped | Extract<AgentTurnOutcome, { status: 'done' }>>,
): Promise<AgentTurnOutcome> {
  const { turnMs, killGraceMs = 500 } = options;
  if (options.signal.aborted) return { status: 'cancelled' };

  const agent = await startProgram({ ...options, killGraceMs });
  if ('failure' in agent) return { status: 'failed', ...agent, stderrTail: '' };

  const log = keepLogTail([agent.stderr], LOG_BYTES, options.secrets);
  options.onLog?.(() => log.readTail());
  const stopper = new AbortController();
  const stopped = once(stopper.signal, 'abort').then((): Stopped => stopper.signal.reason);
  // Only the first reason counts, since aborting again has no effect.
  const stopTurnEarly = (reason: Stopped): void => stopper.abort(reason);
  const cancelTurn = (): void => stopTurnEarly({ status: 'cancelled' });
  if (options.signal.aborted) cancelTurn();
  options.signal.addEventListener('abort', cancelTurn, { signal: stopper.signal });

  // The timeout is suspended while the agent is paused or waits for decisions.
  let leftMs = turnMs;
  const startTurnTimeout = (): (() => number) =>
    setAwakeTimeout(() => stopTurnEarly(createTimeoutFailure(agentId, turnMs)), leftMs);
  let stopTimeout = startTurnTimeout();
  const idleReasons = { isWaiting: false, isHalted: false };
  const updateIdleTimer = (changes: Partial<typeof idleReasons>): void => {
    if (stopper.signal.aborted) return;
    const before = idleReasons.isWaiting || idleReasons.isHalted;
    Object.assign(idleReasons, changes);
    const isIdle = idleReasons.isWaiting || idleReasons.isHalted;
    if (isIdle === before) return;
    if (isIdle) leftMs = stopTimeout();
    else stopTimeout = startTurnTimeout();
    options.onWaiting?.(isIdle);
  };

  try {
    const conversation = converse({
      program: agent,
      stop: stopTurnEarly,
      stopped: stopper.signal,
      setWaiting: (isWaiting) => updateIdleTimer({ isWaiting }),
    });
    options.onStarted?.(agent.groupId, (isHalted) => {
      agent.setHalted(isHalted);
      updateIdleTimer({ isHalted });
    });
    const ending = await Promise.race([stopped, conversation]);
    // Handlers may still be running, but no more events are handled.
    cancelTurn();
    await agent.end();
    const stderrTail = await log.readFinalTail();
    return ending.status === 'failed' ? { ...ending, stderrTail } : ending;
  } finally {
    stopTimeout();
    await agent.end();
    for (const pipe of [agent.stdin, agent.stdout, agent.stderr]) pipe.destroy();
  }
}

function createTimeoutFailure(agentId: string, turnMs: number): Failure {
  const seconds = turnMs / 1_000;
  return createTurnFailure(
    'timed_out',
    `Agent ${agentId} did not finish within ${seconds} seconds. Give the agent less work, or raise its timeoutSeconds in the pipeline.`,
  );
}
