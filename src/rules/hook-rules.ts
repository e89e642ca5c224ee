import { createHash } from 'node:crypto';
import { mkdirSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readOptionalText } from '../files/read-file.ts';
import { replaceFile } from '../files/replace-file.ts';
import type { HookRules } from '../judge/hook/faults.ts';
import { HOOK_FOLDER } from '../judge/hook/folder.ts';
import { QUIET_RULES_FOLDER, restrictsQuietTools } from '../judge/hook/quiet-tools.ts';
import type { RuleSet } from '../judge/rule-set.ts';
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
    noteQuietRules(file, loaded.text, loaded.rules, dataFolder);
    return loaded;
  }
  if (!kept.startsWith(HEADING)) return loaded;
  const last = loadRulesText(copy, kept.slice(HEADING.length));
  return last.faults === undefined ? { ...last, faults: loaded.faults, isKept: true } : loaded;
}

const RESTRICTS_QUIET_TOOLS = new WeakMap<RuleSet, boolean>();

/** The hook's script compares a rules file with this copy, so that any edit sends reading tools to the judge again. */
function noteQuietRules(file: string, text: string, rules: RuleSet, dataFolder: string): void {
  const restricts = RESTRICTS_QUIET_TOOLS.get(rules) ?? restrictsQuietTools(rules);
  RESTRICTS_QUIET_TOOLS.set(rules, restricts);
  // Windows runs the hook without that script.
  if (restricts || process.platform === 'win32') return;
  const copy = join(dataFolder, HOOK_FOLDER, QUIET_RULES_FOLDER, `${dirname(file)}.yaml`);
  if (readOptionalText(copy) !== text) save(copy, text);
}

function save(file: string, text: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    replaceFile(file, text);
  } catch {
    // A full disk must not stop the agent, and the next call tries again.
  }
}
