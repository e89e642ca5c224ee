import { setTimeout as sleep } from 'node:timers/promises';
import type { Mandate } from '../../client.ts';
import { getStoreLocation, type Config } from '../../config/config.ts';

type Lists = Pick<Mandate, 'agentSessions' | 'runs'>;

const LONGEST_POLL_MS = 60_000;

/** Resolves after `idleMs` milliseconds without runs, calls of agents, open requests and approved actions that wait. */
export async function waitUntilIdle(mandate: Lists, config: Config, idleMs: number): Promise<void> {
  let busyMs = Date.now();
  for (;;) {
    // The timer need not keep the process running, because the servers do.
    await sleep(Math.min(idleMs, LONGEST_POLL_MS), undefined, { ref: false });
    try {
      if (await hasWaitingWork(config)) busyMs = Date.now();
      const sinceMs = Date.now() - idleMs;
      if (busyMs <= sinceMs && !(await wasUsed(mandate, sinceMs))) return;
    } catch {
      // Work may wait in a database that does not answer.
    }
  }
}

async function hasWaitingWork(config: Config): Promise<boolean> {
  const { openStore } = await import('../../store/open.ts');
  const store = await openStore(getStoreLocation(config));
  try {
    const { requests, waiting } = await store.readStatus(Date.now());
    return [...Object.values(requests), ...Object.values(waiting)].some(({ count }) => count > 0);
  } finally {
    await store.close();
  }
}

async function wasUsed(mandate: Lists, sinceMs: number): Promise<boolean> {
  const sessions = await mandate.agentSessions();
  if (sessions.some(({ lastCallAt }) => Date.parse(lastCallAt) > sinceMs)) return true;
  const runs = await mandate.runs({ limit: Infinity });
  return runs.some(
    ({ status, endedAt = '' }) => status === 'running' || status === 'paused' || Date.parse(endedAt) > sinceMs,
  );
}
