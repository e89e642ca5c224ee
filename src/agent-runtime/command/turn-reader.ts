import type { AgentAnswer, AgentEvent, DecisionLine, DoneEvent, ProposalEvent } from '../../contract/agent/protocol.ts';
import { createLineSplitter, type OutputLine } from '../../files/line-splitter.ts';
import { toSafeText } from '../../values/plain-text.ts';
import { MAX_LINE_BYTES, readEventLine } from './event-line.ts';
import type { Program } from './process.ts';
import { readChunks } from './streams.ts';
import { createTurnFailure, type Failure } from './turn-outcome.ts';
import { findWorkspaceFile } from './workspace-file.ts';

/** Any event except `done`, which ends the turn. */
export type TurnEvent = Exclude<AgentEvent, DoneEvent>;

/** A refused line of an agent, safe to print on a terminal. */
export interface RefusedLine {
  /** Counted from 1. */
  readonly line: number;
  readonly reason: string;
  /** The beginning of the line, at most 200 characters. */
  readonly excerpt: string;
}

export interface TurnHandlers {
  /**
   * Handles an event and returns the answer to the agent. Events are handled in order, but proposals in parallel. If
   * it rejects, the turn ends as `handler_failed`.
   */
  readonly onEvent: (event: TurnEvent) => Promise<DecisionLine | void>;
  /** Called after an answer was written to the agent. */
  readonly onAnswered?: (answer: DecisionLine) => Promise<void>;
  /** Records an invalid line. */
  readonly onRefusedLine: (refusal: RefusedLine) => Promise<void> | void;
  /** Called when the agent becomes idle or active. It is idle while it is paused or waits for decisions. */
  readonly onWaiting?: (isWaiting: boolean) => void;
  /** Receives a function that reads the end of the log, even while the program runs. */
  readonly onLog?: (read: () => string) => void;
}

interface Turn extends TurnHandlers {
  readonly program: Pick<Program, 'stdout' | 'exited'>;
  readonly workspace: string;
  readonly answer: (answer: AgentAnswer) => void;
  /** Ends the turn and aborts `stopped`. After that, no event is handled. */
  readonly stop: (why: Failure) => void;
  readonly stopped: AbortSignal;
}

// Limits for one turn.
const MAX_EVENTS = 100_000;
const MAX_BYTES = 256 * 1024 * 1024;
const MAX_REFUSED_LINES = 100;
const MAX_PROPOSALS_IN_FLIGHT = 16;
const EXCERPT_CHARACTERS = 200;

/**
 * Reads and handles an agent's events in order. While a handler works, nothing more is read and the agent waits. Only
 * proposals are handled in parallel, because their answers may take days.
 */
