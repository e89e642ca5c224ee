import { join, relative } from 'node:path';
import { listWrappedFiles } from '../../config/mcp/wrapped.ts';
import { listToolGlobs, toServerName } from '../../contract/tool-name.ts';
import { findTeamServer } from '../../integrations/hook/team/server.ts';
import { readsFetchedFact, type NamedSource } from '../../judge/facts/source.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { isUngoverned, startsMandate } from '../mcp/clients.ts';
import { listProjectFolders } from '../mcp/target.ts';
import { listConfiguredServers, type ConfiguredServer } from '../mcp/ungoverned.ts';

const EFFECT = 'so rules that use this fact can stop every call to their tools';
const WRAP = 'run: mandate mcp wrap';

/** Returns a cause with its remedy for each server whose calls need a fact, but don't pass through the relay. */
export function listUnwrapped(source: NamedSource, { lines }: RuleSet, project: string, dataFolder: string): string[] {
  const servers = lines
    .filter((line) => readsFetchedFact(line, { [source.name]: source }))
    .flatMap(({ text }) => listToolGlobs(text))
    .map((glob) => source.server ?? /^([\w.-]+)\//.exec(toServerName(glob))?.[1]);
  if (servers.length === 0) return [];
  if (findTeamServer(join(dataFolder, HOOK_FOLDER)) !== undefined)
    return [
      `servers cannot be wrapped on a machine that uses your team's Mandate, ${EFFECT}. Rewrite those rules without it, or leave the team with "mandate init --no-team" and ${WRAP}`,
    ];
  return [...new Set(servers)].flatMap((server) => explainUnwrapped(server, project, dataFolder) ?? []);
}

/** If the rules name no server, any wrapped one may be meant. */
function explainUnwrapped(server: string | undefined, project: string, dataFolder: string): string | undefined {
  const isMeant = ({ name }: { readonly name: string }): boolean => name === (server ?? name);
  const entries = listConfiguredServers(project, dataFolder).filter(isMeant);
  if (entries.some(isRelayedByHand)) return undefined;
  const direct = entries.find(({ entry, isInProject }) => isInProject && isUngoverned(entry));
  if (server !== undefined && direct !== undefined)
    return `${server} is not wrapped in ${relative(project, direct.file)}, ${EFFECT}. To fix this, ${WRAP}`;

  const folders = listProjectFolders(project);
  const wrapped = listWrappedFiles(dataFolder).filter((file) => folders.includes(file.project));
  if (wrapped.some(({ servers }) => servers.some(isMeant))) return undefined;
  const cause = server === undefined ? 'no MCP server is wrapped' : `${server} is not wrapped`;
  const first =
    direct === undefined ? "Put the server's own command or URL in the project's MCP settings, and" : 'To fix this,';
  return `${cause} in this project, ${EFFECT}. ${first} ${WRAP}`;
}

/** An entry with `--client` comes from `wrap`, and only works for whoever ran that. */
function isRelayedByHand({ entry }: ConfiguredServer): boolean {
  const command = [entry['command'], entry['args']].flat().join(' ');
  return startsMandate(entry) && / --for[ =]/.test(command) && !/ --client[ =]/.test(command);
}
