import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { CODE_FOLDER } from '../../code-folder.ts';
import { getCacheFolder } from '../../config/cache-folder.ts';
import type { Config } from '../../config/config.ts';
import { prepareDataFolder } from '../../config/data-folder.ts';
import { isProcessAlive } from '../../dev/is-alive.ts';
import { describeMovedPorts, readSavedPorts } from '../../dev/stable-ports.ts';
import { HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';
import {
  findStartingServerPid,
  getBackgroundLogPath,
  readStartError,
  spawnServer,
} from '../../integrations/hook/start-in-background.ts';
import { CommandError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { findRunningPageServer } from './running-server.ts';
import { createWaitNotice } from './wait-notice.ts';

const MANDATE = fileURLToPath(new URL('../bin/mandate.js', CODE_FOLDER));
const POLL_MS = 50;

/** Starts Mandate in the background with `variables`, and waits until it is ready. Throws if it ends before. */
export async function startDetached({ dataFolder }: Config, variables: NodeJS.ProcessEnv): Promise<void> {
  await prepareDataFolder(dataFolder, printToStderr);
  // The first start may have to install Temporal, whose progress the user should see.
  const { ensureTemporal } = await import('../../dev/temporal-binary.ts');
  await ensureTemporal({
    env: process.env,
    cacheFolder: getCacheFolder(process.env),
    onProgress: printToStderr,
  });
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  mkdirSync(hookFolder, { recursive: true, mode: 0o700 });
  const portsBefore = await readSavedPorts(dataFolder);
  const pid = findStartingServerPid(hookFolder) ?? spawnServer(MANDATE, hookFolder, variables).pid ?? 0;
  const log = getBackgroundLogPath(dataFolder);
  const explainWait = createWaitNotice(`Waiting for Mandate (process ${pid}) to start. Its log is ${log}`);
  for (; ; await sleep(POLL_MS)) {
    // Read first: of two servers that start together, one ends when the other is ready.
    const isStarting = isProcessAlive(pid);
    if ((await findRunningPageServer(dataFolder)) !== undefined) break;
    explainWait();
    if (isStarting) continue;
    throw new CommandError('NoServer', `Mandate could not start in the background.\n${readStartError(dataFolder)}`, {
      hint: `See ${log}, or start it in the foreground with: mandate dev`,
    });
  }
  // The server only says this in its log.
  for (const line of await describeMovedPorts(dataFolder, portsBefore)) printToStderr(line);
}
