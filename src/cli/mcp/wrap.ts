import { existsSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join, relative, resolve } from 'node:path';
import type { McpEntry, Wrapper } from '../../adapters/shared/mcp.ts';
import { readConfig } from '../../config/config.ts';
import { prepareDataFolder } from '../../config/data-folder.ts';
import { readKnownServer } from '../../config/mcp/files.ts';
import { followWrappedFiles, listLookalikes, moveWrappedFile } from '../../config/mcp/moved.ts';
import {
  identifyFolder,
  identifyServer,
  listWrappedFiles,
  saveWrappedFile,
  type WrappedFile,
  type WrappedServer,
} from '../../config/mcp/wrapped.ts';
import { SERVER_NAME } from '../../contract/mcp.ts';
import { expandHome } from '../../files/home.ts';
import { readRegularFile } from '../../files/read-file.ts';
import { findProjectFolder, RULES_FILE } from '../../judge/project.ts';
import { createRedactor } from '../../mcp/credentials.ts';
import { isReadingTool } from '../../mcp/judgement.ts';
import { HOOK_FOLDER, STOPPED_FILE } from '../agent/hook-server.ts';
import { refuseWrapForTeam } from '../access/team-laptop.ts';
import { confirmChanges } from '../confirm.ts';
import { usageError } from '../errors.ts';
import { CLIENT_FORMATS, isUngoverned, wrapEntry, type ClientFormat } from './clients.ts';
import { describeOutdated } from './outdated.ts';
import { probeAll } from './probe-all.ts';
import { PROGRAM } from './reach.ts';
import { attempt, print, printFailure } from './report.ts';
import { offerReadyLines, offerReversible } from './reversible.ts';
import { readEntries, writeEntry, type ServersPlace } from './settings-file.ts';
import { printUngoverned } from './ungoverned.ts';
import { unwrap, unwrapFiles } from './unwrap.ts';

export interface WrapOptions {
  readonly yes?: boolean;
  readonly undo?: boolean;
}

interface Folders {
  readonly project: string;
  readonly dataFolder: string;
}

/** A settings file with the servers that are not wrapped yet. */
interface Plan extends ServersPlace {
  readonly format: ClientFormat;
  readonly servers: readonly (WrappedServer & { readonly entry: McpEntry })[];
}

const OWN_SERVER = 'mandate';
// Some clients start servers with few variables, and the pipe needs these to find or start the same Mandate.
const PATH_SETTINGS = ['MANDATE_CONFIG', 'MANDATE_CACHE'];

export async function wrapProject({ yes = false, undo = false }: WrapOptions): Promise<void> {
  const folders = { project: findProjectFolder(process.cwd()), dataFolder: readConfig(process.env).dataFolder };
  const { project, dataFolder } = folders;
  const wrapped = await findWrappedFiles(folders, yes);
  if (undo) {
    unwrapFiles(wrapped, dataFolder, project);
    if (wrapped.length === 0) print('Nothing to undo: no MCP server is wrapped in this project.');
    return;
  }
  refuseWrapForTeam(dataFolder);
  for (const text of wrapped.flatMap(describeOutdated)) printFailure(text);
  const plans = CLIENT_FORMATS.flatMap((format) => format.files.flatMap((name) => planFile(format, name, project)));
  if (plans.length === 0) {
    await offerLines(listChanging(wrapped, folders), project, !yes && process.stdin.isTTY);
    printUngoverned(project);
    if (process.exitCode !== undefined) return;
    if (wrapped.length > 0) return print('Nothing to change: the MCP servers of this project are behind Mandate.');
    const hint = `Mandate reads ${CLIENT_FORMATS.map(({ files }) => files[0]).join(', ')}. For other settings, use: mandate mcp --for 'COMMAND'`;
    throw usageError(`No MCP server to wrap was found in ${project}.`, { hint });
  }
  for (const { file, servers } of plans) {
    for (const { name, launch } of servers)
      print(
        `  ${relative(project, file)}: ${name}: ${createRedactor(launch)('url' in launch ? launch.url : [launch.command, ...launch.args].join(' '))}`,
      );
  }
  if (!yes && !(await confirmChanges('Start these servers to read their tools, and put them behind Mandate?'))) return;
  await prepareDataFolder(dataFolder, () => undefined);
  const changing = await probeAll(
    plans.flatMap(({ servers }) => servers),
    folders,
  );
  let isChanged = false;
  for (const plan of plans) {
    const servers = plan.servers.filter((server) => changing.has(server));
    if (servers.length === 0) continue;
    attempt(`${relative(project, plan.file)} was not changed`, () => {
      changeFile(
        { ...plan, servers },
        wrapped.find(({ file }) => file === plan.file),
        folders,
      );
      isChanged = true;
    });
  }
  if (isChanged) await offerLines(changing, project, !yes);
  if (isChanged && !yes) {
    for (const name of new Set([...changing.keys()].map((server) => server.name))) {
      const tools = [...changing].flatMap(([server, names]) => (server.name === name ? names : []));
      await offerReversible(name, [...new Set(tools)], project);
    }
  }
  printUngoverned(project);
  if (!isChanged) return;
  // After an earlier `mandate dev --stop`, the client could not start Mandate.
  rmSync(join(dataFolder, HOOK_FOLDER, STOPPED_FILE), { force: true });
  print(`The servers' settings and credentials are now in ${dataFolder}, so do not commit these changes.`);
  print(
    `From the next start of a client, calls that change something wait for your approval, unless a line allows them. Allow or deny tools in ${RULES_FILE}.`,
  );
  print('Restore the settings with: mandate mcp wrap --undo');
}

