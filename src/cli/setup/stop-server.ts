import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Config } from '../../config/config.ts';
import { isProcessAlive } from '../../dev/is-alive.ts';
import { HOOK_FOLDER, STOPPED_FILE } from '../../integrations/hook/hook-server.ts';
import { findStartingServerPid } from '../../integrations/hook/start-in-background.ts';
import { withOptionalStore } from '../access/store.ts';
import { listRunningActions, runningActionsText } from '../dispatch/running-actions.ts';
import { printToStderr } from '../output.ts';
import { findRunningPageServer } from './running-server.ts';

const POLL_MS = 100;
const FIRST_NOTICE_MS = 3_000;
const NOTICE_EVERY_MS = 60_000;

/**
 * Stops the server, even while it is starting, and waits until it has ended. Hooks do not start it again until people
 * do. Returns false if no server is running.
 */
export async function stopRunningServer(config: Config): Promise<boolean> {
  const { dataFolder } = config;
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  const pid = (await findRunningPageServer(dataFolder))?.pid ?? findStartingServerPid(hookFolder);
  if (pid === undefined) return false;
  writeFileSync(join(hookFolder, STOPPED_FILE), '');
  process.kill(pid, 'SIGTERM');

  for (let noticeAtMs = performance.now() + FIRST_NOTICE_MS; isProcessAlive(pid); await sleep(POLL_MS)) {
    if (performance.now() < noticeAtMs) continue;
    printToStderr(await explainSlowStop(pid, config));
    noticeAtMs = performance.now() + NOTICE_EVERY_MS;
  }
  return true;
}

async function explainSlowStop(pid: number, config: Config): Promise<string> {
  // Stopping must also work when the database doesn't.
  const running = (await withOptionalStore(config, listRunningActions).catch(() => undefined)) ?? [];
  if (running.length === 0) return `Waiting for Mandate (process ${pid}) to finish its work and stop ...`;
  return [
    runningActionsText(running),
    `Mandate stops when they finish or time out. To stop it now, and leave their outcome unknown, run: kill -9 ${pid}`,
  ].join('\n');
}
