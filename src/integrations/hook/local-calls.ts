import { closeSync, fstatSync, openSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { toRecordedCall, toSessionId, type CallCause } from '../tasks/calls/describe-call.ts';
import type { HookCall, HookEvent } from '../coding-judge/hook/message.ts';
import type { RecordedCall } from '../../store/agent/agent-sessions.ts';
import { importInBackground } from './start-in-background.ts';

/** One line for each call that a hook has judged by itself, until it is in the database. */
export const BACKLOG_FILE = 'calls.jsonl';

const IMPORT_FROM_BYTES = 500_000;
// Only reached if nothing imports the file, as after `mandate init --no-start`.
const MAX_BYTES_FOR_ALLOWED = 5_000_000;
const MAX_BYTES = 10_000_000;

export type LocalCall =
  | RecordedCall
  | Pick<RecordedCall, 'sessionId' | 'folder' | 'time'>
  | { readonly sessionId: string; readonly endedAt: string };

/** Saves a call for the database: with its denial, or as allowed. */
export function saveLocalCall(
  hookFolder: string,
  call: HookCall,
  denial?: CallCause,
  id = `local-${Date.now()}-${process.pid}`,
): void {
  if (denial !== undefined) {
    append(hookFolder, { ...toRecordedCall(call, denial), result: 'denied', id });
  } else if (call.session !== '')
    append(hookFolder, { sessionId: toSessionId(call), folder: call.folder, time: new Date().toISOString() });
}

/** Saves a question in the terminal, or its answer. */
export function saveLocalRecord(hookFolder: string, record: RecordedCall): void {
  append(hookFolder, record);
}

export function saveSessionEnd(hookFolder: string, event: HookEvent): void {
  append(hookFolder, { sessionId: toSessionId(event), endedAt: new Date().toISOString() });
}

/** Returns whether denials and questions no longer find room. */
export function isBacklogFull(hookFolder: string): boolean {
  return (statSync(join(hookFolder, BACKLOG_FILE), { throwIfNoEntry: false })?.size ?? 0) > MAX_BYTES;
}

function getMaxBytes(entry: LocalCall): number {
  // Each answer belongs to a question that has found room.
  if ('hasRun' in entry) return Infinity;
  return 'id' in entry ? MAX_BYTES : MAX_BYTES_FOR_ALLOWED;
}

function append(hookFolder: string, entry: LocalCall): void {
  const file = join(hookFolder, BACKLOG_FILE);
  const isRecord = 'id' in entry;
  try {
    const descriptor = openSync(file, 'a', 0o600);
    const { size, ino } = fstatSync(descriptor);
    // The line break comes first, in case the last line is incomplete.
    if (size <= getMaxBytes(entry)) writeSync(descriptor, `\n${JSON.stringify(entry)}`);
    const isTaken = isRecord && statSync(file, { throwIfNoEntry: false })?.ino !== ino;
    closeSync(descriptor);
    // An import may have read the file before this line. It records a repeated entry once.
    if (isTaken) append(hookFolder, entry);
    else if (size > IMPORT_FROM_BYTES) importInBackground(hookFolder);
  } catch {
    // A full disk must not stop the agent.
  }
}
