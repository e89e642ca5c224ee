import { join } from 'node:path';
import { getStateFile } from '../../adapters/claude/user-settings.ts';
import { listWrappedFiles } from '../../config/mcp/wrapped.ts';
import { getClientFolder } from '../../files/client-places.ts';
import { getHomeFolder } from '../../files/home.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { CLIENT_FORMATS, isUngoverned } from './clients.ts';
import { listReplacedServers } from './local-settings.ts';
import { HOOKS_INSTEAD, print } from './report.ts';
import { readEntries, type ServersPlace } from './settings-file.ts';

/** Names the servers that clients still start themselves in a project. */
export function printUngoverned(project: string, dataFolder: string): void {
  const wrapped = listWrappedFiles(dataFolder);
  const inProject = CLIENT_FORMATS.flatMap(({ files, field }) =>
    files.map((name) => ({ file: join(project, name), field })),
  );
  const lines = [...inProject, ...listUserPlaces(project, process.env)].flatMap((place) => {
    const replaced = wrapped.filter(({ file }) => file === place.file).flatMap(listReplacedServers);
    const names = listNames(place).filter((name) => !replaced.includes(name));
    return names.length === 0 ? [] : [`  ${place.file}: ${names.join(', ')}`];
  });
  if (lines.length === 0) return;
  print('These servers are not behind Mandate:');
  for (const line of new Set(lines)) print(line);
  print(
    "To govern one, move it to the project's settings and wrap again, or start it with: mandate mcp --for 'COMMAND'",
  );
  print(HOOKS_INSTEAD);
}

function listNames(place: ServersPlace): string[] {
  try {
    return [...readEntries(place, readOptionalText(place.file))].flatMap(([name, entry]) =>
      isUngoverned(entry) ? [name] : [],
    );
  } catch {
    // A client cannot read this file either.
    return [];
  }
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
