import { existsSync } from 'node:fs';
import { readdir, rename } from 'node:fs/promises';
import path from 'node:path';
import { toExecutableName, type TemporalPin } from './temporal-pin.ts';
import { spawnProcessEndingWithParent } from './temporal-process.ts';

export interface InstallOptions {
  readonly env: NodeJS.ProcessEnv;
  /** Receives a line at the start of each attempt and every ten seconds. */
  readonly onProgress: (line: string) => void;
}

export interface InstallMethod {
  readonly source: 'download' | 'conda-forge' | 'build';
  readonly name: string;
  /** Advice for the user if the installation fails. */
  readonly remedy: string;
  /** Writes the program to `target`. Throws if this fails or exceeds the time limit. */
  install(target: string): Promise<void>;
}

const REPORT_EVERY_MS = 10_000;
// Enough for 60 MB over a slow connection.
const DOWNLOAD_LIMIT_SECONDS = 300;
// A build takes 4 to 11 minutes on two cores.
const BUILD_LIMIT_SECONDS = 1_800;

// The first release with server 1.31.
const CONDA_PACKAGE = 'temporalio-cli>=1.7';
const CONDA_MANAGERS = ['micromamba', 'mamba', 'conda', 'pixi'] as const;

/** Returns the methods in the order in which to try them. */
export function listInstallMethodsToTry(pin: TemporalPin, options: InstallOptions): InstallMethod[] {
  const managers = CONDA_MANAGERS.filter((manager) => isOnPath(manager, options.env));
  return [
    {
      source: 'download',
      name: "download by Temporal's SDK",
      remedy: 'Allow connections to temporal.download, or set HTTPS_PROXY.',
      install: (target) => downloadWithSdk(target, pin, options),
    },
    ...(managers.length === 0 ? [undefined] : managers).map((manager): InstallMethod => ({
      source: 'conda-forge',
      name: manager === undefined ? 'conda-forge' : `conda-forge with ${manager}`,
      remedy:
        manager === undefined
          ? 'Install micromamba (https://mamba.readthedocs.io).'
          : 'Allow connections to conda.anaconda.org in your firewall or proxy, then try again.',
      install: (target) => installWithConda(manager, target, options),
    })),
    {
      source: 'build',
      name: 'build with Go',
      remedy: `Install Go ${pin.goVersion} or newer (https://go.dev/dl), and allow Go to download modules.`,
      install: (target) => buildWithGo('github.com/temporalio/cli/cmd/temporal', target, pin, options),
    },
  ];
}

async function downloadWithSdk(target: string, pin: TemporalPin, options: InstallOptions): Promise<void> {
  const folder = path.dirname(target);
  const script = [path.join(pin.moduleFolder, 'download.mjs'), folder, `v${pin.cliVersion}`];
  const what = 'Downloading the Temporal server from temporal.download';
  const failure = await runInstallCommand(what, process.execPath, script, options, {
    limitSeconds: DOWNLOAD_LIMIT_SECONDS,
  }).catch((error: unknown) => error);
  // The script also fails if the downloaded server does not start. Only the downloaded file matters here.
  await rename(path.join(folder, toExecutableName(`temporal-v${pin.cliVersion}`)), target).catch((missing: unknown) => {
    throw failure ?? missing;
  });
}

async function installWithConda(
  manager: (typeof CONDA_MANAGERS)[number] | undefined,
  target: string,
  options: InstallOptions,
): Promise<void> {
  if (manager === undefined) throw new Error(`none of ${CONDA_MANAGERS.join(', ')} is on the PATH`);
  const folder = path.join(path.dirname(target), manager);
  const isPixi = manager === 'pixi';
  const args = isPixi
    ? ['global', 'install', '--channel', 'conda-forge', CONDA_PACKAGE]
    : ['create', '--yes', '--prefix', folder, '--override-channels', '--channel', 'conda-forge', CONDA_PACKAGE];
  const env = isPixi ? { ...options.env, PIXI_HOME: folder } : options.env;
  const what = `Installing the Temporal server from conda-forge with ${manager}`;
  await runInstallCommand(what, manager, args, { ...options, env }, { limitSeconds: DOWNLOAD_LIMIT_SECONDS });
  // Pixi's folder `bin` contains only launchers.
  const installed = isPixi ? path.join(folder, 'envs') : folder;
  const program = path.join('bin', toExecutableName('temporal'));
  const files = await readdir(installed, { recursive: true });
  const found = files.find((file) => file === program || file.endsWith(path.sep + program));
  if (found === undefined) throw new Error(`the package ${CONDA_PACKAGE} has no ${program}`);
  await rename(path.join(installed, found), target);
}

/**
 * Builds `goPackage` of the pinned module and writes it to `target`. Go verifies all modules against the committed
 * go.sum.
 */
export async function buildWithGo(
  goPackage: string,
  target: string,
  pin: TemporalPin,
  { env, onProgress }: InstallOptions,
): Promise<void> {
  const flags = `-s -w -X github.com/temporalio/cli/internal/temporalcli.Version=${pin.cliVersion}`;
  const args = ['build', '-mod=readonly', '-trimpath', '-ldflags', flags, '-o', target, goPackage];
  const options = { env: { ...env, CGO_ENABLED: '0', GOWORK: 'off' }, onProgress };
  const limits = { cwd: pin.moduleFolder, limitSeconds: BUILD_LIMIT_SECONDS };
  await runInstallCommand(
    `Building ${path.basename(target)} with Go, which takes minutes`,
    'go',
    args,
    options,
    limits,
  );
}

/**
 * Runs a program, which ends with this process. Throws an error with the program's last lines if it fails or exceeds
 * its time limit.
 */
async function runInstallCommand(
  progressText: string,
  program: string,
  args: readonly string[],
  { env, onProgress }: InstallOptions,
  { limitSeconds, cwd }: { readonly limitSeconds: number; readonly cwd?: string },
): Promise<void> {
  if (!path.isAbsolute(program) && !isOnPath(program, env)) throw new Error(`there is no \`${program}\` on the PATH`);
  const began = Date.now();
  const getElapsedSeconds = (): number => Math.round((Date.now() - began) / 1_000);
  onProgress(`${progressText} (only the first time)`);
  const child = await spawnProcessEndingWithParent(program, args, { env, cwd });
  const timer = setInterval(() => {
    onProgress(`${progressText}: ${getElapsedSeconds()} s`);
    if (getElapsedSeconds() >= limitSeconds) void child.stop();
  }, REPORT_EVERY_MS);
  try {
    if ((await child.ended) === 0) return;
    if (getElapsedSeconds() >= limitSeconds) throw new Error(`the installation took longer than ${limitSeconds} s`);
    const lines = (await child.lastLines()).split('\n').map((line) => line.trim());
    // Package managers print advice after their errors.
    const errors = lines.filter((line) => /error/i.test(line));
    throw new Error(`the installation failed: ${(errors.length > 0 ? errors : lines).slice(-3).join(' | ')}`);
  } finally {
    clearInterval(timer);
    await child.stop();
  }
}

function isOnPath(program: string, env: NodeJS.ProcessEnv): boolean {
  const folders = (env['PATH'] ?? '').split(path.delimiter);
  return folders.some((folder) => existsSync(path.join(folder, toExecutableName(program))));
}
