import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { findEvent, type HookEvent } from '../hook/message.ts';
import { tryParseJson } from '../../../values/json.ts';
import type { EndEntry, TurnEntry } from './turns.ts';

/** The folder, within that of the hooks, with a log for each session. Parallel hooks only append to it. */
export const TURNS_FOLDER = 'session-starts';
export const LOG_SUFFIX = '.jsonl';
/** The hook's script cannot read a log, so it marks an end with a file. That has the event's name and the turn's id. */
export const END_SUFFIX = '.end';

const KEPT_MS = 30 * 24 * 3600 * 1000;

export function getLogPath(hookFolder: string, session: string): string {
  return join(hookFolder, TURNS_FOLDER, session.replaceAll(/[^\w-]/g, '_').slice(-150) + LOG_SUFFIX);
}

/** Marks the end of a turn or a session, as the hook's script does. The first mark stays until the next call. */
export function markTurnEnd(hookFolder: string, { event, session, turn = '' }: HookEvent): void {
  const log = getLogPath(hookFolder, session);
  if ((event !== 'turn ended' && event !== 'session ended') || !existsSync(log)) return;
  try {
    writeFileSync(getMarkPath(log), `${event === 'turn ended' ? 'Stop' : 'SessionEnd'} ${turn}\n`, { flag: 'wx' });
  } catch {
    // An earlier mark exists. Without any, the turn counts as interrupted.
  }
}

/** Returns the entries of a log for a new call, and the time of the file system. Moves a marked end into the log. */
export function openLog(log: string): { readonly entries: readonly TurnEntry[]; readonly nowMs: number } {
  if (!existsSync(log)) prepareFolder(dirname(log));
  const end = readMark(log);
  appendFileSync(log, `${end === undefined ? '' : JSON.stringify(end)}\n`, { mode: 0o600 });
  if (end !== undefined) rmSync(getMarkPath(log), { force: true });
  return { entries: readEntries(log), nowMs: statSync(log).mtimeMs };
}

export function appendEntry(log: string, entry: TurnEntry): void {
  appendFileSync(log, `${JSON.stringify(entry)}\n`);
}

/** Notes that the call which the log has last received waits for a person. */
export function appendQuestion(log: string): void {
  appendEntry(log, { kind: 'question', atMs: statSync(log).mtimeMs });
}

/** Returns the entries of each other session that has made a call since a time. */
export function readOtherLogs(log: string, sinceMs: number): readonly (readonly TurnEntry[])[] {
  return listFiles(dirname(log))
    .filter((path) => path !== log && path.endsWith(LOG_SUFFIX) && readChangeTime(path) >= sinceMs)
    .map((path) => [...readEntries(path), ...[readMark(path) ?? []].flat()]);
}

function readEntries(log: string): readonly TurnEntry[] {
  const lines = readOptionalText(log).split('\n');
  // A full disk may have cut a line.
  return lines.flatMap((line) => (tryParseJson(line) as TurnEntry | undefined) ?? []);
}

function getMarkPath(log: string): string {
  return log.slice(0, -LOG_SUFFIX.length) + END_SUFFIX;
}

function readMark(log: string): EndEntry | undefined {
  const path = getMarkPath(log);
  const atMs = readChangeTime(path);
  if (atMs === 0) return undefined;
  const [name, turn] = readOptionalText(path).trim().split(' ');
  return { kind: findEvent(name) === 'turn ended' ? 'turn ended' : 'session ended', atMs, turn };
}

function prepareFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const path of listFiles(folder)) if (readChangeTime(path) < Date.now() - KEPT_MS) rmSync(path, { force: true });
}

function listFiles(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}

function readChangeTime(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
