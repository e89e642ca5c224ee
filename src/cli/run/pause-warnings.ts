import { readConfig } from '../../config/config.ts';
import { findClosestName } from '../../contract/closest-name.ts';
import { CLIENT_IDS } from '../../contract/coding-clients.ts';
import { listKindNames } from '../../contract/dispatch/kinds.ts';
import { matchesTool } from '../../contract/tool-name.ts';
import { withReader } from '../access/reader.ts';
import { abbreviateNameList } from '../output.ts';
import { readNames } from '../rules/findings.ts';

const MAX_AGENTS = 1_000;

/** Returns what a pause does not hold: agents that are only watched, and names that are probably misspelled. */
export async function listPauseWarnings({
  tool,
  agent,
}: {
  readonly tool?: string;
  readonly agent?: string;
}): Promise<string[]> {
  const agents = await withReader((reader) => reader.agents({ limit: MAX_AGENTS }), { prefersStore: true });
  const watched = agents.filter((each) => each.activity?.watched !== undefined && (agent ?? each.agent) === each.agent);
  const warnings = [
    watched.length > 0 &&
      `the calls of ${abbreviateNameList(watched.map((each) => each.agent))} still run, because they are only watched. Stop the program, or remove "watch" from it.`,
    tool !== undefined && (await describeToolTypo(tool.replace(/^tool:/, ''))),
    agent !== undefined && describeAgentTypo(agent, agents, 'pause --agent'),
  ];
  return warnings.filter((text) => typeof text === 'string');
}

/** Returns a warning if the name of an agent that was just revoked is probably misspelled. */
export async function findRevocationWarning(name: string): Promise<string | undefined> {
  const agents = await withReader((reader) => reader.agents({ limit: MAX_AGENTS }), { prefersStore: true });
  // The revocation itself has added the name to the list.
  const known = agents.filter(({ agent, activity }) => agent !== name || (activity?.sorts.length ?? 0) > 0);
  return describeAgentTypo(name, known, 'agents revoke');
}

async function describeToolTypo(name: string): Promise<string | undefined> {
  const seen = (await readNames(readConfig(process.env)))?.tools.map(({ tool }) => tool) ?? [];
  if (listKindNames().includes(name) || seen.some((tool) => matchesTool(name, tool))) return undefined;
  const meant = findClosestName(name, [...seen, ...seen.map((tool) => tool.replace(/^.*(?:\/|__)/, ''))]);
  return meant && `no recent call has used the tool ${name}. If you meant ${meant}, run: mandate pause --tool ${meant}`;
}

function describeAgentTypo(
  name: string,
  listed: readonly { readonly agent: string }[],
  command: string,
): string | undefined {
  const known = [...listed.map(({ agent }) => agent), ...CLIENT_IDS];
  const meant = known.includes(name) ? undefined : findClosestName(name, known);
  return meant && `no agent is named ${name}. If you meant ${meant}, run: mandate ${command} ${meant}`;
}
