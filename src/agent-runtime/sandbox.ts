import { execFile } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { listLoginFiles, listMovedPaths, type Env } from '../files/client-places.ts';
import { followLinks, isInFolders } from '../files/inside.ts';
import { readOptionalText } from '../files/read-file.ts';
import { listWorkspaceFolders } from '../files/workspaces.ts';
import { CODE_FOLDER } from '../code-folder.ts';
import type { AgentSpec } from '../contract/run/pipeline.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { errorMessage } from '../contract/text.ts';
import { getHomeFolder } from '../files/home.ts';
import { listDeclaredHosts, LOCAL_NAMES, opensAllPorts, parseHost } from '../policy/sandbox-access.ts';
import type { StartOptions } from './command/process.ts';
import { findProgram } from '../lib/find-program.ts';
import { createSocketFolder } from '../lib/socket-folder.ts';
import { ensureHome } from './sandbox-home.ts';
import { createLauncher } from './sandbox-launcher.ts';
import { cacheVariables } from './sandbox-lists.ts';
import { isRelayable, listOwnHosts, relayPorts, type OwnAddresses } from './sandbox-ports.ts';
import { PROXY_SCRIPT } from './sandbox-proxy.ts';
import { createSettings, resolveExisting, type Confinement } from './sandbox-settings.ts';
import { listFileRegistries } from './settings-files.ts';
import { listRegistryUrls } from './tool-settings.ts';

/** How a program is started, with or without the sandbox. */
export type ProgramLaunch = Pick<StartOptions, 'command' | 'cwd' | 'env' | 'ownsDescendants'>;

const PACKAGE = '@anthropic-ai/sandbox-runtime';
const LINUX_PROGRAMS = { bwrap: 'bubblewrap', socat: 'socat', rg: 'ripgrep' };
// The runtime exits with 0 if SIGTERM has ended its program. So success crosses it as another code.
const INSIDE = 'cd "$0" && "$@"; code=$?; case $code in 0) exit 200 ;; 200) exit 1 ;; esac; exit $code';
const OUTSIDE = '"$@"; code=$?; case $code in 200) exit 0 ;; 0) exit 143 ;; esac; exit $code';
const APPARMOR = `On Ubuntu, run:
  printf 'abi <abi/4.0>,\\nprofile bwrap /usr/bin/bwrap flags=(unconfined) {\\n  userns,\\n}\\n' | sudo tee /etc/apparmor.d/bwrap
  sudo apparmor_parser --replace /etc/apparmor.d/bwrap`;
// The certificates that macOS ships as a file. Its own service for them is closed, because it can fetch any address.
const MACOS_CERTIFICATES = '/etc/ssl/cert.pem';

export function isSandboxed({ sandbox }: Pick<AgentSpec, 'sandbox'>): boolean {
  return sandbox !== undefined && sandbox !== false;
}

/** Returns the confinement of a program that writes one folder and reads some artifacts. */
export function confineTo(
  folder: string,
  artifacts: readonly { readonly path: string }[],
  deps: OwnAddresses & { readonly hostEnv: Env; readonly privateFiles?: readonly string[] },
): Confinement {
  const { dataFolder, hostEnv, privateFiles = [] } = deps;
  const logins = listLoginFiles((place) => listMovedPaths(place, hostEnv));
  const hidden = [
    dataFolder,
    ...listWorkspaceFolders(dataFolder).filter((each) => !isInFolders(each, [dataFolder])),
    ...privateFiles,
    hostEnv['GOOGLE_APPLICATION_CREDENTIALS'],
    ...logins,
  ];
  return {
    write: [folder],
    read: artifacts.map((each) => each.path),
    hidden: hidden.flatMap((each) => (each ? [path.resolve(each)] : [])),
    hosts: [],
    closed: listOwnHosts(deps),
    cache: `${folder}.cache`,
  };
}

