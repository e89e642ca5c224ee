import type { Authorship, FileAuthor, Context, FileTimes } from '../../../judge/context.ts';
import { computeChecksum } from './checksum.ts';
import {
  isDuring,
  listEditsByFile,
  listTurns,
  type AgentTurn,
  type TimedEdit,
  type TimeSpan,
  type TurnEntry,
} from './turns.ts';

// A call may go on for minutes after its edit, as `sed -i … && npm test` does, or wait for its client's own question.
const MAX_EDIT_MS = 10_000;

type EditsByFile = ReadonlyMap<string, readonly TimedEdit[]>;

/** Tells from the log of a session whose work a file is. */
export class Authors implements Authorship {
  readonly #turns: readonly AgentTurn[];
  readonly #entries: readonly TurnEntry[];
  readonly #readOtherLogs: (sinceMs: number) => readonly (readonly TurnEntry[])[];
  #notes: ReadonlyMap<string, number> | undefined;
  #edits: EditsByFile | undefined;
  #otherEdits: EditsByFile | undefined;

  constructor(entries: readonly TurnEntry[], readOtherLogs: (sinceMs: number) => readonly (readonly TurnEntry[])[]) {
    this.#entries = entries;
    this.#turns = listTurns(entries);
    this.#readOtherLogs = readOtherLogs;
  }

  findAuthor(path: string, isTracked: boolean, context: Context): FileAuthor {
    if (this.hasOnlyOwnEdits(path, context)) return 'agent';
    if (this.#isChangedByOthers(path, isTracked, context) || this.#hasNotedWork(path, isTracked, context))
      return 'person';
    // A formatter may have changed a committed file, or a person while the agent was working.
    return isTracked ? 'unknown' : 'agent';
  }

  /** Returns whether a call of the current turn has searched a checkout for people's work. */
  hasSearched(root: string): boolean {
    return this.#turns.at(-1)?.calls.some(({ roots }) => roots?.includes(root)) === true;
  }

  hasWorkedDuring({ startMs, endMs }: TimeSpan): boolean {
    return this.#turns.some((turn) => turn.startMs < endMs && startMs < turn.endMs);
  }

  /** Returns the files in which the log has noted a person's work. */
  listNotedFiles(): readonly string[] {
    return [...this.#readNotes().keys()];
  }

  /** Returns whether a file was clean before the agent's recorded edits, and is unchanged since. */
  hasOnlyOwnEdits(path: string, context: Context): boolean {
    const edits = this.#listEdits(path)
      .filter(({ wasClean }) => wasClean)
      .map((edit) => ({ ...edit, endMs: Math.min(edit.endMs, edit.startMs + MAX_EDIT_MS) }));
    return isResultOf(edits, path, context);
  }

  /** Returns whether a file with uncommitted content has a person's work that the log does not have yet. */
  needsNote(path: string, isTracked: boolean, context: Context): boolean {
    const changedMs = context.readTimes?.(path)?.changedMs;
    if (changedMs === undefined || changedMs < (this.#readNotes().get(path) ?? 0)) return false;
    return this.#isChangedByOthers(path, isTracked, context) && !this.hasOnlyOwnEdits(path, context);
  }

  #isChangedByOthers(path: string, isTracked: boolean, context: Context): boolean {
    const times = context.readTimes?.(path);
    if (times === undefined) return false;
    return this.#isOutsideTurns(path, isTracked, times) || isResultOf(this.#listOtherEdits(path), path, context);
  }

  #isOutsideTurns(path: string, isTracked: boolean, { bornMs, writtenMs, changedMs }: FileTimes): boolean {
    if (!isDuring(changedMs, this.#turns)) return true;
    // A file that an archive has just unpacked claims to be older than it is.
    const times = writtenMs < bornMs ? [] : [writtenMs];
    // A committed file is old whoever has changed it.
    if (!isTracked) times.push(bornMs);
    return times.some((timeMs) => !isDuring(timeMs, this.#turns) && !isDuring(timeMs, this.#listEdits(path)));
  }

  #listEdits(path: string): readonly TimedEdit[] {
    this.#edits ??= listEditsByFile(this.#turns);
    return this.#edits.get(path) ?? [];
  }

  /** Another session in the same folder works for a person too, unless it is a subagent of this one. */
  #listOtherEdits(path: string): readonly TimedEdit[] {
    if (this.#otherEdits === undefined) {
      const delegating = this.#turns.filter(({ calls }) => calls.some(({ startsSubagent }) => startsSubagent));
      const sessions = this.#readOtherLogs(this.#turns[0]?.startMs ?? 0).map(listTurns);
      const foreign = sessions.filter(([first]) => !isDuring(first?.startMs ?? 0, delegating));
      this.#otherEdits = listEditsByFile(foreign.flat());
    }
    return this.#otherEdits.get(path) ?? [];
  }

  /** The agent has changed a person's work, which is lost with the file unless it was committed in the meantime. */
  #hasNotedWork(path: string, isTracked: boolean, { findRepository, askGit }: Context): boolean {
    const notedMs = this.#readNotes().get(path);
    if (notedMs === undefined) return false;
    const root = findRepository?.(path)?.root;
    if (!isTracked || root === undefined) return true;
    const since = `--since=@${Math.ceil(notedMs / 1_000)} +0000`;
    return !askGit?.(root, ['log', '-1', '--format=%h', since, '--', `:(literal)${path}`]);
  }

  /** Returns the time of each file's last note. */
  #readNotes(): ReadonlyMap<string, number> {
    this.#notes ??= new Map(
      this.#entries.flatMap((entry) =>
        entry.kind === 'note' ? entry.paths.map((each) => [each, entry.atMs] as const) : [],
      ),
    );
    return this.#notes;
  }
}

/** Returns whether one of the edits has made a file what it is now: by its text if that is known, or else by its time. */
function isResultOf(edits: readonly TimedEdit[], path: string, { readFile, readTimes }: Context): boolean {
  const changedMs = edits.length === 0 ? undefined : readTimes?.(path)?.changedMs;
  if (changedMs === undefined) return false;
  const text = readFile?.(path);
  const checksum = text === undefined ? undefined : computeChecksum(text);
  return edits.some((edit) =>
    edit.checksum === undefined || checksum === undefined ? isDuring(changedMs, [edit]) : edit.checksum === checksum,
  );
}
