import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import type { SeenNames } from '../../contract/rules.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import { isEmptyRulesFile } from '../../rules/file.ts';
import { formatRuleFinding, lintRulesFile } from '../../rules/lint/lint-file.ts';
import { findProjectFolder, RULES_FILE, RULES_FILES } from '../../judge/project.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { readSeenNames } from '../../rules/view.ts';
import { findApiCaller } from '../access/api.ts';
import { findLoginName } from '../access/current-user.ts';
import { hasAccessToWorkersStore, withOptionalVisibleStore } from '../access/store.ts';
import { findTeamServer } from '../../integrations/hook/team/server.ts';
import { findActionRules, findKindsToCheck, readKindFields } from './action-kinds.ts';
import { readRulesIfPossible, type RulesInForce } from './agent-rules.ts';

/**
 * Returns a warning for each line of a file that is dead, overlaps, or probably has a typing error. Set `isForActions`
 * for a file that is about to govern the actions of runs.
 */
export type ListFindings = (file: string, loaded: LoadedRules, isForActions?: boolean) => string[];

const NO_NAMES: SeenNames = { tools: [], people: [], groups: [] };

/** Reads the names that Mandate has seen. They have `accounts` only if no other people can be meant. */
export async function readKnownNames(config: Config): Promise<SeenNames> {
  const { env } = process;
  // Before the first start, no database exists, and no person either.
  const none = config.isLocal && !env['MANDATE_URL'] ? { ...NO_NAMES, accounts: [] } : NO_NAMES;
  const { accounts, ...names } = (await readNames(config).catch(() => NO_NAMES)) ?? none;
  if (accounts === undefined) return names;
  if (config.url !== undefined) return { ...names, accounts };
  // The people of a team are in its server's database.
  if (findTeamServer(join(config.dataFolder, HOOK_FOLDER)) !== undefined) return names;
  if (!config.isLocal) return hasAccessToWorkersStore(config) ? { ...names, accounts } : names;
  // Mandate adds the user of this machine when it starts.
  const id = findLoginName();
  const isKnown = id === undefined || accounts.some((each) => each.id === id);
  return { ...names, accounts: isKnown ? accounts : [...accounts, { id, groups: [], state: 'active' }] };
}

/** If the names cannot be read, rules are checked without them. */
export async function prepareFindings(config: Config, given?: RulesInForce): Promise<ListFindings> {
  const inForce = given ?? (await readRulesIfPossible(config));
  const { tools, facts = {}, ...names } = await readKnownNames(config);
  const known = {
    ...names,
    facts: new Map(Object.entries(facts)),
    tools: new Map(tools.map((each) => [each.tool, new Set(each.arguments)])),
  };
  const { ruled, unlisted, implied = [], reads = [], activities = {} } = findKindsToCheck(config, inForce);
  const fields = await readKindFields(config, inForce);
  const actions = findActionRules(inForce);
  return (file, loaded, isForActions = actions !== undefined && areSameRules(loaded, actions)) => {
    // In another file, a kind's name stands for a tool, which may have other arguments.
    const kinds = { ruled, unlisted, implied, reads, activities, ...(isForActions && { fields }) };
    return lintRulesFile(loaded, { ...known, kinds }).map((finding) => formatRuleFinding(file, finding));
  };
}

/** All empty files are stored as one version. */
function areSameRules(one: LoadedRules, other: LoadedRules): boolean {
  return one.version === other.version || (isEmptyRulesFile(one) && isEmptyRulesFile(other));
}

/** Returns a warning if this project has a rules file under each name. */
export function findMisnamedFile(): string | undefined {
  const project = findProjectFolder(process.cwd());
  const [, unused] = RULES_FILES.map((name) => join(project, name)).filter((file) => existsSync(file));
  return unused && `${unused} does not apply; move its rules to ${RULES_FILE}, and delete it`;
}

export async function readNames(config: Config): Promise<SeenNames | undefined> {
  const callApi = await findApiCaller(config);
  if (callApi === undefined) return withOptionalVisibleStore(config, readSeenNames);
  return callApi('seenNames', {});
}
