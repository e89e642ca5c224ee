import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../files/replace-file.ts';
import { findRulesFile } from '../../judge/project.ts';
import { DEFAULT_RULES, hasExpressions } from '../../judge/rule-set.ts';
import type { RuleSet } from '../../judge/rule-set.ts';

/** Name of the file with the cached rules, in the folder of the hooks. */
export const RULES_CACHE = 'rules.json';

interface CachedRules {
  /** The rules file, with its size, the time of its last change, and the built-in rules that it may extend. */
  readonly source: string;
  readonly rules: RuleSet;
}

/**
 * Returns the rules of a project. Caches the latest ones as JSON, because parsing YAML takes a fifth of a hook's time.
 */
export async function loadRulesThroughCache(project: string, hookFolder: string): Promise<RuleSet> {
  const file = findRulesFile(project);
  const cache = join(hookFolder, RULES_CACHE);
  if (file === undefined) return DEFAULT_RULES;
  const { size, mtimeMs, ino } = statSync(file);
  const source = [file, size, mtimeMs, ino, ...DEFAULT_RULES.lines.map(({ text }) => text)].join(' ');
  const cached = readCache(cache);
  if (cached?.source === source) {
    return hasExpressions(cached.rules)
      ? (await import('../../judge/conditions.ts')).withConditions(cached.rules)
      : cached.rules;
  }
  const { loadCodingAgentRules } = await import('../../config/agent-rules.ts');
  const { rules } = loadCodingAgentRules(project);
  try {
    replaceFile(cache, JSON.stringify({ source, rules } satisfies CachedRules));
  } catch {
    // A full disk must not stop the agent.
  }
  return rules;
}

function readCache(file: string): CachedRules | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as CachedRules;
  } catch {
    // The file is missing, or empty after a power failure.
    return undefined;
  }
}
