import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { mkdir, open, readFile, rm } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { killProcessGroup } from '../lib/process-group.ts';
import { keepLogBounded, rotateIfFull } from './rotate-log.ts';

const LAST_LINES = 12;

// The shell becomes the program. Its helper reads from a pipe that this process holds open. When this process ends, even
// if it is killed, the pipe closes and the helper kills the process group. While the helper runs, the system cannot
// assign the group's ID to other processes. The shell must be spawned with `detached`, to get a group of its own.
export const END_WITH_PARENT = `
exec 3<&0
( read -r _ <&3; kill -KILL -$$ ) >/dev/null 2>&1 &
exec "$@" </dev/null 3<&-`;

// Only this user may read the server's files.
const SUPERVISED = `umask 077${END_WITH_PARENT}`;

/**
 * A program that ends when this process ends, even if this process is killed. It does not receive Ctrl-C from the
 * terminal.
 */
export interface ServerProcess {
  readonly pid: number;
  hasEnded(): boolean;
  /** The exit code, or null if a signal ended the program. Waiting for it does not keep this process running. */
  readonly ended: Promise<number | null>;
  lastLines(): Promise<string>;
  /**
   * Kills the program, because a graceful stop of a server takes a second. The server has stored everything that it
   * acknowledged. Can be called repeatedly.
   */
  stop(): Promise<void>;
}

/**
 * Starts a program and appends its output to `logFile` (default: a temporary file, removed on stop). Throws if no
 * process can be created. Except on Windows, a missing program does not throw but ends with exit code 127.
 */
export async function spawnProcessEndingWithParent(
  program: string,
  args: readonly string[],
  options: { logFile?: string | undefined; env?: NodeJS.ProcessEnv; cwd?: string | undefined } = {},
): Promise<ServerProcess> {
  const logPath = options.logFile ?? join(tmpdir(), `mandate-server-${randomUUID()}.log`);
  await mkdir(dirname(logPath), { recursive: true });
  // A program that fails at every start never lives until the first periodic check.
  await rotateIfFull(logPath);
  const log = await open(logPath, 'a', 0o600);
  const { size: logStart } = await log.stat();
  // Windows has neither this shell nor process groups. There, the program ends only if this process exits normally.
  const hasProcessGroup = process.platform !== 'win32';
  const child = spawn(
    hasProcessGroup ? '/bin/sh' : program,
    hasProcessGroup ? ['-c', SUPERVISED, 'sh', program, ...args] : args,
    {
      detached: hasProcessGroup,
      windowsHide: true,
      env: options.env ?? process.env,
      cwd: options.cwd,
      stdio: ['pipe', log.fd, log.fd],
    },
  );
  const ended = new Promise<number | null>((resolve) => void child.once('exit', resolve));
  try {
    await once(child, 'spawn');
  } finally {
    await log.close();
  }

  if (options.logFile !== undefined) {
    const stopRotating = keepLogBounded(logPath);
    void ended.then(stopRotating);
  }

  const dispose = (): void => {
    killProcessGroup(child, 'SIGKILL');
    if (options.logFile === undefined) rmSync(logPath, { force: true });
  };
  process.once('exit', dispose);
  // Neither the program nor its pipe keeps this process running.
  child.unref();
  (child.stdin as Socket).unref();

  let stopping: Promise<void> | undefined;
  const killThenRemoveTemporaryLog = async (): Promise<void> => {
    process.off('exit', dispose);
    child.ref();
    killProcessGroup(child, 'SIGKILL');
    await ended;
    if (options.logFile === undefined) await rm(logPath, { force: true });
  };

  return {
    pid: child.pid as number,
    ended,
    hasEnded: () => child.exitCode !== null || child.signalCode !== null,
    lastLines: async () => {
      const whole = await readFile(logPath);
      const wasRotated = whole.length < logStart;
      const written = whole.subarray(wasRotated ? 0 : logStart).toString();
      return written.trimEnd().split('\n').slice(-LAST_LINES).join('\n');
    },
    stop: () => (stopping ??= killThenRemoveTemporaryLog()),
  };
}
