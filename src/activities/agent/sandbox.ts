import { execFile } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { listLoginFiles, listMovedPaths } from '../../files/client-places.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { CODE_FOLDER } from '../../code-folder.ts';
import type { AgentSpec } from '../../contract/run/pipeline.ts';
import { errorMessage } from '../../contract/text.ts';
import type { StartOptions } from './command/process.ts';
import { findProgram } from '../../lib/find-program.ts';
import { cacheVariables, CREDENTIALS, REGISTRIES } from './sandbox-lists.ts';

type Env = Readonly<Record<string, string | undefined>>;

/** How a program is started, with or without the sandbox. */
export type ProgramLaunch = Pick<StartOptions, 'command' | 'cwd' | 'env' | 'ownsDescendants'>;

/** What a program in the sandbox may use. It can read everything else except `hidden` and credentials. */
export interface Confinement {
  readonly write: readonly string[];
  /** Paths inside hidden folders that the program may read. */
  readonly read: readonly string[];
  readonly hidden: readonly string[];
  /** Hosts besides the package registries, each with an optional port. */
  readonly hosts: readonly string[];
  /** The folder for the caches of package managers. */
  readonly cache: string;
}

const PACKAGE = '@anthropic-ai/sandbox-runtime';
const LINUX_PROGRAMS = { bwrap: 'bubblewrap', socat: 'socat', rg: 'ripgrep' };
const SCRATCH_PREFIX = 'mandate-box-';
// The runtime exits with 0 if SIGTERM has ended its program. So success crosses it as another code.
const INSIDE = 'cd "$0" && "$@"; code=$?; case $code in 0) exit 200 ;; 200) exit 1 ;; esac; exit $code';
const OUTSIDE = '"$@"; code=$?; case $code in 200) exit 0 ;; 0) exit 143 ;; esac; exit $code';
const LOOPBACK = /^(?:localhost|127\.|\[::1\])/;

export function isSandboxed({ sandbox }: Pick<AgentSpec, 'sandbox'>): boolean {
  return sandbox !== undefined && sandbox !== false;
}

/** Returns the confinement of a program that writes one folder and reads some artifacts. */
export function confineTo(
  folder: string,
  artifacts: readonly { readonly path: string }[],
  { dataFolder, hostEnv }: { readonly dataFolder: string; readonly hostEnv: Env },
): Confinement {
  const logins = listLoginFiles((place) => listMovedPaths(place, hostEnv));
  const hidden = [dataFolder, hostEnv['MANDATE_CONFIG'], ...logins].flatMap((each) =>
    each ? [path.resolve(each)] : [],
  );
  return { write: [folder], read: artifacts.map((each) => each.path), hidden, hosts: [], cache: `${folder}.cache` };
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
    return `The sandbox cannot start (${said}). Allow bubblewrap to create user namespaces; on Ubuntu, that needs an AppArmor profile.`;
  }
}