export function processAgentEvents(turn: Turn): {
  /** The agent's `done` event, or undefined if its output ended without one. Stays pending if the turn is stopped. */
  readonly done: Promise<DoneEvent | undefined>;
  /** Resolves when all proposals have their answers. */
  waitForAnswers(): Promise<unknown>;
  getLastRefusedLine(): RefusedLine | undefined;
} {
  const { stopped } = turn;
  let [bytes, events, refusedLines] = [0, 0, 0];
  let lastRefused: RefusedLine | undefined;
  // Enough bytes of UTF-8 for the characters of an excerpt.
  const splitter = createLineSplitter(MAX_LINE_BYTES, EXCERPT_CHARACTERS * 4);
  const proposed = new Set<string>();
  const inFlight = new Set<Promise<void>>();
  return {
    done: new Promise((resolve) => void processEvents(resolve).catch(stopTurnAfterError)),
    waitForAnswers: () => Promise.all(inFlight),
    getLastRefusedLine: () => lastRefused,
  };

  async function processEvents(onDone: (event: DoneEvent | undefined) => void): Promise<void> {
    let finished: DoneEvent | undefined;
    for await (const chunk of readChunks(turn.program.stdout, turn.program.exited)) {
      if (stopped.aborted) return;
      // Continues reading, so that a program that writes more can still exit.
      if (finished !== undefined) continue;
      bytes += chunk.length;
      if (bytes > MAX_BYTES) stopFloodingAgent(`the agent wrote more than ${MAX_BYTES} bytes in one turn`);
      finished = await processLinesUntilDone(splitter.push(chunk));
      if (finished !== undefined) onDone(finished);
    }
    finished ??= await processLinesUntilDone(splitter.end());
    if (!stopped.aborted) onDone(finished);
  }

  async function processLinesUntilDone(lines: Iterable<OutputLine>): Promise<DoneEvent | undefined> {
    for (const line of lines) {
      if (stopped.aborted) return undefined;
      const event = await handleLine(line);
      if (event?.type === 'done') return event;
    }
    return undefined;
  }

  async function handleLine(line: OutputLine): Promise<AgentEvent | undefined> {
    const read = readEventLine(line);
    if (read.kind === 'refused') return refuseLine(line, read.reason);
    events += 1;
    if (events > MAX_EVENTS) return stopFloodingAgent(`the agent sent more than ${MAX_EVENTS} events in one turn`);
    const { event } = read;
    if (event.type === 'done') return event;

    const fault = await validateEvent(event);
    if (fault !== undefined) return refuseLine(line, fault);
    if (event.type === 'proposal') handleProposalInBackground(event);
    else await answerEvent(event);
    return event;
  }

  async function validateEvent(event: TurnEvent): Promise<string | undefined> {
    if (event.type === 'output' && event.path !== undefined) {
      const file = await findWorkspaceFile(turn.workspace, event.path);
      return file.kind === 'refused' ? file.reason : undefined;
    }
    if (event.type !== 'proposal') return undefined;
    if (proposed.has(event.id))
      return `id: the proposal id "${event.id}" was already used; use a new id for each proposal`;
    // Waiting here would delay the heartbeats that follow.
    if (inFlight.size >= MAX_PROPOSALS_IN_FLIGHT) {
      return `${inFlight.size} proposals are waiting for decisions; propose again after the next decision`;
    }
    return undefined;
  }

  function handleProposalInBackground(event: ProposalEvent): void {
    proposed.add(event.id);
    const answered = answerEvent(event).catch(stopTurnAfterError);
    inFlight.add(answered);
    if (inFlight.size === 1) turn.onWaiting?.(true);
    void answered.finally(() => {
      inFlight.delete(answered);
      if (inFlight.size === 0) turn.onWaiting?.(false);
    });
  }

  async function answerEvent(event: TurnEvent): Promise<void> {
    const answer = await turn.onEvent(event);
    if (answer === undefined || stopped.aborted) return;
    turn.answer(answer);
    await turn.onAnswered?.(answer);
  }

  async function refuseLine(line: OutputLine, fault: string): Promise<undefined> {
    const reason = toSafeText(fault, 500);
    const excerpt = toSafeText(line.bytes.toString('utf8'), EXCERPT_CHARACTERS);
    lastRefused = { line: line.number, reason, excerpt };
    await turn.onRefusedLine(lastRefused);
    turn.answer({ type: 'refused', line: line.number, reason });
    refusedLines += 1;
    if (refusedLines > MAX_REFUSED_LINES)
      stopFloodingAgent(`the agent wrote more than ${MAX_REFUSED_LINES} invalid lines in one turn`);
  }

  function stopFloodingAgent(fault: string): undefined {
    turn.stop(
      createTurnFailure(
        'flooded',
        `Mandate stopped the agent's program, because ${fault}. Write logs to standard error and large data to files.`,
      ),
    );
  }

  function stopTurnAfterError(cause: unknown): void {
    const message =
      "Mandate stopped the agent's program, because it could not process an event that the program wrote. See the worker's log.";
    turn.stop(createTurnFailure('handler_failed', message, { cause }));
  }
}
