/** A change of a file that a call names, such as that of an editing tool or of `sed -i`. */
export interface Edit {
  /** The path without symbolic links. */
  readonly path: string;
  /** Whether the file had no uncommitted work before, except such edits. */
  readonly wasClean: boolean;
  /** The checksum of the text afterwards, if the call determines that text. */
  readonly checksum?: string | undefined;
}

/** The times of all entries are those of the file system, whose clock lags behind that of a process. */
export interface CallEntry {
  readonly kind: 'call';
  readonly atMs: number;
  /** The client's id of the turn. A subagent has none. */
  readonly turn?: string | undefined;
  readonly subagent?: string | undefined;
  readonly startsSubagent?: true | undefined;
  readonly edits?: readonly Edit[] | undefined;
  /** The checkouts in which this call has searched for people's work, as the first of its turn. */
  readonly roots?: readonly string[] | undefined;
}

export interface EndEntry {
  readonly kind: 'turn ended' | 'session ended';
  readonly atMs: number;
  readonly turn?: string | undefined;
}

/** Files that had a person's uncommitted work at that time. A later change by the agent would hide that. */
export interface NoteEntry {
  readonly kind: 'note';
  readonly atMs: number;
  readonly paths: readonly string[];
}

/** A call waits for a person, who may go on with her own work for an hour before she answers. */
export interface QuestionEntry {
  readonly kind: 'question';
  readonly atMs: number;
}

export type TurnEntry = CallEntry | EndEntry | NoteEntry | QuestionEntry;

export interface TimeSpan {
  readonly startMs: number;
  readonly endMs: number;
}

/**
 * The time from the first judged call after a prompt to the agent's answer, or to a question for a person. Without an
 * end yet, `endMs` is infinite.
 */
export interface AgentTurn extends TimeSpan {
  readonly calls: readonly CallEntry[];
  /** Whether it ends with its last call, whose effects come later. */
  readonly isInterrupted: boolean;
}

/** An edit, with the time in which the client has made it. */
export type TimedEdit = Edit & TimeSpan;

// If a client has no ids for turns, only a silence shows that a person has interrupted one.
const MAX_SILENCE_MS = 120_000;
const LAST_CALL_MS = 30_000;
// The time for an edit that is the last call before an interruption.
const LAST_EDIT_MS = 5_000;

/** Returns the turns of a session. One whose end was not reported, as after Escape, ends with its last call. */
export function listTurns(entries: readonly TurnEntry[]): readonly AgentTurn[] {
  const turns: AgentTurn[] = [];
  let calls: CallEntry[] = [];
  // The calls of a subagent have no id, so they continue that of the turn before the question.
  let waitingId: string | undefined;
  const endTurn = (endMs: number, isInterrupted = false): void => {
    const [first] = calls;
    if (first !== undefined) turns.push({ startMs: first.atMs, endMs, calls, isInterrupted });
    calls = [];
  };
  for (const entry of entries.toSorted((one, other) => one.atMs - other.atMs)) {
    if (entry.kind === 'note') continue;
    if (entry.kind === 'question') {
      waitingId ??= calls[0]?.turn;
      endTurn(entry.atMs);
      continue;
    }
    const interruptedMs = findInterruption(calls, entry);
    if (interruptedMs !== undefined) endTurn(interruptedMs, interruptedMs === calls.at(-1)?.atMs);
    if (entry.kind !== 'call') endTurn(entry.atMs);
    else calls.push(waitingId === undefined ? entry : { ...entry, turn: entry.turn ?? waitingId });
    waitingId = undefined;
  }
  endTurn(Infinity);
  return turns;
}

/** Returns when a turn was interrupted, if the next entry does not belong to it. */
function findInterruption(calls: readonly CallEntry[], next: CallEntry | EndEntry): number | undefined {
  const lastMs = calls.at(-1)?.atMs;
  if (lastMs === undefined) return undefined;
  if (next.kind === 'session ended') return lastMs;
  const id = calls[0]?.turn;
  // A subagent in the background goes on after the end of a turn, and so begins one without an id.
  const isComparable = next.turn !== undefined && (id !== undefined || next.kind === 'call');
  if (isComparable && next.turn !== id) return lastMs;
  return id === undefined && next.atMs - lastMs > MAX_SILENCE_MS ? lastMs + LAST_CALL_MS : undefined;
}

/** Returns the edits of each file. Hooks see a call before it runs, so an edit lasts until its agent's next call. */
export function listEditsByFile(turns: readonly AgentTurn[]): ReadonlyMap<string, readonly TimedEdit[]> {
  const byFile = new Map<string, TimedEdit[]>();
  for (const { calls, endMs: turnEndMs, isInterrupted } of turns) {
    const lastEndMs = isInterrupted ? turnEndMs + LAST_EDIT_MS : turnEndMs;
    const nextCallTimes = new Map<string | undefined, number>();
    for (const { atMs, subagent, edits = [] } of calls.toReversed()) {
      const endMs = nextCallTimes.get(subagent) ?? lastEndMs;
      nextCallTimes.set(subagent, atMs);
      for (const edit of edits) {
        const ofFile = byFile.get(edit.path) ?? [];
        ofFile.unshift({ ...edit, startMs: atMs, endMs });
        byFile.set(edit.path, ofFile);
      }
    }
  }
  return byFile;
}

export function isDuring(timeMs: number, periods: readonly TimeSpan[]): boolean {
  return periods.some(({ startMs, endMs }) => startMs <= timeMs && timeMs < endMs);
}
