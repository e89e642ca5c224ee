import { createHash } from 'node:crypto';
import { mkdirSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readOptionalText } from '../files/read-file.ts';
import { replaceFile } from '../files/replace-file.ts';
import type { HookRules } from '../judge/hook/faults.ts';
import { HOOK_FOLDER } from '../judge/hook/folder.ts';
import { findRulesFile, loadRulesFile, loadRulesText } from './file.ts';

// A missing copy reads as an empty text, so each copy begins with a line.
const HEADING = '# kept\n';

/**
 * Returns the rules for coding agents in a folder, and keeps a copy of them in the data folder. While the file is faulty
 * or unreadable, that copy applies, and without one the built-in rules.
 */
export function loadHookRules(folder: string, dataFolder: string | undefined): HookRules {
  const file = findRulesFile(folder);
  const loaded = loadRulesFile(file);
  if (file === undefined || dataFolder === undefined) return loaded;
  const name = createHash('sha256')
    .update(realpathSync(dirname(file)))
    .digest('hex');
  const copy = join(dataFolder, HOOK_FOLDER, 'kept-rules', `${name}.yaml`);
  const kept = readOptionalText(copy);
  if (loaded.text !== undefined) {
    if (kept !== HEADING + loaded.text) save(copy, HEADING + loaded.text);
    return loaded;
  }
  if (!kept.startsWith(HEADING)) return loaded;
  const last = loadRulesText(copy, kept.slice(HEADING.length));
  return last.faults === undefined ? { ...last, faults: loaded.faults, isKept: true } : loaded;
}

function save(file: string, text: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    replaceFile(file, text);
  } catch {
    // A full disk must not stop the agent, and the next call tries again.
  }
}
