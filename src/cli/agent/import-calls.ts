import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import type { AllowedCalls, CodingAgentSessions } from '../../store/agent/agent-sessions.ts';
import { BACKLOG_FILE, type LocalCall } from '../../integrations/hook/local-calls.ts';
import { hasOpenQuestions, settleQuestions } from '../../integrations/hook/terminal/open-questions.ts';
import { tryParseJson } from '../../values/json.ts';

const TAKEN_FILE = 'calls.taken.jsonl';
const IMPORT_EVERY_MS = 1_000;
// Other writers wait for each transaction.
const BATCH = 200;

/** Returns whether hooks have judged calls that are not in the database yet. */
export function hasLocalCalls(dataFolder: string): boolean {
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  return hasBacklog(hookFolder) || hasOpenQuestions(hookFolder);
}

function hasBacklog(hookFolder: string): boolean {
  return [BACKLOG_FILE, TAKEN_FILE].some((name) => existsSync(join(hookFolder, name)));
}

/** Moves the calls that hooks have judged by themselves into the database. After a failure, their file stays. */
export async function importLocalCalls(dataFolder: string, sessions: CodingAgentSessions): Promise<void> {
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  settleQuestions(hookFolder);
  if (!hasBacklog(hookFolder)) return;
  const file = join(hookFolder, BACKLOG_FILE);
  const taken = join(hookFolder, TAKEN_FILE);
  const { withFileLock } = await import('../../dev/lock.ts');
  // Two commands would both count the same calls.
  await withFileLock(join(dataFolder, 'dev.calls.lock'), {}, async () => {
    if (existsSync(taken)) await importFile(taken, sessions);
    if (!existsSync(file)) return;
    renameSync(file, taken);
    await importFile(taken, sessions);
  });
}

/** Imports now, and then every second, for hooks that find the server too slow. Returns a function that stops it. */
export async function followLocalCalls(
  dataFolder: string,
  sessions: CodingAgentSessions,
): Promise<() => Promise<void>> {
  let current: Promise<void> | undefined;
  const begin = (): Promise<void> =>
    (current ??= importLocalCalls(dataFolder, sessions)
      .catch(() => undefined)
      .finally(() => (current = undefined)));
  await begin();
  const timer = setInterval(() => void begin(), IMPORT_EVERY_MS).unref();
  return async () => {
    clearInterval(timer);
    await current;
  };
}

async function importFile(file: string, sessions: CodingAgentSessions): Promise<void> {
  // A hook that had the file open before it was renamed may still add its line.
  for (let read = 0; ;) {
    const added = readFileSync(file).subarray(read);
    if (added.length === 0) return rmSync(file);
    await recordLocalCalls(added.toString().split('\n').flatMap(parseLine), sessions);
    read += added.length;
  }
}

function parseLine(line: string): readonly LocalCall[] {
  const call = tryParseJson(line) as LocalCall | null | undefined;
  return typeof call?.sessionId === 'string' ? [call] : [];
}

/** A denial is recorded once even if this is repeated. The counts come after the denials for that reason. */
async function recordLocalCalls(calls: readonly LocalCall[], sessions: CodingAgentSessions): Promise<void> {
  const counts = new Map<string, AllowedCalls>();
  const ends = new Map<string, string>();
  for (const call of calls) {
    if ('endedAt' in call) {
      ends.set(call.sessionId, call.endedAt);
      continue;
    }
    const { sessionId, folder, time } = call;
    // A client can resume a session that has ended.
    if (!('hasRun' in call)) ends.delete(sessionId);
    if ('id' in call) continue;
    const { startedAt = time, allowed = 0 } = counts.get(sessionId) ?? {};
    counts.set(sessionId, { sessionId, folder, startedAt, lastCallAt: time, allowed: allowed + 1 });
  }
  for (const batch of toBatches(calls.filter((call) => 'id' in call))) await sessions.recordCalls(batch);
  for (const batch of toBatches([...counts.values()])) await sessions.addAllowedCallCounts(batch);
  for (const [sessionId, endedAt] of ends) await sessions.markEnded(sessionId, endedAt);
}

function* toBatches<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  for (let start = 0; start < items.length; start += BATCH) yield items.slice(start, start + BATCH);
}
