import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Config } from '../../../config/config.ts';
import { PINS_FILE, type RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { ServerTool } from '../../../contract/mcp.ts';
import type { ConfiguredKinds, ServerPlace } from '../../../contract/rules.ts';
import { PROJECT_CONFIG } from '../../../files/configuration.ts';
import { describeMachine } from '../wrapped-tool.ts';
import { listRoots } from './launch.ts';

type Settings = Pick<
  Config,
  'mcpServers' | 'dataFolder' | 'ruled' | 'rulesFile' | 'pipelines' | 'events' | 'kinds' | 'enforcement' | 'models'
>;

interface Process {
  readonly env: NodeJS.ProcessEnv;
  /** The configuration file and the files of secrets. */
  readonly privateFiles: readonly string[];
}

/** Returns what the built-in rules need to know about SERVER/TOOL. Undefined unless a server of the runs lists it. */
export function findRunTool(fullName: string, config: Settings, host: Process): ServerTool | undefined {
  const [serverName, name = ''] = fullName.split('/');
  const server = config.mcpServers.find((each) => each.name === serverName);
  const isReading = server?.read.includes(name) === true;
  if (server === undefined || !(isReading || server.actions.some(({ tool }) => tool === name))) return undefined;

  return { server: server.name, name, isReading, ...describePlace(server, config, host) };
}

/** Adds what commands and the web UI need to judge an MCP tool as a run does. */
export function addServerPlaces(
  kinds: ConfiguredKinds | undefined,
  config: Settings,
  host: Process,
): ConfiguredKinds | undefined {
  if (kinds === undefined || config.mcpServers.length === 0) return kinds;
  const places = config.mcpServers.map((server) => [server.name, describePlace(server, config, host)] as const);
  return { ...kinds, servers: Object.fromEntries(places) };
}

function describePlace(server: RunServer, config: Settings, { env, privateFiles }: Process): ServerPlace {
  const { folder } = server;
  if (server.command === undefined) return { folder };
  const beside = [PROJECT_CONFIG, PINS_FILE, '.env'].map((file) => path.join(folder, file));
  const ownFiles = [...beside, path.resolve(config.rulesFile ?? config.ruled.file), ...privateFiles];
  const machine = describeMachine({ dataFolder: config.dataFolder, env });
  return { folder, ...machine, ownFiles, loadedFiles: listLoadedFiles(config), roots: listRoots(server) };
}

/** A pipeline names its own approvers, and a module runs with Mandate's credentials. */
function listLoadedFiles({ pipelines, events, kinds, enforcement, models }: Settings): string[] {
  const modules = [...kinds, ...enforcement.handlers, ...Object.values(models)].flatMap((each) =>
    'module' in each && each.module?.startsWith('file:') ? [fileURLToPath(each.module)] : [],
  );
  return [...pipelines.map(({ file }) => file), ...events.github.map(({ run }) => run), ...modules];
}
