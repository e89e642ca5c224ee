import { randomBytes } from 'node:crypto';
import os from 'node:os';
import type { Executors } from '../store/dispatch/executors.ts';
import { runInBackground, type BackgroundTask } from './role-worker.ts';

const HEARTBEAT_MS = 10_000;

export function createExecutorId(): string {
  return `${process.pid}@${os.hostname()}/${randomBytes(6).toString('hex')}`;
}

/** Registers this process for `mandate executor status` until it is stopped. */
export function startExecutorHeartbeat(executors: Executors, id = createExecutorId()): BackgroundTask {
  const host = os.hostname();
  const now = (): string => new Date().toISOString();
  const startedAt = now();
  // If the database is unavailable, the next heartbeat is enough.
  const sendHeartbeat = (): Promise<void> =>
    executors.recordHeartbeat({ id, host, pid: process.pid, startedAt, seenAt: now() }).catch(() => undefined);
  const firstHeartbeat = sendHeartbeat();
  const telling = runInBackground(sendHeartbeat, () => undefined, HEARTBEAT_MS);
  return {
    async stop() {
      await Promise.all([firstHeartbeat, telling.stop()]);
      await executors.unregister(id).catch(() => undefined);
    },
  };
}
