import { readKnownServer } from '../../config/mcp/files.ts';
import { identifyServer, listWrappedFiles } from '../../config/mcp/wrapped.ts';
import { PLACE_VARIABLES } from '../../contract/coding-clients.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import type { Env } from '../../files/client-places.ts';
import { isReadingTool } from './judgement.ts';

/** The data folder and the variables of the Mandate that runs wrapped servers. */
export interface Machine {
  readonly dataFolder: string;
  readonly env: Env;
}

/** Returns the tool that `SERVER/TOOL` or `mcp__SERVER__TOOL` names, if a project has wrapped that server. */
export function findWrappedTool(tool: string, folder: string, machine: Machine): ServerTool | undefined {
  const { dataFolder } = machine;
  const [, server, name = ''] = /^([\w.-]+)\/([\w.-]+)$/.exec(tool) ?? /^mcp__(.+?)__(.+)$/.exec(tool) ?? [];
  const wrapped = listWrappedFiles(dataFolder)
    .flatMap(({ project, servers }) => (project === folder ? servers : []))
    .find((each) => each.name === server);
  if (wrapped === undefined) return undefined;
  const pinned = readKnownServer(dataFolder, identifyServer(wrapped, folder))?.pinned ?? [];
  const isReading = pinned.some((each) => each.name === name && isReadingTool(each));
  return {
    server: wrapped.name,
    name,
    isReading,
    folder,
    ...('command' in wrapped.launch && describeMachine(machine)),
  };
}

/** Returns what the rules must know about the machine of a local server, to protect Mandate's and the clients' files. */
export function describeMachine({ dataFolder, env }: Machine): Pick<ServerTool, 'dataFolder' | 'variables'> {
  const set = PLACE_VARIABLES.flatMap((name) => (env[name] ? [[name, env[name]] as const] : []));
  return { dataFolder, ...(set.length > 0 && { variables: Object.fromEntries(set) }) };
}
