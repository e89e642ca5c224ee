import { setTimeout as sleep } from 'node:timers/promises';
import type { Worker } from '@temporalio/worker';
import { errorMessage } from '../contract/text.ts';

export interface RoleWorker {
  /** Runs until shutdown, and lets running work finish. */
  run(): Promise<void>;
  /** Stops polling for new work. Has no effect on a stopped worker. */
  shutdown(): void;
}

export type RunnableWorker = Pick<Worker, 'run' | 'shutdown' | 'getState'>;

/** A background task that runs as long as its worker. */
export interface BackgroundTask {
  stop(): Promise<void>;
}

/**
 * `prepare` completes before the worker starts. Its signal aborts when the worker is shut down. The companions run as
 * long as the worker. Pass `stopping` if the activities need that signal too.
 */
export function createRoleWorker(
  worker: RunnableWorker,
  startCompanions: () => readonly BackgroundTask[] = () => [],
  prepare: (stopping: AbortSignal) => Promise<void> = () => Promise.resolve(),
  stopping: AbortController = new AbortController(),
): RoleWorker {
  return {
    async run() {
      await prepare(stopping.signal);
      const companions = stopping.signal.aborted ? [] : startCompanions();
      try {
        const running = worker.run();
        // A worker that never ran would keep its connection open.
        if (stopping.signal.aborted) worker.shutdown();
        await running;
      } finally {
        await Promise.all(companions.map((each) => each.stop()));
      }
    },
    shutdown() {
      stopping.abort();
      if (worker.getState() === 'RUNNING') worker.shutdown();
    },
  };
}

/** Runs two workers as one. If either ends, so does the other. */
export function combineWorkers(first: Worker, second: Worker): RunnableWorker {
  const shutdown = (): void => {
    for (const worker of [first, second]) if (worker.getState() === 'RUNNING') worker.shutdown();
  };
  return {
    getState: () => first.getState(),
    shutdown,
    async run() {
      const ends = await Promise.allSettled([first, second].map((worker) => worker.run().finally(shutdown)));
      for (const end of ends) if (end.status === 'rejected') throw end.reason;
    },
  };
}

/**
 * Runs `work` once, or repeatedly if `everyMs` is set, until it is stopped. Repeated work waits before the first time,
 * so that it does not delay the worker's start. `onTrouble` receives an error only once until the work succeeds or
 * fails with another message.
 */
export function runInBackground(
  work: (stopping: AbortSignal) => Promise<void>,
  onTrouble: (trouble: unknown) => void,
  everyMs?: number,
): BackgroundTask {
  const stopping = new AbortController();
  const { signal } = stopping;
  let reported: string | undefined;
  const runReporting = async (): Promise<void> => {
    try {
      await work(signal);
      reported = undefined;
    } catch (trouble) {
      const message = errorMessage(trouble);
      if (!signal.aborted && message !== reported) onTrouble(trouble);
      reported = message;
    }
  };
  const repeatWorkUntilStopped = async (waitMs: number): Promise<void> => {
    while (!signal.aborted) {
      await sleep(waitMs, undefined, { signal, ref: false }).catch(() => undefined);
      if (!signal.aborted) await runReporting();
    }
  };
  const working = everyMs === undefined ? runReporting() : repeatWorkUntilStopped(everyMs);
  return {
    stop() {
      stopping.abort();
      return working;
    },
  };
}
