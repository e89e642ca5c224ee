import type { ChildProcess } from 'node:child_process';
import { closeSync, existsSync, openSync, rmSync, statSync, truncateSync, writeFileSync, writeSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isProcessAlive } from '../../dev/is-alive.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { findRunningHookServer, STARTING_FILE, STOPPED_FILE } from './hook-server.ts';
import { markOnDemand } from './on-demand.ts';

/**
 * Name of the file with the path of Mandate's program, in the folder of the hooks. It is missing if people start
 * Mandate themselves.
 */
export const START_FILE = 'start.json';

export interface StartFile {
  readonly program: string;
}

/** How long a server in the background runs without use. */
export const BACKGROUND_IDLE_HOURS = 24;

// Until something else than a hook uses it.
const ON_DEMAND_IDLE_HOURS = 1;
const IMPORTING_FILE = 'importing';
const IMPORT_AGAIN_MS = 60_000;
const RETRY_AFTER_MS = 10_000;
// The first start may have to download or build Temporal.
const LONGEST_START_MS = 15 * 60_000;
const MAX_LOG_BYTES = 5_000_000;
// The first line that each start adds to the log.
const START_LINE = 'Starting in the background.\n';
const CAUSE_LINES = 15;

// The client's environment has the key of its model, and settings of the project such as DATABASE_URL.
const NEEDED_SETTING =
  /^(?:PATH|HOME|USER|LOGNAME|LANG|LC_\w+|TZ|TMPDIR|XDG_\w+|GO\w+|NODE_EXTRA_CA_CERTS|SSL_CERT_\w+|(?:HTTPS?|NO|ALL)_PROXY|TEMPORAL_CLI_PATH|OTEL_\w+|MANDATE_(?!TOKEN|URL|AGENT_KEY)\w+|TEMP|TMP|PATHEXT|COMSPEC|SYSTEMROOT|SYSTEMDRIVE|USERNAME|USERPROFILE|APPDATA|LOCALAPPDATA|PROGRAMDATA)$/i;
// The server runs in another folder, where a relative path would name another file.
const PATH_SETTING = /^MANDATE_(?:CONFIG|RULES|REGISTRIES|CACHE|\w+_FILE)$/;

export function getBackgroundLogPath(dataFolder: string): string {
  return join(dataFolder, 'dev.log');
}

/** Returns false if `mandate init` did not record how to start Mandate, or if people have stopped it. */
export function mayStartServer(hookFolder: string): boolean {
  return existsSync(join(hookFolder, START_FILE)) && !existsSync(join(hookFolder, STOPPED_FILE));
}

/**
 * Starts Mandate in the background, unless another hook is starting it. Returns false if hooks may not, or if the
 * program is gone. `gonePid` is an announced process that turned out not to be the server.
 */
export function startInBackground(hookFolder: string, gonePid?: number): boolean {
  const program = mayStartServer(hookFolder) ? findProgram(hookFolder) : undefined;
  if (program === undefined) return false;
  if (!claimServerStart(hookFolder)) return true;
  // It may have become ready in the meantime.
  const running = findRunningHookServer(hookFolder);
  if (running !== undefined && running.pid !== gonePid) {
    rmSync(join(hookFolder, STARTING_FILE), { force: true });
    return true;
  }
  markOnDemand(hookFolder, spawnServer(program, hookFolder, {}, ON_DEMAND_IDLE_HOURS).pid ?? 0);
  return true;
}

/** Has a short command move the calls that hooks have saved into the database. It starts neither Mandate nor Temporal. */
export function importInBackground(hookFolder: string): void {
  const program = findProgram(hookFolder);
  const marker = join(hookFolder, IMPORTING_FILE);
  if (program === undefined || (existsSync(marker) && Math.abs(readAgeMs(marker)) < IMPORT_AGAIN_MS)) return;
  writeFileSync(marker, String(process.pid));
  // Each command that reads the database imports them first.
  spawnDetached([program, 'runs', '--sessions', '--limit', '1'], dirname(hookFolder), {}, 'ignore');
}

function findProgram(hookFolder: string): string | undefined {
  const { program = '' } = JSON.parse(readOptionalText(join(hookFolder, START_FILE)) || '{}') as Partial<StartFile>;
  return existsSync(program) ? program : undefined;
}

