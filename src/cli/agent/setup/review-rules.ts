import { relative } from 'node:path';
import { findRulesFile } from '../../../rules/file.ts';
import type { Config } from '../../../config/config.ts';
import { loadHookRules } from '../../../integrations/project-rules/hook-rules.ts';
import { nameFallback, type HookRules } from '../../../integrations/coding-judge/hook/faults.ts';
import { prepareFindings } from '../../rules/findings.ts';

interface RulesReview extends Pick<HookRules, 'rules'> {
  readonly warnings: readonly string[];
}

/** Returns the rules that hooks apply, and the file's problems. */
export async function reviewRules(project: string, config: Config): Promise<RulesReview> {
  const file = findRulesFile(project);
  const loaded = loadHookRules(project, config.dataFolder);
  const { rules, faults } = loaded;
  if (file === undefined) return { rules, warnings: [] };
  const name = relative(process.cwd(), file);
  if (faults !== undefined) {
    const heading = `${name} is invalid, so ${nameFallback(loaded)} in hooks, and any governed tools that use it are denied:`;
    return { rules, warnings: [heading, ...faults.split('\n')] };
  }
  const listFindings = await prepareFindings(config);
  return { rules, warnings: listFindings(name, loaded) };
}