/** Returns why the sandbox does not work on this machine, and what to install. */
export async function findSandboxFault(env: Env, dataFolder = ''): Promise<string | undefined> {
  // The runtime would read the path as a pattern, and hide nothing.
  if (/[*?[\]]/.test(dataFolder))
    return `The sandbox cannot hide the data folder ${dataFolder}. Set MANDATE_DATA to a path without *, ?, [ and ].`;
  if (process.platform !== 'linux' && process.platform !== 'darwin')
    return 'The sandbox needs Linux or macOS. On Windows, run Mandate in WSL 2.';
  if (findRuntime() === undefined)
    return `The sandbox needs the optional package ${PACKAGE}. Install Mandate again without --omit=optional.`;
  if (process.platform === 'darwin') return undefined;
  const found = await Promise.all(Object.keys(LINUX_PROGRAMS).map((name) => findProgram(name, '/', env['PATH'] ?? '')));
  const missing = Object.values(LINUX_PROGRAMS).filter((_, index) => found[index]?.isExecutable !== true);
  if (missing.length > 0)
    return `The sandbox needs ${missing.join(', ')}. On Debian and Ubuntu, run: sudo apt-get install ${missing.join(' ')}`;
  const probe = ['--unshare-user', '--unshare-pid', '--unshare-net', '--ro-bind', '/', '/', '--proc', '/proc', 'true'];
  try {
    await promisify(execFile)('bwrap', probe, { env: { PATH: env['PATH'] }, timeout: 20_000 });
    return undefined;
  } catch (error) {
    const said = errorMessage(error).trim().split('\n').at(-1);
    return `The sandbox cannot start (${said}). Allow bubblewrap to create user namespaces. ${APPARMOR}`;
  }
}

/**
 * Calls `use` with a launch inside the sandbox if the agent has one, and otherwise with the launch itself.
 * `listRefused` returns the hosts to which the sandbox has refused a connection.
 */
export async function withSandbox<T>(
  agent: Pick<AgentSpec, 'sandbox'>,
  launch: ProgramLaunch,
  confinement: Confinement,
  use: (launch: ProgramLaunch, listRefused: () => string[]) => Promise<T>,
): Promise<T> {
  const { cache, closed, variables: own } = confinement;
  if (!isSandboxed(agent)) return use({ ...launch, env: { ...launch.env, ...own } }, () => []);
  const runtime = findRuntime();
  if (runtime === undefined) throw new Error(await findSandboxFault(launch.env));
  const realHome = launch.env['HOME'] ?? getHomeFolder();
  const registries = [...listRegistryUrls(Object.entries({ ...launch.env, ...own })), ...listFileRegistries(realHome)];
  const named = [...confinement.hosts, ...listDeclaredHosts(agent), ...listHosts(registries)];
  const hosts = named.filter((host) => !spell(host).some((each) => closed.includes(each)));
  const scratch = await createSocketFolder('mandate-box-');
  const inScratch = (name: string): string => path.join(scratch, name);
  const relays = await relayPorts(hosts.filter(isRelayable), scratch);
  try {
    const [tmp, start] = [inScratch('tmp'), inScratch('start')];
    await Promise.all([tmp, start, cache].map((each) => mkdir(each, { recursive: true })));
    const home = await ensureHome(confinement, realHome);
    // The runtime is a Node program too, and runs outside the sandbox.
    const { TMPDIR: _replaced, NODE_OPTIONS, ...env } = launch.env;
    const inside = {
      ...omitUndefined({ NODE_OPTIONS }),
      ...own,
      // Version managers link to their programs from /run, which is hidden.
      PATH: (own?.['PATH'] ?? env['PATH'] ?? '')
        .split(path.delimiter)
        .map((each) => (isInFolders(each, confinement.write) ? each : (resolveExisting([each])[0] ?? each)))
        .join(path.delimiter),
      HOME: home,
      TMPDIR: tmp,
      TMPPREFIX: path.join(tmp, 'zsh'),
      CLAUDE_CODE_TMPDIR: tmp,
      ...omitNames(cacheVariables(cache), env),
      ...(process.platform === 'darwin' && omitNames({ SSL_CERT_FILE: MACOS_CERTIFICATES }, env)),
      ...(hosts.some(needsProxy) && { NO_PROXY: '', no_proxy: '' }),
    };
    const used = [
      ...launch.command,
      launch.cwd,
      ...Object.values(env),
      NODE_OPTIONS ?? '',
      runtime,
      fileURLToPath(CODE_FOLDER),
    ];
    const programs = listProgramFiles(launch.command).filter(
      (file) => isInFolders(file, confinement.sources ?? []) && !isInFolders(file, confinement.hidden),
    );
    const allowed = {
      ...confinement,
      hosts: hosts.flatMap(spell),
      write: [...confinement.write, cache, tmp],
      read: [...confinement.read, scratch, ...programs],
    };
    await writeFile(
      inScratch('settings.json'),
      JSON.stringify({ ...createSettings(allowed, realHome, used), ...(await createLauncher(scratch)) }),
    );
    await writeFile(inScratch('watch.mjs'), createWatcher(runtime, inScratch('refused')));
    const outside = [process.execPath, '--import', pathToFileURL(inScratch('watch.mjs')).href, runtime];
    const variables = Object.entries(inside).map(([name, value]) => `${name}=${value}`);
    const enter = [
      'sh',
      '-c',
      `box=$1; shift\n${relays.script}${PROXY_SCRIPT}${INSIDE}`,
      launch.cwd,
      scratch,
      ...launch.command,
    ];
    const options = ['--settings', inScratch('settings.json'), '--'];
    return await use(
      {
        command: ['sh', '-c', OUTSIDE, 'sh', ...outside, ...options, 'env', ...variables, ...enter],
        // Below its working folder, the runtime creates placeholder files, and on macOS forbids `git init`.
        cwd: start,
        env: { ...env, TMPDIR: scratch },
        ownsDescendants: true,
      },
      () => [...new Set(readOptionalText(inScratch('refused')).match(/(?<=^deny network-outbound )\S+/gm))],
    );
  } finally {
    relays.close();
    await rm(scratch, { recursive: true, force: true }).catch(() => undefined);
  }
}