/** Calls `use` with a launch inside the sandbox if the agent has one, and otherwise with the launch itself. */
export async function withSandbox<T>(
  agent: Pick<AgentSpec, 'sandbox'>,
  launch: ProgramLaunch,
  confinement: Confinement,
  use: (launch: ProgramLaunch) => Promise<T>,
): Promise<T> {
  if (!isSandboxed(agent)) return use(launch);
  const runtime = findRuntime();
  if (runtime === undefined) throw new Error(await findSandboxFault(launch.env));
  // The path is short, because programs create sockets in it.
  const scratch = await realpath(await mkdtemp(path.join(tmpdir(), SCRATCH_PREFIX)));
  try {
    const tmp = path.join(scratch, 'tmp');
    await Promise.all([mkdir(tmp), mkdir(confinement.cache, { recursive: true })]);
    const home = launch.env['HOME'] ?? homedir();
    const registry = launch.env['npm_config_registry'] ?? readNpmRegistry(home);
    const declared = typeof agent.sandbox === 'object' ? agent.sandbox.hosts : [];
    const hosts = [...confinement.hosts, ...declared, ...listHosts([registry])];
    const settings = path.join(scratch, 'settings.json');
    const write = [...confinement.write, confinement.cache, tmp];
    await writeFile(settings, JSON.stringify(await createSettings({ ...confinement, hosts, write }, home)));
    const inside = {
      // Version managers link to their programs from /run, which is hidden.
      PATH: resolveExisting((launch.env['PATH'] ?? '').split(path.delimiter)).join(path.delimiter),
      TMPDIR: tmp,
      CLAUDE_CODE_TMPDIR: tmp,
      ...cacheVariables(confinement.cache),
      ...(registry !== undefined && { npm_config_registry: registry }),
      // The sandbox has a loopback of its own. That of the machine is only reachable through the proxy.
      ...(hosts.some((host) => LOOPBACK.test(host)) && { NO_PROXY: '', no_proxy: '' }),
    };
    const variables = Object.entries(inside).map(([name, value]) => `${name}=${value}`);
    const enter = ['sh', '-c', INSIDE, launch.cwd, ...launch.command];
    return await use({
      command: [
        'sh',
        '-c',
        OUTSIDE,
        'sh',
        process.execPath,
        runtime,
        '--settings',
        settings,
        '--',
        'env',
        ...variables,
        ...enter,
      ],
      // The runtime creates placeholder files in its working folder, which must not become part of the agent's work.
      cwd: scratch,
      env: { ...launch.env, TMPDIR: scratch },
      ownsDescendants: true,
    });
  } finally {
    await rm(scratch, { recursive: true, force: true }).catch(() => undefined);
  }
}

/** Returns the host and port of each valid URL. */
export function listHosts(urls: readonly (string | undefined)[]): string[] {
  return urls.flatMap((url) => {
    if (url === undefined || !URL.canParse(url)) return [];
    const { hostname, port, protocol } = new URL(url);
    return hostname === '' ? [] : [`${hostname}:${port || (protocol === 'http:' ? 80 : 443)}`];
  });
}

async function createSettings({ write, read, hidden, hosts }: Confinement, home: string): Promise<object> {
  const credentials = CREDENTIALS.map((name) => path.join(home, name));
  const closed = resolveExisting([...hidden, ...credentials, ...(await listSockets())]);
  return {
    // Hooks and many tools need Unix sockets, so those of the machine are hidden instead.
    network: { allowedDomains: [...REGISTRIES, ...hosts], deniedDomains: [], ...allowSockets([...write, ...read]) },
    filesystem: {
      denyRead: closed,
      allowRead: [
        ...resolveExisting([...read, ...write]),
        ...['/run/current-system'].filter((each) => existsSync(each)),
      ],
      allowWrite: resolveExisting(write),
      denyWrite: [],
    },
  };
}

/** The runtime mounts a path only where it really is. */
function resolveExisting(paths: readonly string[]): string[] {
  return paths.flatMap((each) => (!path.isAbsolute(each) ? [each] : existsSync(each) ? [realpathSync(each)] : []));
}

function allowSockets(folders: readonly string[]): object {
  return process.platform === 'linux'
    ? { allowAllUnixSockets: true }
    : { allowUnixSockets: folders, allowLocalBinding: false };
}

/** Returns where programs such as Docker, systemd, databases and the SSH agent listen, which would act for the agent. */
async function listSockets(): Promise<string[]> {
  if (process.platform !== 'linux') return [];
  const table = await readFile('/proc/net/unix', 'utf8').catch(() => '');
  const paths = new Set(table.match(/(?<= )\/.+$/gm));
  // The sockets of other runs come and go, and those of their hooks need a secret.
  return ['/run', ...[...paths].filter((each) => !/^\/(?:var\/)?run\/|\/mandate-(?:box|hook)-/.test(each))];
}

/** The file itself is hidden, because it may hold a token for publishing. */
function readNpmRegistry(home: string): string | undefined {
  const text = readOptionalText(path.join(home, '.npmrc'));
  return /^\s*registry\s*=\s*"?([^\s"@]+)"?\s*$/m.exec(text)?.[1];
}

function findRuntime(): string | undefined {
  try {
    return createRequire(CODE_FOLDER).resolve(`${PACKAGE}/dist/cli.js`);
  } catch {
    return undefined;
  }
}
