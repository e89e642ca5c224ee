import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { JsonObject } from '../../../contract/json.ts';
import { truncate } from '../../../values/truncate.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { replaceFile } from '../../../files/replace-file.ts';
import type { HookCall } from '../../coding-judge/hook/message.ts';
import { BACKLOG_FILE, saveLocalCall } from '../local-calls.ts';
import { changeTeamFolder, TEAM_FOLDER } from './folder.ts';
import type { CallCause } from '../../tasks/calls/describe-call.ts';

// They travel with the message about a call, which must stay quick.
const BATCH = 25;
const MAX_TEXT = 2_000;

/** The oldest lines of the backlog, and the denials among them. */
export interface BacklogBatch {
  readonly lines: readonly string[];
  readonly denials: JsonObject[];
}

/** Keeps a denial until the team's server is reachable. */
export function saveLateDenial(hookFolder: string, call: HookCall, cause: CallCause, id: string): void {
  changeTeamFolder(hookFolder, (folder) => saveLocalCall(folder, call, cause, id));
}

export function countLateDenials(hookFolder: string): number {
  return readBacklog(hookFolder).flatMap(parseDenial).length;
}

export function readBatch(hookFolder: string): BacklogBatch {
  const lines = readBacklog(hookFolder).slice(0, BATCH);
  return { lines, denials: lines.flatMap(parseDenial) };
}

/** Removes lines that the server has recorded. If that fails, they are sent again, and the server ignores them. */
export function removeBatch(hookFolder: string, { lines }: BacklogBatch): void {
  changeTeamFolder(hookFolder, (folder) => {
    const file = join(folder, BACKLOG_FILE);
    const left = readBacklog(hookFolder).filter((line) => !lines.includes(line));
    try {
      if (left.length === 0) rmSync(file, { force: true });
      else replaceFile(file, left.join('\n'));
    } catch {
      // A full disk must not stop the agent.
    }
  });
}

/** Passes the denials that never reached the team on to the laptop's own ledger. */
export function keepBacklogHere(hookFolder: string): void {
  const lines = readBacklog(hookFolder);
  if (lines.length > 0) appendFileSync(join(hookFolder, BACKLOG_FILE), `\n${lines.join('\n')}`, { mode: 0o600 });
}

function readBacklog(hookFolder: string): string[] {
  const text = readOptionalText(join(hookFolder, TEAM_FOLDER, BACKLOG_FILE));
  return text.split('\n').filter((line) => line !== '');
}

function parseDenial(line: string): JsonObject[] {
  try {
    const entry = JSON.parse(line, (_name, value: unknown) => (typeof value === 'string' ? clean(value) : value));
    return typeof (entry as JsonObject)['id'] === 'string' ? [entry as JsonObject] : [];
  } catch {
    // A power failure can cut a line short.
    return [];
  }
}

/** The server refuses a whole message for one text that it cannot store. */
function clean(text: string): string {
  return truncate(text, MAX_TEXT).replaceAll(/[\0\p{Surrogate}]/gu, '?');
}
