import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createKillScript } from '../agent-runtime/command/descendants.ts';

const MARK_PREFIX = 'programs-';

// The input ends when this process does, even if it is killed.
const WATCHDOG = `read -r _; ${createKillScript(MARK_PREFIX)}; rm -rf -- "$1"`;

export interface TemporaryFolder {
  readonly path: string;
  /** Marks the programs that get these variables, and their descendants. Agents and checks all inherit the PATH. */
  markPrograms(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv;
  /** Kills the marked programs, and removes the folder. */
  remove(): Promise<void>;
}

/** Creates a folder that is also removed, with its marked programs, when this process ends. Not so on Windows. */
export async function createTemporaryFolder(searchPath = ''): Promise<TemporaryFolder> {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-testing-'));
  const id = randomUUID();
  const mark = path.join(folder, MARK_PREFIX + id);
  const runWatchdog = process.platform === 'win32' ? undefined : startWatchdog(folder, id, searchPath);
  return {
    path: folder,
    markPrograms: (env) => ({ ...env, PATH: [env['PATH'], mark].filter(Boolean).join(path.delimiter) }),
    async remove() {
      await runWatchdog?.();
      await rm(folder, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}

/** Returns the function that makes the watchdog act at once. */
function startWatchdog(folder: string, id: string, searchPath: string): () => Promise<unknown> {
  const watchdog = spawn('/bin/sh', ['-c', WATCHDOG, 'sh', folder, id], {
    cwd: '/',
    env: { PATH: `/usr/bin:/bin:${searchPath}` },
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const ended = new Promise((resolve) => watchdog.once('exit', resolve).once('error', resolve));
  const input = watchdog.stdin as Socket;
  input.on('error', () => undefined).unref();
  watchdog.unref();
  return () => {
    watchdog.ref();
    input.end();
    return ended;
  };
}