/** Starts Mandate as a process that outlives this one, with the needed settings and `variables`. */
export function spawnServer(
  program: string,
  hookFolder: string,
  variables: NodeJS.ProcessEnv = {},
  idleHours = BACKGROUND_IDLE_HOURS,
): ChildProcess {
  const dataFolder = dirname(hookFolder);
  const logFile = getBackgroundLogPath(dataFolder);
  if (existsSync(logFile) && statSync(logFile).size > MAX_LOG_BYTES) truncateSync(logFile);
  const log = openSync(logFile, 'a', 0o600);
  writeSync(log, START_LINE);
  const child = spawnDetached([program, 'dev', '--idle-timeout', `${idleHours}h`], dataFolder, variables, log);
  closeSync(log);
  writeFileSync(join(hookFolder, STARTING_FILE), String(child.pid ?? ''));
  return child;
}

function spawnDetached(
  args: readonly string[],
  dataFolder: string,
  variables: NodeJS.ProcessEnv,
  log: number | 'ignore',
): ChildProcess {
  const settings = Object.entries(process.env)
    .filter(([name]) => NEEDED_SETTING.test(name))
    // Only a person who starts `mandate dev` may waive the proofs that a folder requires.
    .filter(([name, value]) => name !== 'MANDATE_TRUST_NAMESPACE' || value !== 'yes')
    .map(([name, value = '']) => [name, PATH_SETTING.test(name) && /^[^~]/.test(value) ? resolve(value) : value]);
  const { spawn } = process.getBuiltinModule('node:child_process');
  const child = spawn(process.execPath, args, {
    cwd: dataFolder,
    env: {
      ...variables,
      ...Object.fromEntries(settings),
      MANDATE_DATA: dataFolder,
    },
    detached: true,
    // Standard output has a link that signs in, which agents must not find in the log.
    stdio: ['ignore', 'ignore', log],
    windowsHide: true,
  });
  child.on('error', () => undefined);
  child.unref();
  return child;
}

/** Returns whether this process may start the server. If two may, the second server ends by itself. */
export function claimServerStart(hookFolder: string): boolean {
  const file = join(hookFolder, STARTING_FILE);
  try {
    writeFileSync(file, '', { flag: 'wx', mode: 0o600 });
    return true;
  } catch {
    if (readAgeMs(file) < RETRY_AFTER_MS || findStartingServerPid(hookFolder) !== undefined) return false;
    rmSync(file, { force: true });
    return claimServerStart(hookFolder);
  }
}

/** Returns the process ID of a server that is starting in the background. */
export function findStartingServerPid(hookFolder: string): number | undefined {
  const file = join(hookFolder, STARTING_FILE);
  if (readAgeMs(file) > LONGEST_START_MS) return undefined;
  const pid = Number(readOptionalText(file));
  return isProcessAlive(pid) ? pid : undefined;
}

/** Marks the start of this process as complete although it serves nothing, because another server does. */
export function releaseServerStart(hookFolder: string): void {
  const file = join(hookFolder, STARTING_FILE);
  if (readOptionalText(file) === String(process.pid)) rmSync(file, { force: true });
}

/** Returns the cause if the last start in the background ended before it was ready, and no server runs. */
export function findFailedStart(hookFolder: string): string | undefined {
  const pid = Number(readOptionalText(join(hookFolder, STARTING_FILE)));
  if (!(pid > 0) || isProcessAlive(pid) || existsSync(join(hookFolder, STOPPED_FILE))) return undefined;
  return findRunningHookServer(hookFolder) === undefined ? readStartError(dirname(hookFolder)) : undefined;
}

/** Returns the error of the last start from the log, or else the last lines of that start. */
export function readStartError(dataFolder: string): string {
  const logged = readOptionalText(getBackgroundLogPath(dataFolder)).split(START_LINE).at(-1) ?? '';
  const lines = logged.trim().split('\n');
  const first = lines.findIndex((line) => line.startsWith('mandate: '));
  const cause = first < 0 ? lines.slice(-CAUSE_LINES) : lines.slice(first, first + CAUSE_LINES);
  return cause.map((line) => line.replace(/^mandate: /, '')).join('\n') || 'Its process ended without a message.';
}

/** Returns 0 for a missing file, because the server and other hooks remove theirs at any time. */
function readAgeMs(file: string): number {
  const stats = statSync(file, { throwIfNoEntry: false });
  return stats === undefined ? 0 : Date.now() - stats.mtimeMs;
}
