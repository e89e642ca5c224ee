import { setTimeout as sleep } from 'node:timers/promises';
import type { Env, Hono } from 'hono';
import type { Store } from '../store/open.ts';
import type { Services } from '../temporal/registration.ts';

/** Has no error texts, because the answer needs no sign-in. */
export interface Readiness {
  readonly ready: boolean;
  readonly checks: Readonly<Record<string, boolean>>;
}

export interface Dependencies {
  readonly store?: Pick<Store, 'globalStops' | 'requireCompatibleSchema'> | undefined;
  readonly temporal?: { readonly connection: Services; readonly namespace: string } | undefined;
  /** Whether the workers of this process take work. */
  readonly isWorking?: (() => boolean) | undefined;
}

const WITHIN_MS = 2_000;

/** Returns a function that checks the given dependencies of a process, each within two seconds. */
export function createReadiness({ store, temporal, isWorking }: Dependencies): () => Promise<Readiness> {
  const checks = Object.entries({
    ...(isWorking && { workers: () => Promise.resolve(isWorking()) }),
    ...(store && {
      database: shareRunning(() => store.globalStops.getGlobalStop()),
      schema: shareRunning(() => store.requireCompatibleSchema()),
    }),
    ...(temporal && {
      temporal: shareRunning(() =>
        temporal.connection.workflowService.describeNamespace({ namespace: temporal.namespace }),
      ),
    }),
  });
  return async () => {
    const late = sleep(WITHIN_MS, false, { ref: false });
    const results = await Promise.all(
      checks.map(async ([name, check]) => [name, await Promise.race([check(), late])] as const),
    );
    return { ready: results.every(([, isPassed]) => isPassed), checks: Object.fromEntries(results) };
  };
}

/** Adds `/live`, which answers while the process does, and `/ready`. */
export function addHealthRoutes<E extends Env>(app: Hono<E>, readReadiness: () => Promise<Readiness>): void {
  app.get('/live', (context) => context.json({ live: true }));
  app.get('/ready', async (context) => {
    const readiness = await readReadiness();
    return context.json(readiness, readiness.ready ? 200 : 503);
  });
}

/** Callers share a running check, so that checks do not pile up during an outage. */
function shareRunning(check: () => Promise<unknown>): () => Promise<boolean> {
  let running: Promise<boolean> | undefined;
  return () =>
    (running ??= check()
      .then(
        () => true,
        () => false,
      )
      .finally(() => (running = undefined)));
}