/** Offers the ready-made lines once for each name, because the clients of a project share its rules. */
async function offerLines(
  changing: ReadonlyMap<WrappedServer, readonly string[]>,
  project: string,
  mayAsk: boolean,
): Promise<void> {
  const started = [...changing].filter(([, tools]) => tools.length > 0);
  for (const [server, tools] of new Map(started.map((each) => [each[0].name, each])).values())
    await offerReadyLines(server, tools, { project, mayAsk });
}

/** Returns the changing tools of servers that are already wrapped. */
function listChanging(files: readonly WrappedFile[], { project, dataFolder }: Folders): Map<WrappedServer, string[]> {
  const list = (server: WrappedServer): string[] =>
    (readKnownServer(dataFolder, identifyServer(server, project))?.pinned ?? []).flatMap((tool) =>
      isReadingTool(tool) ? [] : tool.name,
    );
  return new Map(files.flatMap(({ servers }) => servers.map((server) => [server, list(server)])));
}

/** Returns the wrapped files of a project. Only a person can say that a folder on another disk is the same project. */
async function findWrappedFiles({ project, dataFolder }: Folders, yes: boolean): Promise<WrappedFile[]> {
  const lookalikes = listLookalikes(followWrappedFiles(dataFolder, [project]), project);
  const origins = [...new Set(lookalikes.map((each) => each.project))];
  for (const origin of origins) {
    if (yes && origins.length > 1)
      throw usageError(`This project may have been ${origins.join(' or ')}.`, { hint: 'Choose one without --yes.' });
    if (
      !yes &&
      !(await confirmChanges(`Was this project ${origin}? It then gets the servers that were wrapped there.`))
    )
      continue;
    for (const each of lookalikes) if (each.project === origin) moveWrappedFile(dataFolder, each, project);
    print(`The servers of ${origin} now belong to this project.`);
    break;
  }
  return listWrappedFiles(dataFolder).filter((each) => each.project === project);
}

function planFile(format: ClientFormat, name: string, project: string): Plan[] {
  const place = { file: join(project, name), field: format.field };
  if (!existsSync(place.file)) return [];
  const entries =
    attempt(`${name} was not changed`, () => readEntries(place, readRegularFile(place.file).toString())) ?? [];
  const servers = [...entries].flatMap(([server, entry]) => {
    if (!isUngoverned(entry)) return [];
    const launch = attempt(`${name}: ${server} was not wrapped`, () => {
      if (!SERVER_NAME.test(server)) throw new Error('its name must be 1 to 64 letters, digits or _ . -');
      return format.read(entry);
    });
    return launch === undefined ? [] : [{ name: server, launch, entry }];
  });
  return servers.length === 0 ? [] : [{ ...place, format, servers }];
}

function changeFile(plan: Plan, earlier: WrappedFile | undefined, { project, dataFolder }: Folders): void {
  const { file, format, servers } = plan;
  const current = readRegularFile(file);
  const { words, env } = createCommand(dataFolder);
  const entries: Record<string, object | null> = { ...earlier?.entries };
  let text = current.toString();
  for (const { name, launch, entry } of servers) {
    const wrapper = { words: [...words, '--for', name, '--client', format.client], env };
    text = writeEntry(plan, text, name, wrapEntry(format, entry, launch, wrapper));
    entries[name] = entry;
  }
  if (!readEntries(plan, text).has(OWN_SERVER)) {
    text = writeEntry(plan, text, OWN_SERVER, format.write({ words, env, variables: [] }));
    entries[OWN_SERVER] = null;
  }
  const kept = earlier?.servers.filter(({ name }) => !servers.some((each) => each.name === name)) ?? [];
  // The original is saved first, because the new file has no credentials.
  saveWrappedFile(dataFolder, {
    record: earlier?.record,
    file,
    project,
    folderId: identifyFolder(project),
    client: format.client,
    servers: [...kept, ...servers.map(({ name, launch }) => ({ name, launch }))],
    entries,
    before: (earlier === undefined ? current : unwrap(earlier, current)).toString('base64'),
    after: Buffer.from(text).toString('base64'),
  });
  writeFileSync(file, text);
  print(`${relative(project, file)} changed`);
}

function createCommand(dataFolder: string): Omit<Wrapper, 'variables'> {
  const { env } = process;
  // The folders that npm adds for `npx` are not in the PATH of clients.
  const folders = (env['PATH'] ?? '').split(delimiter).filter((folder) => !folder.includes('node_modules'));
  const installed = folders.map((folder) => join(folder, 'mandate')).find((file) => existsSync(file));
  const isInstalled = installed !== undefined && realpathSync(installed) === realpathSync(PROGRAM);
  const paths = PATH_SETTINGS.flatMap((name) => (env[name] ? [[name, resolve(expandHome(env[name]))] as const] : []));
  return {
    words: [...(isInstalled ? ['mandate'] : [process.execPath, PROGRAM]), 'mcp'],
    env: {
      ...(Boolean(env['MANDATE_DATA'] ?? env['XDG_DATA_HOME']) && { MANDATE_DATA: dataFolder }),
      ...Object.fromEntries(paths),
    },
  };
}
