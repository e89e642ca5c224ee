import { readConfig } from '../../config/config.ts';
import { findClosestName } from '../../contract/closest-name.ts';
import { CLIENT_IDS } from '../../contract/coding-clients.ts';
import { listKindNames } from '../../contract/dispatch/kinds.ts';
import { matchesTool } from '../../contract/tool-name.ts';
import { withReader } from '../access/reader.ts';
import { readNames } from '../rules/findings.ts';

const MAX_AGENTS = 1_000;

/** Returns a warning for each name of a pause that Mandate has not seen, if it has seen a similar one. */
export async function listPauseTypos({
  tool,
  agent,
}: {
  readonly tool?: string;
  readonly agent?: string;
}): Promise<string[]> {
  const typos = [
    tool !== undefined && (await describeToolTypo(tool.replace(/^tool:/, ''))),
    agent !== undefined && (await describeAgentTypo(agent)),
  ];
  return typos.filter((text) => typeof text === 'string');
}

async function describeToolTypo(name: string): Promise<string | undefined> {
  const seen = (await readNames(readConfig(process.env)))?.tools.map(({ tool }) => tool) ?? [];
  if (listKindNames().includes(name) || seen.some((tool) => matchesTool(name, tool))) return undefined;
  const meant = findClosestName(name, [...seen, ...seen.map((tool) => tool.replace(/^.*(?:\/|__)/, ''))]);
  return meant && `no recent call has used the tool ${name}. If you meant ${meant}, run: mandate pause --tool ${meant}`;
}

async function describeAgentTypo(name: string): Promise<string | undefined> {
  const listed = await withReader((reader) => reader.agents({ limit: MAX_AGENTS }), { prefersStore: true });
  const known = [...listed.map(({ agent }) => agent), ...CLIENT_IDS];
  const meant = known.includes(name) ? undefined : findClosestName(name, known);
  return meant && `no agent is named ${name}. If you meant ${meant}, run: mandate pause --agent ${meant}`;
}
