import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatAddress, parseAddress } from '../../config/address.ts';
import type { Config } from '../../config/config.ts';
import { prepareDataFolder } from '../../config/data-folder.ts';
import { errorMessage } from '../../contract/text.ts';
import { isProcessAlive } from '../../dev/is-alive.ts';
import { findLastingPort } from '../../dev/lasting-port.ts';
import {
  findOuterHost,
  readSharing,
  readSharingState,
  saveSharing,
  saveSharingState,
  type Sharing,
} from '../../dev/sharing.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import type { Listener, PageServer } from '../../server/server.ts';
import { CommandError, usageError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { createWaitNotice } from './wait-notice.ts';

export const DEFAULT_LISTEN = '0.0.0.0:8320';

export const TLS_ADVICE =
  "The shared address isn't encrypted, so only use it on a network that you trust. For TLS, put a proxy or a tunnel in front of it, and set page.url.";

const FOLLOW_EVERY_MS = 1_000;
const POLL_MS = 50;
const FOLLOWED_WITHIN_MS = 60_000;

/** Stores the choice of `--listen` or `--no-listen` for the running server and all later ones. */
export async function chooseSharing({ dataFolder }: Config, listen: string | boolean): Promise<void> {
  if (listen === false) return saveSharing(dataFolder, undefined);
  const address = parseAddress(listen === true ? DEFAULT_LISTEN : listen);
  if (address === undefined) {
    const message = `--listen ${quoteInvalidValue(String(listen))} is invalid: use HOST:PORT, such as ${DEFAULT_LISTEN}.`;
    throw usageError(message, { field: 'listen' });
  }
  await prepareDataFolder(dataFolder, printToStderr);
  const current = readSharing(dataFolder);
  saveSharing(dataFolder, { ...address, id: randomUUID(), former: current && { ...current, former: undefined } });
}

/** Waits until a server has followed the choice. If it cannot listen, restores the former choice and throws. */
export async function requireSharing({ dataFolder }: Config, pid: number): Promise<void> {
  const explainWait = createWaitNotice(`Waiting for the running server (process ${pid}) to change its address ...`);
  for (const giveUpAt = Date.now() + FOLLOWED_WITHIN_MS; isProcessAlive(pid) && Date.now() < giveUpAt;) {
    const state = readSharingState(dataFolder, pid);
    const { id, former } = readSharing(dataFolder) ?? {};
    if (state?.id === id) {
      if (state?.error === undefined) return;
      saveSharing(dataFolder, former);
      const kept = former === undefined ? '' : ` Mandate will keep using ${formatAddress(former)}.`;
      throw new CommandError('Failed', state.error + kept, {
        hint: 'Choose another address: mandate dev --listen HOST:PORT',
      });
    }
    explainWait();
    await sleep(POLL_MS);
  }
  throw new CommandError('Failed', `The running server (process ${pid}) didn't pick up the address change.`, {
    hint: 'Restart it: mandate dev --stop && mandate dev --detach',
  });
}

/** Serves other machines while people want it. Returns a function that ends this. */
export async function followSharing(dataFolder: string, server: PageServer): Promise<() => Promise<void>> {
  const { createHttpUrl } = await import('../../server/server.ts');
  const { runInBackground } = await import('../../worker/role-worker.ts');
  let current: { readonly id: string; readonly listener: Listener } | undefined;
  const stop = async (): Promise<void> => {
    await current?.listener.close();
    current = undefined;
  };
  const open = async (wanted: Sharing): Promise<{ url: string } | { error: string }> => {
    const { id, host, port } = wanted;
    try {
      if (current?.id !== id) await stop();
      current ??= { id, listener: await server.share(host, port === 0 ? await findLastingPort() : port) };
    } catch (error) {
      const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
      const why = isTaken ? 'the port is already in use' : errorMessage(error);
      return { error: `Can't listen on ${formatAddress(wanted)}: ${why}.` };
    }
    // Colleagues' bookmarks must outlast a restart.
    if (port === 0) saveSharing(dataFolder, { ...wanted, port: current.listener.port });
    return { url: createHttpUrl(findOuterHost(host), current.listener.port) };
  };
  const follow = async (): Promise<void> => {
    const wanted = readSharing(dataFolder);
    if (wanted === undefined) await stop();
    const state = wanted && { id: wanted.id, pid: process.pid, ...(await open(wanted)) };
    if (JSON.stringify(state) !== JSON.stringify(readSharingState(dataFolder, process.pid)))
      saveSharingState(dataFolder, state);
  };
  await follow();
  const following = runInBackground(follow, () => undefined, FOLLOW_EVERY_MS);
  return async () => {
    await following.stop();
    await stop();
  };
}
