import { setTimeout as sleep } from 'node:timers/promises';
import type { TemporalServer } from './temporal-server.ts';

const ATTEMPTS = 3;
// Keeps a server that ends after each start from taking a whole processor.
const PAUSE_MS = 1_000;

interface RestartOptions {
  /** Rejects while the server does not answer. */
  readonly check: () => Promise<unknown>;
  readonly onProgress: (line: string) => void;
}

/**
 * Starts the server again whenever its process ends, and resolves after `server.stop()`. Workers and clients reconnect
 * by themselves. Rejects if three starts in a row fail.
 */
export async function restartWhenEnded(server: TemporalServer, { check, onProgress }: RestartOptions): Promise<void> {
  for (let failures = 0; ;) {
    if (failures === 0) await server.waitForEnd();
    await sleep(PAUSE_MS, undefined, { ref: false });
    if (!(await server.restart())) return;
    if (failures === 0) onProgress('The Temporal server exited. Restarting it ...');
    try {
      await server.connectWhenReady(check);
      onProgress('The Temporal server is running again.');
      failures = 0;
    } catch (error) {
      if (++failures === ATTEMPTS) throw error;
    }
  }
}
