import { keepLastBytes } from '../contract/text.ts';
import type { Store } from '../store/open.ts';
import { LOG_BYTES } from './command/turn-outcome.ts';
import type { RetryIfUnavailable } from './turn-recorder.ts';

const SAVE_EVERY_MS = 5_000;

/**
 * Runs a turn, and stores the end of the agent's log during and after it, appended to that of earlier turns. Other
 * machines can then read the log, and it survives a crash.
 */
export async function withStoredLog<T>(
  id: string,
  { agentLogs }: Pick<Store, 'agentLogs'>,
  retrying: RetryIfUnavailable,
  run: (onLog: (readLogTail: () => string) => void) => Promise<T>,
): Promise<T> {
  const earlier = (await retrying(() => agentLogs.get(id))) ?? '';
  const before = earlier === '' || earlier.endsWith('\n') ? earlier : `${earlier}\n`;
  let readLogTail = (): string => '';
  let saved = '';
  const saveLog = async (): Promise<void> => {
    const log = readLogTail();
    if (log === saved) return;
    await agentLogs.save(id, keepLastBytes(before + log, LOG_BYTES));
    saved = log;
  };
  // Saves run in sequence, so that an older state never replaces a newer one. Failed saves are repeated next time.
  let saving = Promise.resolve();
  const timer = setInterval(() => {
    saving = saving.then(saveLog).catch(() => undefined);
  }, SAVE_EVERY_MS);
  try {
    return await run((given) => (readLogTail = given));
  } finally {
    clearInterval(timer);
    await saving;
    // The turn counts even if its log cannot be stored.
    await retrying(saveLog).catch(() => undefined);
  }
}
