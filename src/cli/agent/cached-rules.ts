import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '../../files/replace-file.ts';
import type { HookRules } from '../../judge/hook/faults.ts';
import { findFolderOfGoneRules } from '../../judge/hook/kept-rules.ts';
import { findRulesFile } from '../../judge/project.ts';
import { DEFAULT_RULES, hasExpressions, type RuleSet } from '../../judge/rule-set.ts';

/** Name of the file with the cached rules, in the folder of the hooks. */
export const RULES_CACHE = 'rules.json';

interface CachedRules {
  /** The rules file, with its size and the time of its last change, and the build that has parsed it. */
  readonly source: string;
  readonly rules: RuleSet;
}

/**
 * Returns the rules of a project. Caches the latest ones as JSON, because parsing YAML takes a fifth of a hook's time.
 */
export async function loadRulesThroughCache(project: string, hookFolder: string): Promise<HookRules> {
  const file = findRulesFile(project);
  const cache = join(hookFolder, RULES_CACHE);
  const load = async (): Promise<HookRules> =>
    (await import('../../rules/hook-rules.ts')).loadHookRules(project, dirname(hookFolder));
  if (findFolderOfGoneRules(project, file, hookFolder) !== undefined) return load();
  if (file === undefined) return { rules: DEFAULT_RULES };
  // A link whose target is gone has no entry in the cache, like each faulty file.
  const { size, ctimeMs, ino } = existsSync(file) ? statSync(file) : {};
  const build = findBuild(hookFolder);
  const source = [file, size, ctimeMs, ino, build].join(' ');
  const cached = build === undefined ? undefined : readCache(cache);
  if (cached?.source === source) {
    const { rules } = cached;
    return { rules: hasExpressions(rules) ? (await import('../../judge/conditions.ts')).withConditions(rules) : rules };
  }
  const loaded = await load();
  const { rules, faults } = loaded;
  if (faults !== undefined || build === undefined) return loaded;
  try {
    replaceFile(cache, JSON.stringify({ source, rules } satisfies CachedRules));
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

function readCache(file: string): CachedRules | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as CachedRules;
  } catch {
    // The file is missing, or empty after a power failure.
    return undefined;
  }
}
