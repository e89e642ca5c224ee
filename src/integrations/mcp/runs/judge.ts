import { statSync } from 'node:fs';
import path from 'node:path';
import type { Config } from '../../../config/config.ts';
import { PINS_FILE, type RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { ServerTool } from '../../../contract/mcp.ts';
import { expandHome } from '../../../files/home.ts';
import type { LoadedRules } from '../../../judge/loaded-rules.ts';
import { judgeTool, type ToolJudgement } from '../../../judge/tool-rules.ts';
import { judgeServerCall } from '../../coding-judge/server-call.ts';
import { describeMachine } from '../wrapped-tool.ts';

type Settings = Pick<Config, 'mcpServers' | 'dataFolder' | 'ruled' | 'rulesFile'>;

interface Process {
  readonly env: NodeJS.ProcessEnv;
  /** The configuration file and the files of secrets. */
  readonly privateFiles: readonly string[];
}

/** Returns what the built-in rules need to know about SERVER/TOOL. Undefined unless a server of the runs lists it. */
export function findRunTool(
  fullName: string,
  config: Settings,
  { env, privateFiles }: Process,
): ServerTool | undefined {
  const [serverName, name = ''] = fullName.split('/');
  const server = config.mcpServers.find((each) => each.name === serverName);
  const isReading = server?.read.includes(name) === true;
  if (server === undefined || !(isReading || server.actions.some(({ tool }) => tool === name))) return undefined;

  const { folder } = server;
  const tool = { server: server.name, name, isReading, folder };
  if (server.command === undefined) return tool;
  const beside = ['mandate.yaml', PINS_FILE, '.env'].map((file) => path.join(folder, file));
  const ownFiles = [...beside, path.resolve(config.rulesFile ?? config.ruled.file), ...privateFiles];
  return { ...tool, ...describeMachine({ dataFolder: config.dataFolder, env }), ownFiles, roots: listRoots(server) };
}

/** A file server resolves a relative path against the folders that it was given. */
function listRoots({ command = [], folder }: RunServer): string[] {
  const named = command.slice(1).map((word) => path.resolve(folder, expandHome(word.replace(/^--[\w-]+=/, ''))));
  return named.filter(isFolder);
}

function isFolder(location: string): boolean {
  try {
    return statSync(location).isDirectory();
  } catch {
    return false;
  }
}

/** Judges a call as the relay does, by the user's rules and the built-in ones. A read that no rule matches is allowed. */
export function judgeRunTool(tool: ServerTool, input: JsonObject, loaded: LoadedRules): ToolJudgement {
  const judged = judgeServerCall(tool, { given: input, input }, loaded);
  // For a run, an action that no rule matches is like that of any other kind.
  return judged.rule === 'changing-tool' ? judgeTool({ tool: `${tool.server}/${tool.name}`, input }, loaded) : judged;
}
