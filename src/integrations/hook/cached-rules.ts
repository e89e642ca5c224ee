import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '../../files/replace-file.ts';
import type { HookRules } from '../coding-judge/hook/faults.ts';
import { findFolderOfGoneRules } from '../coding-judge/hook/kept-rules.ts';
import { findRulesFile } from '../../judge/project.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { DEFAULT_RULES, hasExpressions } from '../../judge/default-rules.ts';

/** Name of the file with the cached rules, in the folder of the hooks. */
export const RULES_CACHE = 'rules.json';

// The other projects have a file of their own, which most calls need not read.
const OTHER_RULES_CACHE = 'other-rules.json';
const MAX_OTHER_RULES = 20;

interface CachedRules {
  /** The rules file, with its size and the time of its last change, and the build that has parsed it. */
  readonly source: string;
  readonly rules: RuleSet;
  readonly version: string | undefined;
}

/**
 * Returns the rules of a project. Caches the latest ones as JSON, because parsing YAML takes a fifth of a hook's time.
 */
export function loadRulesThroughCache(project: string, hookFolder: string): Promise<HookRules> {
  return loadCached(project, hookFolder, join(hookFolder, RULES_CACHE), 1);
}

/** Returns the rules of a project in which a call acts, although its session is elsewhere. */
export function loadOtherRules(project: string, hookFolder: string): Promise<HookRules> {
  return loadCached(project, hookFolder, join(hookFolder, OTHER_RULES_CACHE), MAX_OTHER_RULES);
}

async function loadCached(project: string, hookFolder: string, cache: string, capacity: number): Promise<HookRules> {
  const file = findRulesFile(project);
  const load = async (): Promise<HookRules> =>
    (await import('../project-rules/hook-rules.ts')).loadHookRules(project, dirname(hookFolder));
  if (findFolderOfGoneRules(project, file, hookFolder) !== undefined) return load();
  if (file === undefined) return { rules: DEFAULT_RULES };
  // A link whose target is gone has no entry in the cache, like each faulty file.
  const { size, ctimeMs, ino } = existsSync(file) ? statSync(file) : {};
  const build = findBuild(hookFolder);
  const source = [file, size, ctimeMs, ino, build].join(' ');
  const entries = build === undefined ? [] : readCache(cache);
  const cached = entries.find((each) => each.source === source);
  if (cached !== undefined) {
    const { rules, version } = cached;
    const usable = hasExpressions(rules) ? (await import('../../judge/conditions.ts')).withConditions(rules) : rules;
    return { rules: usable, ...(version !== undefined && { version }) };
  }
  const loaded = await load();
  const { rules, version, faults, goneFile } = loaded;
  // `init --forget-rules` changes the rules of an emptied file without touching it.
  if (faults !== undefined || goneFile !== undefined || build === undefined) return loaded;
  try {
    replaceFile(cache, JSON.stringify([{ source, rules, version }, ...entries].slice(0, capacity)));
  } catch {
    // A full disk must not stop the agent.
  }
  return loaded;
}

/** Returns when the hook's program was installed, or undefined if that may not be the program of this process. */
function findBuild(hookFolder: string): number | undefined {
  const installed = statSync(join(hookFolder, 'hook-program.cjs'), { throwIfNoEntry: false })?.ctimeMs;
  return installed !== undefined && installed < Date.now() - process.uptime() * 1_000 ? installed : undefined;
}

function readCache(file: string): readonly CachedRules[] {
  try {
    const entries: unknown = JSON.parse(readFileSync(file, 'utf8'));
    return Array.isArray(entries) ? (entries as CachedRules[]) : [];
  } catch {
    // The file is missing, or empty after a power failure.
    return [];
  }
}
