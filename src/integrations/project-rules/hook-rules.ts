import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readOptionalText } from '../../files/read-file.ts';
import { replaceFile } from '../../files/replace-file.ts';
import { withConditions } from '../../judge/conditions.ts';
import type { HookRules } from '../coding-judge/hook/faults.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import { findFolderOfGoneRules, getKeptPath, hasKeptRules } from '../coding-judge/hook/kept-rules.ts';
import { QUIET_RULES_FOLDER, READ_MARKS_FOLDER, restrictsQuietTools } from '../coding-judge/hook/quiet-tools.ts';
import { keepRestrictions, keepUnversionedRestrictions } from '../../judge/restricting-lines.ts';
import type { LoadedRules, RuleSet } from '../../judge/loaded-rules.ts';
import { DEFAULT_RULES, hasExpressions } from '../../judge/default-rules.ts';
import { isWritten } from '../../judge/special-case.ts';
import { findRulesFile, isEmptyRulesFile, loadPastRules, loadRulesFile, RULES_FILE } from '../../rules/file.ts';
import { cacheByObject } from '../../judge/cache-by-object.ts';

// A missing copy reads as an empty text, so each copy begins with a line.
const HEADING = '# kept\n';

/**
 * Returns the rules for coding agents in a folder, and keeps a copy of them in the data folder. While the file is faulty
 * or unreadable, that copy applies, and without one the built-in rules. Once the file has vanished, as after
 * `git stash -u`, or has been emptied, only the restrictions of the copy apply. So do those of a file or copy without
 * `version`.
 */
export function loadHookRules(folder: string, dataFolder: string | undefined): HookRules {
  const file = findRulesFile(folder);
  if (dataFolder === undefined) return loadOrFallBack(file);
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  const present = file === undefined ? loadRulesFile(file) : loadAndKeep(file, hookFolder);
  const goneFrom = findFolderOfGoneRules(folder, file, hookFolder);
  const gone = goneFrom === undefined ? undefined : loadKept(goneFrom, hookFolder);
  if (goneFrom === undefined || gone === undefined) return present;
  // The version lets the record of a call cite a line of the vanished file.
  const source = file === undefined ? gone : present;
  return { ...source, rules: addRestrictions(gone.rules, present.rules), goneFile: join(goneFrom, RULES_FILE) };
}

/** Returns the last text of a rules file that was deleted or emptied. */
export function readGoneText(goneFile: string, dataFolder: string): string | undefined {
  return loadKept(dirname(goneFile), join(dataFolder, HOOK_FOLDER))?.text;
}

/** Ends the restrictions of a rules file that was deleted or emptied. */
export function forgetRules(goneFile: string, dataFolder: string): void {
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  rmSync(getKeptPath(dirname(goneFile), hookFolder), { force: true });
  rmSync(getMarkPath(goneFile, hookFolder), { force: true });
}

function loadAndKeep(file: string, hookFolder: string): HookRules {
  const kept = loadKept(dirname(file), hookFolder);
  const loaded = loadOrFallBack(file, kept);
  if (loaded.text === undefined || loaded.isKept) return loaded;
  if (isEmptyRulesFile(loaded) && kept !== undefined && !isEmptyRulesFile(kept)) {
    noteQuietRules(file, loaded.text, kept.rules, hookFolder);
    return { ...kept, rules: addRestrictions(kept.rules, loaded.rules), goneFile: file };
  }
  if (kept?.text !== loaded.text) save(getKeptPath(dirname(file), hookFolder), HEADING + loaded.text);
  noteQuietRules(file, loaded.text, loaded.rules, hookFolder);
  return loaded;
}

/** Returns the rules of a file, or those that apply while it's invalid. */
function loadOrFallBack(file: string | undefined, kept?: LoadedRules): HookRules {
  const loaded = loadRulesFile(file);
  const { faults } = loaded;
  if (faults === undefined) return loaded;
  const hasValidCopy = kept !== undefined && !kept.isUnversioned && !isEmptyRulesFile(kept);
  const own = hasValidCopy ? undefined : loadRulesFile(file, (_name, text) => loadRestrictions(text));
  if (own?.isUnversioned) return { ...own, faults };
  return kept === undefined ? loaded : { ...kept, faults, isKept: true };
}

/** Reduces a text without `version` to its restrictions and the built-in rules. */
function loadRestrictions(text: string): LoadedRules {
  const loaded = loadPastRules(text);
  if (!loaded.isUnversioned) return loaded;
  const lines = keepUnversionedRestrictions(loaded.rules.lines);
  return { ...loaded, rules: addRestrictions({ ...loaded.rules, lines }, DEFAULT_RULES) };
}

function loadKept(folder: string, hookFolder: string): LoadedRules | undefined {
  if (!hasKeptRules(folder, hookFolder)) return undefined;
  const kept = readOptionalText(getKeptPath(folder, hookFolder));
  const last = kept.startsWith(HEADING) ? loadRestrictions(kept.slice(HEADING.length)) : undefined;
  return last?.faults === undefined ? last : undefined;
}

/** Returns the rules that apply without a vanished file, with its `deny` and `ask` lines in front. */
function addRestrictions(gone: RuleSet, present: RuleSet): RuleSet {
  const restrictions = keepRestrictions(gone.lines.filter(isWritten));
  const hasOwnLines = present.lines.some(isWritten);
  const factSources = gone.factSources && { ...present.factSources, ...gone.factSources };
  const rules = {
    ...gone,
    ...(hasOwnLines && present),
    ...(factSources && { factSources }),
    isShadow: false,
    lines: [...restrictions, ...present.lines],
  };
  return hasExpressions(rules) ? withConditions(rules) : rules;
}

const restrictsReading = cacheByObject(restrictsQuietTools);

/** The hook's script compares a rules file with this copy, so that any edit sends reading tools to the judge again. */
function noteQuietRules(file: string, text: string, rules: RuleSet, hookFolder: string): void {
  // Windows runs the hook without that script.
  if (process.platform === 'win32') return;
  const mark = getMarkPath(file, hookFolder);
  const copy = join(hookFolder, QUIET_RULES_FOLDER, `${dirname(file)}.yaml`);
  if (restrictsReading(rules)) {
    if (!existsSync(mark)) save(mark, '');
    // The copy of an earlier empty version would match again if the file were emptied.
    if (existsSync(copy)) rmSync(copy, { force: true });
    return;
  }
  if (existsSync(mark)) rmSync(mark, { force: true });
  if (readOptionalText(copy) !== text) save(copy, text);
}

function getMarkPath(file: string, hookFolder: string): string {
  return join(hookFolder, READ_MARKS_FOLDER, `${dirname(file)}.mark`);
}

function save(file: string, text: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    replaceFile(file, text);
  } catch {
    // A full disk must not stop the agent, and the next call tries again.
  }
}
