import { existsSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join, relative, resolve } from 'node:path';
import { z } from 'zod';
import type { McpEntry, Wrapper } from '../../adapters/shared/mcp.ts';
import { readConfig } from '../../config/config.ts';
import { prepareDataFolder } from '../../config/data-folder.ts';
import { saveKnownServer } from '../../config/mcp/files.ts';
import { listWrappedFiles, removeWrappedFile, resolveServer, saveWrappedFile } from '../../config/mcp/wrapped.ts';
import type { WrappedFile, WrappedServer } from '../../config/mcp/wrapped.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { SERVER_NAME } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import { expandHome } from '../../files/home.ts';
import { readRegularFile } from '../../files/read-file.ts';
import { findProjectFolder, RULES_FILE } from '../../judge/project.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { createRedactor } from '../../server/mcp/credentials.ts';
import { isReadingTool } from '../../server/mcp/judgement.ts';
import { HOOK_FOLDER, STOPPED_FILE } from '../agent/hook-server.ts';
import { confirmChanges } from '../confirm.ts';
import { EXIT, usageError } from '../errors.ts';
import { abbreviateNameList, printToStderr } from '../output.ts';
import { CLIENT_FORMATS, startsMandate, wrapEntry } from './clients.ts';
import type { ClientFormat } from './clients.ts';
import { PROGRAM } from './reach.ts';
import { readEntries, writeEntry } from './settings-file.ts';
import type { ServersPlace } from './settings-file.ts';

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
  const wrapped = listWrappedFiles(dataFolder).filter((each) => each.project === project);
  if (undo) {
    for (const each of wrapped)
      attempt(`${relative(project, each.file)} was not restored`, () => restoreFile(each, folders));
    if (wrapped.length === 0) print('Nothing to undo: no MCP server is wrapped in this project.');
    return;
  }
  const plans = CLIENT_FORMATS.flatMap((format) => format.files.flatMap((name) => planFile(format, name, project)));
  if (plans.length === 0) {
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
  const probed = new Map<string, Promise<boolean>>();
  let isChanged = false;
  for (const plan of plans) {
    const works = await Promise.all(plan.servers.map((server) => probeOnce(server, folders, probed)));
    const servers = plan.servers.filter((_, index) => works[index]);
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
  if (!isChanged) return;
  // After an earlier `mandate dev --stop`, the client could not start Mandate.
  rmSync(join(dataFolder, HOOK_FOLDER, STOPPED_FILE), { force: true });
  print(`The servers' settings and credentials are now in ${dataFolder}, so do not commit these changes.`);
  print(
    `From the next start of a client, calls that change something wait for your approval. Allow or deny tools in ${RULES_FILE}.`,
  );
  print('Restore the settings with: mandate mcp wrap --undo');
}

function planFile(format: ClientFormat, name: string, project: string): Plan[] {
  const place = { file: join(project, name), field: format.field };
  if (!existsSync(place.file)) return [];
  const entries =
    attempt(`${name} was not changed`, () => readEntries(place, readRegularFile(place.file).toString())) ?? [];
  const servers = [...entries].flatMap(([server, entry]) => {
    if (startsMandate(entry) || entry['enabled'] === false || entry['disabled'] === true) return [];
    const launch = attempt(
      `${name}: ${server} was not wrapped`,
      () => {
        if (!SERVER_NAME.test(server)) throw new Error('its name must be 1 to 64 letters, digits or _ . -');
        return format.read(entry);
      },
      entry,
    );
    return launch === undefined ? [] : [{ name: server, launch, entry }];
  });
  return servers.length === 0 ? [] : [{ ...place, format, servers }];
}

/** Starts a server and pins its tools. Returns false if it does not work behind Mandate. */
function probeOnce(
  wrapped: WrappedServer,
  { project, dataFolder }: Folders,
  probed: Map<string, Promise<boolean>>,
): Promise<boolean> {
  const server = resolveServer(wrapped, project, process.env);
  const probe = async (): Promise<boolean> => {
    const { Upstream } = await import('../../server/mcp/upstream.ts');
    const upstream = new Upstream(server, project, dataFolder);
    try {
      const { known } = await upstream.open();
      saveKnownServer(dataFolder, server.id, { ...known, pinned: known.tools });
      const changing = known.tools.filter((tool) => !isReadingTool(tool)).map(({ name }) => name);
      print(
        `${server.name}: ${known.tools.length - changing.length} of ${known.tools.length} tools only read.${changing.length > 0 ? ` These may change something: ${abbreviateNameList(changing)}` : ''}`,
      );
      return true;
    } catch (error) {
      fail(`${server.name} was not wrapped. ${errorMessage(error)}`);
      return false;
    } finally {
      await upstream.close();
    }
  };
  const key = JSON.stringify(server);
  const works = probed.get(key) ?? probe();
  probed.set(key, works);
  return works;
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
    file,
    project,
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

function restoreFile(wrapped: WrappedFile, { project, dataFolder }: Folders): void {
  const { file, before } = wrapped;
  // A deleted file comes back, because Mandate has the only copy of its credentials.
  writeFileSync(file, existsSync(file) ? unwrap(wrapped, readRegularFile(file)) : Buffer.from(before, 'base64'));
  removeWrappedFile(dataFolder, wrapped);
  print(`${relative(project, file)} restored`);
}

/** Returns the original bytes. If the file was edited since, restores only the entries that still start Mandate. */
function unwrap({ file, client, entries, before, after }: WrappedFile, current: Buffer): Buffer {
  if (current.toString('base64') === after) return Buffer.from(before, 'base64');
  const place = { file, field: CLIENT_FORMATS.find((format) => format.client === client)?.field ?? '' };
  const text = current.toString();
  const own = [...readEntries(place, text)].filter(
    ([name, entry]) => Object.hasOwn(entries, name) && startsMandate(entry),
  );
  if (own.length === 0) return current;
  return Buffer.from(
    own.reduce(
      (rest, [name]) => writeEntry(place, rest, name, (entries[name] ?? undefined) as McpEntry | undefined),
      text,
    ),
  );
}

/** Reports a failure and continues, so that one file or server does not hold back the others. */
function attempt<Result>(what: string, work: () => Result, input?: unknown): Result | undefined {
  try {
    return work();
  } catch (error) {
    fail(`${what}: ${error instanceof z.ZodError ? summarizeIssues(error, input) : errorMessage(error)}.`);
    return undefined;
  }
}

function fail(text: string): void {
  printToStderr(escapeControls(text));
  process.exitCode = EXIT.failed;
}

function print(line: string): void {
  process.stdout.write(`${escapeControls(line)}\n`);
}
