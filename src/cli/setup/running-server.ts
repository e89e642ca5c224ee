import { join } from 'node:path';
import { findRunningHookServer, HOOK_FOLDER, isAnswering, wakeServer } from '../../integrations/hook/hook-server.ts';

/** The process of `mandate dev` or `mandate serve` for a data folder. */
export interface RunningServer {
  readonly pid: number;
  readonly page: string;
}

const ANSWER_TIMEOUT_MS = 5_000;
const WAKE_AFTER_MS = 500;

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
