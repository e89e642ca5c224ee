import { join } from 'node:path';
import { getStateFile } from '../../integrations/adapters/claude/user-settings.ts';
import type { McpEntry } from '../../integrations/adapters/shared/mcp.ts';
import { listWrappedFiles } from '../../config/mcp/wrapped.ts';
import { getClientFolder } from '../../files/client-places.ts';
import { getHomeFolder } from '../../files/home.ts';
import { CLIENT_FORMATS, isUngoverned } from './clients.ts';
import { listReplacedServers } from './local-settings.ts';
import { HOOKS_INSTEAD, print } from './report.ts';
import { readUsableEntries, type ServersPlace } from './settings-file.ts';

/** An entry in a client's settings. */
export interface ConfiguredServer {
  readonly file: string;
  readonly name: string;
  readonly entry: McpEntry;
  /** False for personal settings, which `wrap` skips. */
  readonly isInProject: boolean;
}

/** Returns the entries that apply in a project, apart from those that `wrap` has overridden in local settings. */
export function listConfiguredServers(project: string, dataFolder: string): ConfiguredServer[] {
  const wrapped = listWrappedFiles(dataFolder);
  const inProject: ServersPlace[] = CLIENT_FORMATS.flatMap(({ files, field }) =>
    files.map((name) => ({ file: join(project, name), field })),
  );
  return [...inProject, ...listUserPlaces(project, process.env)].flatMap((place) => {
    const replaced = wrapped.filter(({ file }) => file === place.file).flatMap(listReplacedServers);
    return [...readUsableEntries(place)]
      .filter(([name]) => !replaced.includes(name))
      .map(([name, entry]) => ({ file: place.file, name, entry, isInProject: inProject.includes(place) }));
  });
}

/** Names the servers that clients still start themselves in a project. */
export function printUngoverned(project: string, dataFolder: string): void {
  const servers = listConfiguredServers(project, dataFolder).filter(({ entry }) => isUngoverned(entry));
  const lines = servers.map(({ file }) => {
    const names = new Set(servers.filter((each) => each.file === file).map(({ name }) => name));
    return `  ${file}: ${[...names].join(', ')}`;
  });
  if (lines.length === 0) return;
  print('These servers are not wrapped:');
  for (const line of new Set(lines)) print(line);
  print(
    "To govern one, move it to the project's settings and wrap again, or start it with: mandate mcp --for 'COMMAND'",
  );
  print(HOOKS_INSTEAD);
}

function listUserPlaces(project: string, env: NodeJS.ProcessEnv): ServersPlace[] {
  const home = env['HOME'] ?? getHomeFolder();
  const claude = getStateFile(env);
  const applications =
    process.platform === 'darwin'
      ? join(home, 'Library', 'Application Support')
      : env['APPDATA'] || env['XDG_CONFIG_HOME'] || join(home, '.config');
  return [
    { file: claude, field: 'mcpServers' },
    { file: claude, field: 'mcpServers', parents: ['projects', project] },
    { file: join(getClientFolder('codex', env), 'config.toml'), field: 'mcp_servers' },
    { file: join(getClientFolder('gemini', env), 'settings.json'), field: 'mcpServers' },
    ...['opencode.json', 'opencode.jsonc'].map((name) => ({
      file: join(getClientFolder('opencode', env), name),
      field: 'mcp',
    })),
    { file: join(getClientFolder('copilot', env), 'mcp-config.json'), field: 'mcpServers' },
    { file: join(getClientFolder('cursor', env), 'mcp.json'), field: 'mcpServers' },
    { file: join(applications, 'Code', 'User', 'mcp.json'), field: 'servers' },
  ];
}
