import { join } from 'node:path';
import { readOptionalText } from '../../files/read-file.ts';
import { replaceFile } from '../../files/replace-file.ts';

/** Lists the sessions that have read about mistakes in a rules file. It exists once a hook has met any. */
export const TOLD_FILE = 'told-faults';

const MAX_LINES = 100;

/** Returns whether a session has not read a text yet, and records that it has now. */
export function takeUntold(hookFolder: string, session: string, text: string): boolean {
  const file = join(hookFolder, TOLD_FILE);
  const lines = readOptionalText(file).split('\n');
  const line = JSON.stringify([session, text.slice(0, 500)]);
  if (lines.includes(line)) return false;
  try {
    replaceFile(file, [...lines.slice(-MAX_LINES), line].join('\n'));
    return true;
  } catch {
    // Without the record, each end of a turn would make the agent continue.
    return false;
  }
}
