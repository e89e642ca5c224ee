import { once } from 'node:events';
import { existsSync, mkdirSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readAddress } from '../../config/mcp/files.ts';
import { HOOK_FOLDER, STOPPED_FILE } from '../../integrations/hook/hook-server.ts';
import { PROGRAM } from '../../integrations/hook/launcher/this-mandate.ts';
import { endOnDemand } from '../../integrations/hook/on-demand.ts';
import {
  claimServerStart,
  findStartingServerPid,
  getBackgroundLogPath,
  spawnServer,
  START_FILE,
} from '../../integrations/hook/start-in-background.ts';

const POLL_MS = 100;
// Shorter than the minute that many clients wait.
const RESTART_MS = 45_000;
// The first start may have to download Temporal.
const LONGEST_START_MS = 200_000;

export interface ReachOptions {
  readonly dataFolder: string;
  /** Whether the pipe may start Mandate in the background. */
  readonly mayStart: boolean;
}

/** Thrown with a sentence for the model. */
class MandateUnavailable extends Error {}

/** Connects to Mandate, and starts it if necessary. After a lost connection, also waits for a restart by others. */
export async function reachMandate({ dataFolder, mayStart }: ReachOptions, wasConnected: boolean): Promise<Socket> {
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  // As after `mandate init --no-start`.
  const isManual = existsSync(join(hookFolder, 'hook.cjs')) && !existsSync(join(hookFolder, START_FILE));
  const beganMs = Date.now();
  let firstPid: number | undefined;
  for (;;) {
    const address = readAddress(dataFolder);
    const socket = address && (await tryConnect(address.socket));
    if (socket !== undefined) {
      endOnDemand(dataFolder);
      return socket;
    }
    const isStopped = existsSync(join(hookFolder, STOPPED_FILE));
    const starts = mayStart && !isManual && !isStopped && address?.isRestartable !== false;
    if (starts) {
      mkdirSync(hookFolder, { recursive: true, mode: 0o700 });
      if (claimServerStart(hookFolder)) spawnServer(PROGRAM, hookFolder);
    }
    const pid = findStartingServerPid(hookFolder);
    firstPid ??= pid;
    // A slow start is worth the wait, a failing one is not.
    const isStarting = pid !== undefined && pid === firstPid;
    const limitMs = isStarting ? LONGEST_START_MS : starts || (wasConnected && !isStopped) ? RESTART_MS : 0;
    if (Date.now() - beganMs >= limitMs) {
      const advice = starts ? `read ${getBackgroundLogPath(dataFolder)}` : 'run "mandate dev"';
      throw new MandateUnavailable(
        `Mandate is not running. Continue with other work, and tell the person who runs you to ${advice}.`,
      );
    }
    await sleep(POLL_MS);
  }
}

async function tryConnect(path: string): Promise<Socket | undefined> {
  const socket = connect(path);
  return once(socket, 'connect').then(
    () => socket,
    () => undefined,
  );
}
