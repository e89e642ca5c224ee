import { existsSync, mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { z } from 'zod';
import { getStateFile } from '../../integrations/adapters/claude/user-settings.ts';
import type { McpEntry } from '../../integrations/adapters/shared/mcp.ts';
import { readJsonSettings } from '../../integrations/adapters/shared/user-files.ts';
import type { LocalSettings, WrappedFile } from '../../config/mcp/wrapped.ts';
import { getClientFolder } from '../../files/client-places.ts';
import { getHomeFolder } from '../../files/home.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { replaceFile } from '../../files/replace-file.ts';
import { LOCAL_SERVERS_MARK, PERSONAL_HOOK, TEAM_HOOK } from '../../files/hook/folder.ts';
import { runGit } from '../../integrations/coding-judge/local-context.ts';
import { readRepository } from '../../judge/project.ts';
import { listInstalledClients, readSettings } from '../agent/setup/client-settings.ts';
import { startsMandate } from './clients.ts';
import { readEntries, writeEntry, type ServersPlace } from './settings-file.ts';

/*
 * A wrapped entry works only for this user, so it does not belong into a committed file. Claude Code prefers a server
 * in its local settings to one of the same name in `.mcp.json`. The other clients prefer the project's file.
 */

const Switches = z.object({ disabledMcpjsonServers: z.array(z.string()) });
const State = z.object({ projects: z.record(z.string(), z.unknown()) });

export function isCommitted(file: string, project: string): boolean {
  return runGit(project, ['ls-files', '--error-unmatch', '--', relative(project, file)]) !== undefined;
}

/** Returns the local settings that get the wrapped entries of a file, or undefined if the file itself gets them. */
export function findLocalSettings(
  { file, client, project }: Pick<WrappedFile, 'file' | 'client' | 'project'>,
  earlier: WrappedFile | undefined,
): LocalSettings | undefined {
  const local = {
    file: getStateFile(process.env),
    project: process.platform === 'win32' ? project.replaceAll('\\', '/') : project,
  };
  if (earlier !== undefined) return earlier.local && local;
  // Claude Code keeps local settings only for a main checkout as a whole.
  if (client !== 'claude' || readRepository(project)?.main !== project) return undefined;
  // Copilot CLI and people's own agents read the same file, but no local settings.
  const hasClaude = listInstalledClients(getHomeFolder()).includes('claude');
  return hasClaude && isCommitted(file, project) ? local : undefined;
}

export function toLocalPlace({ file, project }: LocalSettings): ServersPlace {
  return { file, field: 'mcpServers', parents: ['projects', project] };
}

/** Throws an Error with the second half of a sentence. */
export function readLocalEntries(local: LocalSettings): Map<string, McpEntry> {
  return readEntries(toLocalPlace(local), readSettings(local.file) ?? '');
}

/** Returns the servers of a file that the client now starts through Mandate. After a move of the project, none. */
export function listReplacedServers({ local, project }: WrappedFile): string[] {
  if (local?.project.replaceAll('\\', '/') !== project.replaceAll('\\', '/')) return [];
  try {
    return [...readLocalEntries(local)].flatMap(([name, entry]) => (startsMandate(entry) ? name : []));
  } catch {
    // Claude Code finds no servers in such a file either.
    return [];
  }
}

/** Returns the servers of `.mcp.json` that the user has declined. A local entry would turn them on. */
export function listDeclinedServers(local: LocalSettings, project: string): string[] {
  const files = [
    join(getClientFolder('claude', process.env), 'settings.json'),
    join(project, TEAM_HOOK),
    join(project, PERSONAL_HOOK),
  ];
  const state = State.safeParse(readJsonSettings(local.file)).data?.projects[local.project];
  return [state, ...files.map(readJsonSettings)].flatMap(
    (each) => Switches.safeParse(each).data?.disabledMcpjsonServers ?? [],
  );
}

/** Sets entries, and removes those that are undefined. Claude Code may read the file at any moment. */
export function writeLocalEntries(local: LocalSettings, entries: ReadonlyMap<string, McpEntry | undefined>): void {
  if (entries.size === 0) return;
  let text = readSettings(local.file) || '{}\n';
  for (const [name, entry] of entries) text = writeEntry(toLocalPlace(local), text, name, entry);
  mkdirSync(dirname(local.file), { recursive: true });
  replaceFile(existsSync(local.file) ? realpathSync(local.file) : local.file, text);
}

/** Tells the judge to protect the project's servers, which it cannot see in `.mcp.json`. */
export function markLocalServers(project: string): void {
  const mark = join(project, LOCAL_SERVERS_MARK);
  if (existsSync(dirname(mark)) && readOptionalText(mark) === '')
    writeFileSync(mark, 'Written by "mandate mcp wrap".\n');
}

/** Removes the entries that still start Mandate. */
export function removeLocalEntries(local: LocalSettings, { entries, project }: WrappedFile): void {
  const own = [...readLocalEntries(local)].filter(
    ([name, entry]) => Object.hasOwn(entries, name) && startsMandate(entry),
  );
  writeLocalEntries(local, new Map(own.map(([name]) => [name, undefined])));
  rmSync(join(project, LOCAL_SERVERS_MARK), { force: true });
}
