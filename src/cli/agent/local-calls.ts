import { appendFileSync, existsSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { toRecordedCall, toSessionId } from '../../activities/agent/calls/describe-call.ts';
import type { HookCall } from '../../judge/hook/message.ts';
import type { Judgement } from '../../judge/rule-set.ts';
import type { AllowedCalls, CodingAgentSessions, RecordedCall } from '../../store/agent/agent-sessions.ts';

/** One line for each call that a hook has judged by itself. */
const FILE = 'calls.jsonl';
const TAKEN_FILE = 'calls.taken.jsonl';
// Some people never start Mandate.
const MAX_BYTES_FOR_ALLOWED = 5_000_000;
const IMPORT_EVERY_MS = 1_000;

type LocalCall = RecordedCall | Pick<RecordedCall, 'sessionId' | 'folder' | 'time'>;

/** Saves a call for the next server: with its denial, or as allowed. */
export function saveLocalCall(hookFolder: string, call: HookCall, denial?: Judgement): void {
  const file = join(hookFolder, FILE);
  try {
    const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    if (denial === undefined && (call.session === '' || size > MAX_BYTES_FOR_ALLOWED)) return;
    const entry: LocalCall =
      denial === undefined
        ? { sessionId: toSessionId(call), folder: call.folder, time: new Date().toISOString() }
        : { ...toRecordedCall(call, denial), result: 'denied', id: `local-${Date.now()}-${process.pid}` };
    // The line break comes first, in case the last line is incomplete.
    appendFileSync(file, `\n${JSON.stringify(entry)}`, { mode: 0o600 });
  } catch {
    // A full disk must not stop the agent.
  }
}

/** Records the calls that hooks judge by themselves. Returns a function that stops it. */
export function importLocalCalls(hookFolder: string, sessions: CodingAgentSessions): () => Promise<void> {
  const [file, taken] = [join(hookFolder, FILE), join(hookFolder, TAKEN_FILE)];
  let current: Promise<void> | undefined;
  const importNext = async (): Promise<void> => {
    if (existsSync(taken)) {
      await recordCalls(readFileSync(taken, 'utf8').split('\n').flatMap(parseLine), sessions);
      rmSync(taken);
    }
    // It is read the next time, when hooks that have it open have ended.
    if (existsSync(file)) renameSync(file, taken);
  };
  const begin = (): void => {
    // After a failure, the file stays for the next time.
    current ??= importNext()
      .catch(() => undefined)
      .finally(() => (current = undefined));
  };
  const timer = setInterval(begin, IMPORT_EVERY_MS).unref();
  begin();
  return async () => {
    clearInterval(timer);
    await current;
  };
}

function parseLine(line: string): readonly LocalCall[] {
  try {
    return [JSON.parse(line) as LocalCall];
  } catch {
    return [];
  }
}

/** A denial is recorded once even if this is repeated. The counts come last for that reason. */
async function recordCalls(calls: readonly LocalCall[], sessions: CodingAgentSessions): Promise<void> {
  const counts = new Map<string, AllowedCalls>();
  for (const call of calls) {
    const { sessionId, folder, time } = call;
    const { startedAt = time, allowed = 0 } = counts.get(sessionId) ?? {};
    if ('id' in call) await sessions.recordCall(call);
    else counts.set(sessionId, { sessionId, folder, startedAt, lastCallAt: time, allowed: allowed + 1 });
  }
  for (const count of counts.values()) await sessions.addAllowedCallCounts([count]);
}
