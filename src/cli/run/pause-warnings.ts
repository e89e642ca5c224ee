import type { Config } from '../../config/config.ts';
import type { ListedAgent } from '../../contract/agent/roster.ts';
import { findClosestName } from '../../values/closest-name.ts';
import { CLIENT_IDS } from '../../contract/coding-clients.ts';
import { listKindNames } from '../../contract/dispatch/kinds.ts';
import { matchesTool } from '../../contract/tool-name.ts';
import { withReader } from '../access/reader.ts';
import { abbreviateNameList, printWarnings } from '../output.ts';
import { readNames } from '../rules/findings.ts';

const MAX_AGENTS = 1_000;

type Warnings = readonly (string | false | undefined)[];

interface PauseChoice {
  readonly tool?: string;
  readonly agent?: string;
}

/** Warns of agents that a pause does not hold because they are only watched, and of names that are probably misspelled. */
export function warnAboutPause(choice: PauseChoice, config: Config): Promise<void> {
  return warnAboutAgents(config, (agents) => listPauseWarnings(choice, agents, config));
}

/** Warns if the name of an agent that was just revoked is probably misspelled. */
export function warnAboutRevocation(name: string, config: Config): Promise<void> {
  return warnAboutAgents(config, (agents) => {
    // The revocation itself has added the name to the list.
    const known = agents.filter(({ agent, activity }) => agent !== name || activity.sorts.length > 0);
    return [describeAgentTypo(name, known, 'agents revoke')];
  });
}

async function warnAboutAgents(
  config: Config,
  list: (agents: readonly ListedAgent[]) => Warnings | Promise<Warnings>,
): Promise<void> {
  // The order holds even if the agents and tools cannot be read.
  const warnings = await withReader((reader) => reader.agents({ limit: MAX_AGENTS }), { prefersStore: true, config })
    .then(list)
    .catch((): Warnings => []);
  printWarnings(warnings.filter((text) => typeof text === 'string'));
}

async function listPauseWarnings(
  { tool, agent }: PauseChoice,
  agents: readonly ListedAgent[],
  config: Config,
): Promise<Warnings> {
  const watched = agents.filter((each) => each.activity.watched !== undefined && (agent ?? each.agent) === each.agent);
  return [
    watched.length > 0 &&
      `calls from ${abbreviateNameList(watched.map((each) => each.agent))} still run, because they are only watched. Stop the application, or remove its "watch" option.`,
    tool !== undefined && (await describeToolTypo(tool.replace(/^tool:/, ''), config)),
    agent !== undefined && describeAgentTypo(agent, agents, 'pause --agent'),
  ];
}

async function describeToolTypo(name: string, config: Config): Promise<string | undefined> {
  const seen = (await readNames(config))?.tools.map(({ tool }) => tool) ?? [];
  if (listKindNames().includes(name) || seen.some((tool) => matchesTool(name, tool))) return undefined;
  const meant = findClosestName(name, [...seen, ...seen.map((tool) => tool.replace(/^.*(?:\/|__)/, ''))]);
  return meant && `no recent call has used the tool ${name}. If you meant ${meant}, run: mandate pause --tool ${meant}`;
}

function describeAgentTypo(name: string, listed: readonly ListedAgent[], command: string): string | undefined {
  const known = [...listed.map(({ agent }) => agent), ...CLIENT_IDS];
  const meant = known.includes(name) ? undefined : findClosestName(name, known);
  return meant && `no agent is named ${name}. If you meant ${meant}, run: mandate ${command} ${meant}`;
}
