import { existsSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import type { McpEntry, Wrapper } from '../../integrations/adapters/shared/mcp.ts';
import {
  identifyFolder,
  saveWrappedFile,
  type LocalSettings,
  type WrappedFile,
  type WrappedServer,
} from '../../config/mcp/wrapped.ts';
import { SERVER_NAME } from '../../contract/mcp.ts';
import { expandHome } from '../../files/home.ts';
import { readRegularFile } from '../../files/read-file.ts';
import { getLauncherWords } from '../../integrations/hook/launcher/install.ts';
import { isUngoverned, wrapEntry, type ClientFormat } from './clients.ts';
import {
  findLocalSettings,
  isCommitted,
  listDeclinedServers,
  markLocalServers,
  readLocalEntries,
  removeLocalEntries,
  writeLocalEntries,
} from './local-settings.ts';
import { attempt, print } from './report.ts';
import { readEntries, writeEntry, type ServersPlace } from './settings-file.ts';
import { unwrap } from './unwrap.ts';

/** A settings file with the servers that are not wrapped yet. */
export interface WrapPlan extends ServersPlace {
  readonly project: string;
  readonly format: ClientFormat;
  readonly servers: readonly (WrappedServer & { readonly entry: McpEntry })[];
  /** The settings that get the wrapped entries in place of the file. */
  readonly local: LocalSettings | undefined;
  readonly earlier: WrappedFile | undefined;
}

const OWN_SERVER = 'mandate';
// Some clients start servers with few variables, and the pipe needs these to find or start the same Mandate.
const PATH_SETTINGS = ['MANDATE_CONFIG', 'MANDATE_CACHE'];

export function planFile(
  format: ClientFormat,
  name: string,
  project: string,
  wrapped: readonly WrappedFile[],
): WrapPlan[] {
  const file = join(project, name);
  const place = { file, field: format.field };
  if (!existsSync(file)) return [];
  const earlier = wrapped.find((each) => each.file === file);
  const local = findLocalSettings({ file, client: format.client, project }, earlier);
  const entries = attempt(`${name} was not changed`, () => readEntries(place, readRegularFile(file).toString())) ?? [];
  const ungoverned = [...entries].filter(([, entry]) => isUngoverned(entry));
  const open = local === undefined ? ungoverned : selectForLocalSettings(ungoverned, local, project);
  const servers = open.flatMap(([server, entry]) => {
    const launch = attempt(`${name}: ${server} was not wrapped`, () => {
      if (!SERVER_NAME.test(server)) throw new Error('its name must be 1 to 64 letters, digits or _ . -');
      return format.read(entry);
    });
    return launch === undefined ? [] : [{ name: server, launch, entry }];
  });
  return servers.length === 0 ? [] : [{ ...place, project, format, servers, local, earlier }];
}

/** Leaves out the servers that Claude Code does not take from the project's file. */
function selectForLocalSettings(
  entries: readonly [string, McpEntry][],
  local: LocalSettings,
  project: string,
): [string, McpEntry][] {
  const taken = attempt(`${local.file} was not changed`, () => readLocalEntries(local));
  if (taken === undefined) return [];
  const declined = listDeclinedServers(local, project);
  return entries.filter(([name]) => !taken.has(name) && !declined.includes(name));
}

/** Returns what people must know before the servers of a committed file are wrapped. */
export function describeCommitted({ file, project, local }: WrapPlan): string[] {
  const name = relative(project, file);
  if (local === undefined) {
    if (!isCommitted(file, project)) return [];
    return [
      `${name} is committed, and will be modified. If you commit that change, your colleagues lose these servers. To apply rules to their tools and leave the file as it is, use hooks instead: mandate init`,
    ];
  }
  const kept = `${name} is committed, so it stays as it is. Claude Code gets the wrapped servers in ${local.file}, and prefers those.`;
  const others = `Other programs that read ${name}, such as Copilot CLI, still start them without Mandate. To apply rules to other coding agents, run: mandate init`;
  return [kept, others];
}

/** Records the servers, and writes the entries that start Mandate in their place. */
export function applyPlan(plan: WrapPlan, dataFolder: string): void {
  const { file, project, format, servers, local, earlier } = plan;
  const current = readRegularFile(file);
  const { words, env } = createCommand(dataFolder);
  const originals: Record<string, object | null> = { ...earlier?.entries };
  const written = new Map<string, McpEntry>();
  for (const { name, launch, entry } of servers) {
    const wrapper = { words: [...words, '--for', name, '--client', format.client], env };
    written.set(name, wrapEntry(format, entry, launch, wrapper));
    originals[name] = entry;
  }
  const isTaken =
    readEntries(plan, current.toString()).has(OWN_SERVER) || (local && readLocalEntries(local).has(OWN_SERVER));
  if (isTaken !== true) {
    written.set(OWN_SERVER, format.write({ words, env, variables: [] }));
    originals[OWN_SERVER] = null;
  }
  let text = current.toString();
  if (local === undefined) for (const [name, entry] of written) text = writeEntry(plan, text, name, entry);
  const kept = earlier?.servers.filter(({ name }) => !written.has(name)) ?? [];
  const isWrappedInPlace = earlier !== undefined && local === undefined;
  // The original is saved first, because the new file has no credentials.
  saveWrappedFile(dataFolder, {
    record: earlier?.record,
    file,
    project,
    folderId: identifyFolder(project),
    client: format.client,
    local,
    servers: [...kept, ...servers.map(({ name, launch }) => ({ name, launch, ...findOrigin(name, earlier) }))],
    entries: originals,
    before: (isWrappedInPlace ? unwrap(earlier, current) : current).toString('base64'),
    after: Buffer.from(text).toString('base64'),
  });
  if (local === undefined) writeFileSync(file, text);
  else moveToLocalSettings(written, local, plan);
  print(`${local?.file ?? relative(project, file)} changed`);
}

/** After a move of the project, a server in local settings is wrapped again. It keeps its login. */
function findOrigin(name: string, earlier: WrappedFile | undefined): Pick<WrappedServer, 'origin'> {
  const origin = earlier?.local && earlier.servers.find((server) => server.name === name)?.origin;
  return origin === undefined ? {} : { origin };
}

function moveToLocalSettings(
  written: ReadonlyMap<string, McpEntry>,
  local: LocalSettings,
  { earlier, project }: WrapPlan,
): void {
  const hasMoved = earlier?.local !== undefined && earlier.local.project !== local.project;
  if (hasMoved) removeLocalEntries(earlier.local, earlier);
  writeLocalEntries(local, written);
  markLocalServers(project);
}

function createCommand(dataFolder: string): Omit<Wrapper, 'variables'> {
  const { env } = process;
  const paths = PATH_SETTINGS.flatMap((name) => (env[name] ? [[name, resolve(expandHome(env[name]))] as const] : []));
  return {
    words: [...getLauncherWords(dataFolder), 'mcp'],
    env: {
      ...(Boolean(env['MANDATE_DATA'] ?? env['XDG_DATA_HOME']) && { MANDATE_DATA: dataFolder }),
      ...Object.fromEntries(paths),
    },
  };
}
