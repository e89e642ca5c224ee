import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isProcessAlive } from '../../dev/is-alive.ts';
import {
  findRunningHookServer,
  HOOK_FOLDER,
  isAnswering,
  STOPPED_FILE,
  wakeServer,
} from '../../integrations/hook/hook-server.ts';
import { findStartingServerPid } from '../../integrations/hook/start-in-background.ts';

/** The process of `mandate dev` or `mandate serve` for a data folder. */
export interface RunningServer {
  readonly pid: number;
  readonly page: string;
}

const ANSWER_TIMEOUT_MS = 5_000;
const WAKE_AFTER_MS = 500;
const POLL_MS = 100;

/** Finds the server that serves the page of a data folder. With `wakes`, continues it if it is suspended. */
export async function findRunningPageServer(
  dataFolder: string,
  { wakes = true } = {},
): Promise<RunningServer | undefined> {
  const server = findRunningHookServer(join(dataFolder, HOOK_FOLDER));
  if (server === undefined) return undefined;
  const timer = wakes ? setTimeout(() => wakeServer(server), WAKE_AFTER_MS) : undefined;
  const isRunning = await isAnswering(server, ANSWER_TIMEOUT_MS);
  clearTimeout(timer);
  return isRunning ? { pid: server.pid, page: new URL(server.url).origin } : undefined;
}

/**
 * Stops the server, even while it is starting, and waits until it has ended. Hooks do not start it again until people
 * do. Returns false if no server is running.
 */
export async function stopRunningServer(dataFolder: string): Promise<boolean> {
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  const pid = (await findRunningPageServer(dataFolder))?.pid ?? findStartingServerPid(hookFolder);
  if (pid === undefined) return false;
  writeFileSync(join(hookFolder, STOPPED_FILE), '');
  process.kill(pid, 'SIGTERM');
  while (isProcessAlive(pid)) await sleep(POLL_MS);
  return true;
}
