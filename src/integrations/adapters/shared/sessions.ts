import { existsSync, readdirSync, statSync, type Dirent } from 'node:fs';
import { join } from 'node:path';
import { asText } from '../../../values/own-value.ts';
import type { Env } from '../../../files/client-places.ts';
import { readLines } from '../../../files/read-file.ts';
import type { ClientToolCall } from '../../../judge/tool-names.ts';
import { tryParseJson } from '../../../values/json.ts';

/** A call in the record of a session. */
export interface PastCall extends ClientToolCall {
  /** Identifies repeated records, because Claude Code records a call several times. */
  readonly id: string;
  /** Set if several files can belong to one session, as those of subagents do. */
  readonly session?: string | undefined;
  readonly folder?: string | undefined;
  readonly branch?: string | undefined;
  /** When the call was made, in milliseconds. */
  readonly timeMs?: number | undefined;
}

export interface SessionSearch {
  /** The project in which the command runs. */
  readonly project: string;
  readonly home: string;
  readonly env: Env;
  readonly sinceMs: number;
}

/** The calls of a session, or `unreadable` for a file that cannot be read. */
export type PastSession = readonly PastCall[] | 'unreadable';

/** Returns the sessions of all projects that a client has recorded since a time. Some of their calls may be older. */
export type ReadSessions = (search: SessionSearch) => Iterable<PastSession>;

export type SessionLine = Readonly<Record<string, unknown>>;
type ReadLine = (line: SessionLine, session: SessionLine) => readonly PastCall[];

/** Reads the recent files in a folder that have one session each, as lines of JSON. A month can have gigabytes. */
export function* readSessionFiles(folder: string, sinceMs: number, readLine: ReadLine): Generator<PastSession> {
  if (!existsSync(folder)) return;
  let entries: readonly Dirent[];
  try {
    entries = readdirSync(folder, { withFileTypes: true });
  } catch {
    yield 'unreadable';
    return;
  }
  for (const entry of entries) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* readSessionFiles(path, sinceMs, readLine);
    else if (path.endsWith('.jsonl')) yield readSessionFile(path, sinceMs, readLine);
  }
}

function readSessionFile(file: string, sinceMs: number, readLine: ReadLine): PastSession {
  const calls = new Map<string, PastCall>();
  let session: SessionLine = {};
  try {
    if (statSync(file).mtimeMs < sinceMs) return [];
    for (const text of readLines(file)) {
      const line = parseEntry(text);
      if (line['type'] === 'session_meta') session = asEntry(line['payload']);
      const timeMs = Date.parse(asText(line['timestamp']) ?? '') || undefined;
      for (const call of readLine(line, session)) {
        // Claude Code repeats a call in the records of later requests, without its time, folder and branch.
        if (timeMs !== undefined || calls.get(call.id)?.timeMs === undefined) calls.set(call.id, { ...call, timeMs });
      }
    }
  } catch {
    return 'unreadable';
  }
  return [...calls.values()];
}

export function parseEntry(text: unknown): SessionLine {
  // The last line of a running session may be incomplete.
  return asEntry(tryParseJson(String(text)));
}

export function asEntry(value: unknown): SessionLine {
  return typeof value === 'object' && value !== null ? (value as SessionLine) : {};
}

export function asEntries(value: unknown): readonly SessionLine[] {
  return Array.isArray(value) ? value.map(asEntry) : [];
}