/** Returns the program of a command, and the script that it gets, if they are files with absolute paths. */
function listProgramFiles(command: readonly string[]): string[] {
  const [program = '', first = '', script = ''] = command;
  const words = first === '-c' ? [/^\s*(["']?)(.+?)\1(?:\s|$)/.exec(script)?.[2] ?? ''] : [program, first];
  return words.filter((word) => path.isAbsolute(word) && existsSync(word) && statSync(word).isFile()).map(followLinks);
}

/** Returns a local port under each name of this machine. */
function spell(host: string): string[] {
  const { port, isLocal } = parseHost(host);
  return isLocal && port !== undefined ? [...new Set([host, ...LOCAL_NAMES.map((name) => `${name}:${port}`)])] : [host];
}

/** Returns whether a local host is reachable only through the proxy, which clients skip for local hosts by default. */
function needsProxy(host: string, _index: number, hosts: readonly string[]): boolean {
  const isOpen = process.platform === 'darwin' && hosts.some(opensAllPorts);
  return parseHost(host).isLocal && !isRelayable(host) && !isOpen;
}

/** Leaves out the defaults for which the user has passed a value. */
function omitNames(defaults: Env, env: Env): Env {
  return Object.fromEntries(Object.entries(defaults).filter(([name]) => env[name] === undefined));
}

/** Returns a module for the process of the runtime, which tells nobody what it refuses. */
function createWatcher(runtime: string, file: string): string {
  const library = pathToFileURL(path.join(runtime, '../sandbox/sandbox-manager.js')).href;
  return `import { writeFileSync } from 'node:fs';
import { SandboxManager } from ${JSON.stringify(library)};
SandboxManager.getSandboxViolationStore().subscribe((all) =>
  writeFileSync(${JSON.stringify(file)}, all.map(({ line }) => line).join('\\n')));
`;
}

/** Returns the host and port of each valid URL. */
export function listHosts(urls: readonly (string | undefined)[]): string[] {
  return urls.flatMap((url) => {
    if (url === undefined || !URL.canParse(url)) return [];
    const { hostname, port, protocol } = new URL(url);
    return hostname === '' ? [] : [`${hostname}:${port || (protocol === 'http:' ? 80 : 443)}`];
  });
}

function findRuntime(): string | undefined {
  try {
    return createRequire(CODE_FOLDER).resolve(`${PACKAGE}/dist/cli.js`);
  } catch {
    return undefined;
  }
}
