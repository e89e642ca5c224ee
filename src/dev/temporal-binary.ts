import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { errorMessage } from '../contract/text.ts';
import { expandHome } from '../files/home.ts';
import { createFileOnce } from './make-once.ts';
import { listInstallMethodsToTry, type InstallMethod, type InstallOptions } from './temporal-install.ts';
import { toExecutableName, readCachedPin } from './temporal-pin.ts';

// The first version with standalone activities.
const OLDEST_SERVER = [1, 31] as const;

// From tools/temporal/download.mjs.
const LOGIN_REQUIRED = 'the proxy answered 407';
const PROXY_ADVICE =
  'Cannot download the Temporal server: your proxy requires a valid login (HTTP 407). ' +
  'Set HTTPS_PROXY to http://USER:PASSWORD@HOST:PORT, or set TEMPORAL_CLI_PATH to an installed `temporal` program.';

export interface TemporalBinary {
  readonly path: string;
  readonly source: 'TEMPORAL_CLI_PATH' | 'cache' | 'PATH' | InstallMethod['source'];
}

/**
 * Finds a `temporal` program with a supported server, or installs one. Order: TEMPORAL_CLI_PATH, the cache, the PATH,
 * the SDK's download, conda-forge, a build with Go.
 * @throws if TEMPORAL_CLI_PATH cannot be used, or if all sources fail. The message then lists each failure with its
 * remedy.
 */
export async function ensureTemporal(
  options: InstallOptions & { readonly cacheFolder: string; readonly ignoresPath?: boolean },
): Promise<TemporalBinary> {
  const { env, onProgress } = options;
  const explicit = env['TEMPORAL_CLI_PATH'];
  if (explicit) return { path: (await requireTemporalBinary(explicit)).path, source: 'TEMPORAL_CLI_PATH' };
  const pin = await readCachedPin(options.cacheFolder);
  const cached = path.join(pin.versionCacheFolder, toExecutableName('temporal'));
  // Programs are cached only after a successful version check.
  if (existsSync(cached)) return { path: cached, source: 'cache' };

  const failures: string[] = [];
  const trySource = async (name: string, remedy: string, work: () => Promise<unknown>): Promise<boolean> => {
    try {
      await work();
      return true;
    } catch (error) {
      failures.push(`  - ${name}: ${errorMessage(error)}. ${remedy}`);
      return false;
    }
  };
  const upgrade = 'Install a newer `temporal` program (https://docs.temporal.io/cli).';
  const checkPath = (): Promise<string> => requireSupportedServerVersion('temporal', env);
  if (!options.ignoresPath && (await trySource('temporal on the PATH', upgrade, checkPath)))
    return { path: 'temporal', source: 'PATH' };

  const source = await createFileOnce(cached, onProgress, async (target) => {
    for (const method of listInstallMethodsToTry(pin, options)) {
      const installSupported = async (): Promise<void> => {
        await method.install(target);
        await requireSupportedServerVersion(target, env);
      };
      if (await trySource(method.name, method.remedy, installSupported)) return method.source;
    }
    // The other downloads pass the same proxy, so their remedies would not help.
    if (failures.some((failure) => failure.includes(LOGIN_REQUIRED))) throw new Error(PROXY_ADVICE);
    throw new Error(
      [
        'Cannot start a Temporal server. Fix one of these problems:',
        '  - TEMPORAL_ADDRESS: not set. Set TEMPORAL_ADDRESS to the host:port of a running Temporal server.',
        '  - TEMPORAL_CLI_PATH: not set. Set TEMPORAL_CLI_PATH to the path of an installed `temporal` program.',
        ...failures,
      ].join('\n'),
    );
  });
  return { path: cached, source };
}

/**
 * Returns the absolute path of the program in TEMPORAL_CLI_PATH and the version of its server. Throws if the program
 * cannot be used.
 */
export async function requireTemporalBinary(
  configuredPath: string,
): Promise<{ readonly path: string; readonly server: string }> {
  const file = path.resolve(expandHome(configuredPath));
  const server = await requireSupportedServerVersion(file).catch((error: unknown) => {
    // No `cause`, because the CLI would print it a second time.
    throw new Error(
      `Can't use TEMPORAL_CLI_PATH "${configuredPath}": ${errorMessage(error)}. ` +
        'Point it to the `temporal` executable, or unset it to let Mandate find or install one.',
    );
  });
  return { path: file, server };
}

/**
 * Returns the version of the server in a `temporal` program. Distributions may leave out the version of the program.
 */
export async function requireSupportedServerVersion(program: string, env = process.env): Promise<string> {
  const { stdout } = await promisify(execFile)(program, ['--version'], { env, timeout: 15_000 }).catch(
    (cause: NodeJS.ErrnoException) => {
      const isMissing = cause.code === 'ENOENT';
      throw new Error(`the program does not ${isMissing ? 'exist' : 'run with --version'}`, { cause });
    },
  );
  const [, server, major, minor] = /\(Server ((\d+)\.(\d+)[^\s,)]*)/.exec(stdout) ?? [];
  if (server === undefined) throw new Error('the program does not print the version of its server with --version');
  const [oldestMajor, oldestMinor] = OLDEST_SERVER;
  if (Number(major) > oldestMajor || (Number(major) === oldestMajor && Number(minor) >= oldestMinor)) return server;
  throw new Error(
    `the program contains Temporal server ${server}, but Mandate needs ${OLDEST_SERVER.join('.')} or newer`,
  );
}
