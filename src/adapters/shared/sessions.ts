import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Env } from '../../files/client-places.ts';
import { readLines } from '../../files/read-file.ts';
import type { ClientToolCall } from '../../judge/tools.ts';

/** A call in the record of a session. */
export interface PastCall extends ClientToolCall {
  /** Identifies repeated records, because Claude Code records a call several times. */
  readonly id: string;
  readonly folder?: string | undefined;
  readonly branch?: string | undefined;
  /** When the call was made, in milliseconds. */
  readonly timeMs?: number | undefined;
}

interface Search {
  readonly project: string;
  readonly home: string;
  readonly env: Env;
  readonly sinceMs: number;
}

/** Returns the calls of each session that a client has recorded since a time. Some may belong to other projects. */
export type ReadSessions = (search: Search) => readonly (readonly PastCall[])[];

export type SessionLine = Readonly<Record<string, unknown>>;
type ReadLine = (line: SessionLine, session: SessionLine) => readonly PastCall[];

/** Reads the recent files in a folder that have one session each, as lines of JSON. */
export function readSessionFiles(folder: string, sinceMs: number, readLine: ReadLine): ReturnType<ReadSessions> {
  const isRecent = (file: string): boolean => {
    const stats = statSync(file, { throwIfNoEntry: false });
    return stats?.isFile() === true && stats.mtimeMs >= sinceMs;
  };
  const names = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
  const files = names.filter((name) => name.endsWith('.jsonl')).map((name) => join(folder, name));
  return files.filter(isRecent).map((file) => readSessionFile(file, readLine));
}

function readSessionFile(file: string, readLine: ReadLine): readonly PastCall[] {
  const calls = new Map<string, PastCall>();
  let session: SessionLine = {};
  for (const text of readLines(file)) {
    const line = parseEntry(text);
    if (line['type'] === 'session_meta') session = asEntry(line['payload']);
    const timeMs = Date.parse(asString(line['timestamp']) ?? '') || undefined;
    for (const call of readLine(line, session)) calls.set(call.id, { ...call, timeMs });
  }
  return [...calls.values()];
}

export function parseEntry(text: unknown): SessionLine {
  try {
    return asEntry(JSON.parse(String(text)));
  } catch {
    // The last line of a running session may be incomplete.
    return {};
  }
}

export function asEntry(value: unknown): SessionLine {
  return typeof value === 'object' && value !== null ? (value as SessionLine) : {};
}

export function asString(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined;
}

export function asEntries(value: unknown): readonly SessionLine[] {
  return Array.isArray(value) ? value.map(asEntry) : [];
}
