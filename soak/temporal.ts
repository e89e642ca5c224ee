import { copyFile, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { copySqlite } from '../src/cli/operations/copy-sqlite.ts';
import { findFreePorts, type TemporalServer } from '../src/dev/temporal-server.ts';
import { startTemporalServer, THRIFTY_SETTINGS } from '../test/support/temporal-server.ts';
import { SEARCH_ATTRIBUTES } from '../src/contract/ids.ts';

/** A Temporal server that can be killed, and comes back on the same port with what it had written. */
export interface MortalTemporal {
  readonly address: string;
  /** kill -9, and another start after the pause. False while it is down. */
  kill(pauseMs: number): boolean;
  /** Waits until it is up. Throws when it could not be started again. */
  up(): Promise<void>;
  /** Copies one moment of its data, while it runs. */
  copyTo(file: string): Promise<void>;
  /** kill -9, and another start with the data of a copy, or with none. */
  replaceData(copy: string | undefined): Promise<void>;
  stop(): Promise<void>;
}

const START_ATTEMPTS = 5;

export async function startMortalTemporal(binary: string, dataFile: string): Promise<MortalTemporal> {
  const [port = 0] = await findFreePorts(1);
  const start = (): Promise<TemporalServer> =>
    startTemporalServer({
      binary,
      dataFile,
      port,
      uiPort: null,
      searchAttributes: SEARCH_ATTRIBUTES,
      settings: THRIFTY_SETTINGS,
    });
  let server = await again(start);
  let isUp = true;
  let back = Promise.resolve();
  const restart = async (meanwhile: () => Promise<void>): Promise<void> => {
    process.kill(server.pid, 'SIGKILL');
    await server.stop();
    await meanwhile();
    server = await again(start);
    isUp = true;
  };
  return {
    address: server.address,
    kill(pauseMs) {
      if (!isUp) return false;
      isUp = false;
      back = restart(() => sleep(pauseMs));
      // Whoever waits for it is told; until then it must not end this process.
      back.catch(() => undefined);
      return true;
    },
    up: () => back,
    copyTo: (file) => copySqlite(dataFile, file),
    replaceData(copy) {
      back = restart(async () => {
        for (const suffix of ['', '-wal', '-shm', '-journal']) await rm(`${dataFile}${suffix}`, { force: true });
        if (copy !== undefined) await copyFile(copy, dataFile);
      });
      return back;
    },
    async stop() {
      await back.catch(() => undefined);
      await server.stop();
    },
  };
}

async function again(start: () => Promise<TemporalServer>): Promise<TemporalServer> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await start();
    } catch (error) {
      if (attempt === START_ATTEMPTS) throw error;
      await sleep(1_000);
    }
  }
}
