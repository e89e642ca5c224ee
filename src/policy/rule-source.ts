import { ACTIONS_OWNER, ALL_AGENTS, type PastToolCall, type RuleSource } from '../contract/rules.ts';

type Key = Pick<RuleSource, 'owner' | 'kind'>;
type ShownSource = Omit<RuleSource, 'since' | 'revision'> & { readonly isGone: boolean };

/** A server's MANDATE_RULES. */
export const SETTING_SOURCE = { owner: ALL_AGENTS, kind: 'setting' } as const;
/** A server's file for agents that have none. */
export const FALLBACK_SOURCE = { owner: ALL_AGENTS, kind: 'file' } as const;
/** The workers' file for actions. */
export const ACTIONS_SOURCE = { owner: ACTIONS_OWNER, kind: 'file' } as const;

export function findSource<Source extends Key>(sources: readonly Source[], { owner, kind }: Key): Source | undefined {
  return sources.find((each) => each.owner === owner && each.kind === kind);
}

/** Returns the source that judges an agent's calls, or undefined if it has no rules. */
export function chooseSource<Source extends Key>(sources: readonly Source[], agent: string): Source | undefined {
  if (agent === ACTIONS_OWNER) return findAppliedSource(sources, ALL_AGENTS) ?? findSource(sources, ACTIONS_SOURCE);
  return (
    findAppliedSource(sources, agent) ??
    findSource(sources, SETTING_SOURCE) ??
    findSource(sources, { owner: agent, kind: 'file' }) ??
    findSource(sources, FALLBACK_SOURCE)
  );
}

/** Returns whose rules and budgets apply to a recorded call. */
export function getRulesOwner({ agent, isAction }: PastToolCall): string {
  return isAction === true ? ACTIONS_OWNER : agent;
}

/** Returns the name of an agent, or what people call the owner of all actions. */
export function nameOwner(owner: string): string {
  return owner === ACTIONS_OWNER ? 'actions in runs' : owner;
}

export function findAppliedSource<Source extends Key>(sources: readonly Source[], agent: string): Source | undefined {
  return (
    findSource(sources, { owner: agent, kind: 'applied' }) ??
    findSource(sources, { owner: ALL_AGENTS, kind: 'applied' })
  );
}

/** Returns the start of a version, as people see it. */
export function shortenVersion(version: string): string {
  return version.slice(0, 8);
}

/** Returns where rules come from, such as `applied for all agents by ana, version 3f2a9c1e`. */
export function describeSource(source: ShownSource | undefined): string {
  if (source === undefined || source.file === null) {
    const until = source?.folder ? ` until ${source.folder} has a rules file` : '';
    return `no rules file, so every call needs approval${until}`;
  }
  const { owner, kind, file, version, faults, by, isGone } = source;
  const untilOwn = source.folder === null ? '' : ` until ${source.folder} has a rules file`;
  const origin = {
    applied: `${file}, applied ${owner === ALL_AGENTS ? 'for all agents ' : ''}by ${by}`,
    setting: `${file}, from MANDATE_RULES`,
    file: owner === ALL_AGENTS || source.folder !== null ? `${file}, taken from the server${untilOwn}` : file,
    project: file,
  }[kind];
  if (faults !== null && owner === ACTIONS_OWNER)
    return `${origin}; the file is missing or invalid, so new actions are refused`;
  if (faults !== null) return `${origin}; the file is invalid, so every call is denied`;
  if (version === null) return `${origin}; this machine does not have the file, and no version is stored`;
  const stored = `version ${shortenVersion(version)}`;
  return isGone ? `${origin}; the file is not here, so the stored ${stored} applies` : `${origin}, ${stored}`;
}
