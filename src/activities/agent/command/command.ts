import { once } from 'node:events';
import { AgentPacket } from '../../../contract/agent/protocol.ts';
import type { AgentAnswer } from '../../../contract/agent/protocol.ts';
import { omitUndefined } from '../../../contract/omit-undefined.ts';
import { setAwakeTimeout } from '../../awake.ts';
import { provideMandate } from '../../own-package.ts';
import { waitForExit, startProgram } from './process.ts';
import type { StartOptions } from './process.ts';
import { keepLogTail } from './streams.ts';
import { createTurnFailure, diagnoseExit } from './turn-outcome.ts';
import { LOG_BYTES } from './turn-outcome.ts';
import type { AgentTurnOutcome, Failure } from './turn-outcome.ts';
import { processAgentEvents } from './turn-reader.ts';
import type { TurnHandlers } from './turn-reader.ts';

export interface CommandAgentOptions extends TurnHandlers, Omit<StartOptions, 'killGraceMs'> {
  readonly packet: AgentPacket;
  /**
   * Called with the process group's id and a function that pauses or continues it. Paused time does not count for
   * `turnMs`.
   */
  readonly onStarted?: (groupId: number, halt: (isHalted: boolean) => void) => void;
  /** Called when the agent has finished and no longer reads decisions. */
  readonly onProgramEnded?: () => void;
  /** Cancels the turn and ends all processes of the agent. */
  readonly signal: AbortSignal;
  /** Maximum duration of the turn in milliseconds, without the time in which it is paused or waits for decisions. */
  readonly turnMs: number;
  /** Maximum time from the end of the output to the exit, in milliseconds. Default: 5,000. */
  readonly lingerMs?: number;
  /** Time from SIGTERM to SIGKILL, in milliseconds. Default: 500, so that a revoked agent stops quickly. */
  readonly killGraceMs?: number;
}

/** The reason for stopping a turn early. */
type Stopped = Failure | { readonly status: 'cancelled' };

/**
 * Runs an agent's program for one turn. Writes the packet and answers to its standard input, and reads events from
 * standard output and the log from standard error. Resolves when all processes of its group have ended.
 *
 * A completed turn waits for decisions on all its proposals; a failed or cancelled one does not. Rejects if the
 * packet is invalid, and if the machine has no more processes or open files.
 */
export async function runCommandAgent(options: CommandAgentOptions): Promise<AgentTurnOutcome> {
  const { turnMs, lingerMs = 5_000, killGraceMs = 500 } = options;
  // Parsing also orders the fields as the protocol promises.
  const packet = AgentPacket.parse(options.packet);
  if (options.signal.aborted) return { status: 'cancelled' };

  const agent = await startProgram({
    ...options,
    env: provideMandate(options.env, options.command, options.cwd),
    killGraceMs,
  });
  if ('failure' in agent) return { status: 'failed', ...agent, stderrTail: '' };

  const log = keepLogTail([agent.stderr], LOG_BYTES);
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
    setAwakeTimeout(() => stopTurnEarly(createTimeoutFailure(packet.agentId, turnMs)), leftMs);
  let stopTimeout = startTurnTimeout();
  const idleReasons = { isWaiting: false, isHalted: false };
  const updateIdleStateAndTimeout = (changes: Partial<typeof idleReasons>): void => {
    if (stopper.signal.aborted) return;
    const before = idleReasons.isWaiting || idleReasons.isHalted;
    Object.assign(idleReasons, changes);
    const isIdle = idleReasons.isWaiting || idleReasons.isHalted;
    if (isIdle === before) return;
    if (isIdle) leftMs = stopTimeout();
    else stopTimeout = startTurnTimeout();
    options.onWaiting?.(isIdle);
  };

  // The agent may close its input early.
  const sendMessageIfInputOpen = (message: AgentPacket | AgentAnswer): void => {
    if (agent.stdin.writable) agent.stdin.write(`${JSON.stringify(message)}\n`);
  };
  sendMessageIfInputOpen(packet);
  options.onStarted?.(agent.groupId, (isHalted) => {
    agent.setHalted(isHalted);
    updateIdleStateAndTimeout({ isHalted });
  });
  const turn = processAgentEvents({
    ...options,
    program: agent,
    workspace: packet.workspace,
    answer: sendMessageIfInputOpen,
    onWaiting: (isWaiting) => updateIdleStateAndTimeout({ isWaiting }),
    stop: stopTurnEarly,
    stopped: stopper.signal,
  });

  const completeTurnAndEndProgram = async (): Promise<Failure | { status: 'done'; summary?: string }> => {
    const done = await turn.done;
    agent.stdin.end();
    const exit = await waitForExit(agent, lingerMs);
    await agent.end();
    const failure = diagnoseExit(exit, done !== undefined, turn.getLastRefusedLine());
    if (failure !== undefined) return failure;
    options.onProgramEnded?.();
    await turn.waitForAnswers();
    return { status: 'done', ...omitUndefined({ summary: done?.summary }) };
  };
  try {
    const ending = await Promise.race([stopped, completeTurnAndEndProgram()]);
    // Handlers may still be running, but no more events are handled.
    cancelTurn();
    await agent.end();
    const stderrTail = await log.readFinalTail();
    return ending.status === 'failed' ? { ...ending, stderrTail } : ending;
  } finally {
    stopTimeout();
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
