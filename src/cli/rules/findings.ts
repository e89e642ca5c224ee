import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import type { SeenNames } from '../../contract/rules.ts';
import { lintRules } from '../../judge/lint.ts';
import { findProjectFolder, RULES_FILE } from '../../judge/project.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { readSeenNames } from '../../rules/view.ts';
import { getApiAccessRequiringToken } from '../access/api.ts';
import { withOptionalStore } from '../access/store.ts';

/** Returns a warning for each line of a file that is dead, overlaps, or probably has a typing error. */
export type ListFindings = (file: string, loaded: LoadedRules) => string[];

const NO_NAMES: SeenNames = { tools: [], people: [], groups: [] };

/** Reads the names that Mandate has seen. If it cannot, rules are checked without them. */
export async function prepareFindings(config: Config): Promise<ListFindings> {
  const { tools, facts = {}, ...names } = (await readNames(config).catch(() => undefined)) ?? NO_NAMES;
  const known = {
    ...names,
    facts: new Map(Object.entries(facts)),
    tools: new Map(tools.map((each) => [each.tool, new Set(each.arguments)])),
  };
  return (file, { rules, faults }) =>
    (faults === undefined ? lintRules(rules, known) : []).map(
      ({ line, message }) => `${file}${line === undefined ? '' : `:${line}`}: ${message}`,
    );
}

/** Returns a warning if this project has a file that was meant as its rules file, but has another name. */
export function findMisnamedFile(): string | undefined {
  const file = join(findProjectFolder(process.cwd()), RULES_FILE);
  const misnamed = file.replace(/yaml$/, 'yml');
  return existsSync(misnamed) && !existsSync(file)
    ? `${misnamed} does not apply; rename it to ${RULES_FILE}`
    : undefined;
}

export async function readNames(config: Config): Promise<SeenNames | undefined> {
  const api = getApiAccessRequiringToken(config);
  if (api === undefined) return withOptionalStore(config, readSeenNames);
  return (await import('../../client/api-client.ts')).createApiCaller(api)('seenNames', {});
}
