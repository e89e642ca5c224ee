import type { Env, Hono } from 'hono';
import { waitAtMost } from '../lib/wait.ts';
import type { Store } from '../store/open.ts';
import { SET_BACK_BY } from '../store/recovery.ts';
import type { Services } from '../temporal/registration.ts';

/** Has no error texts, because the answer needs no sign-in. */
export interface Readiness {
  readonly ready: boolean;
  readonly checks: Readonly<Record<string, boolean>>;
  /** Set during a global stop by Mandate itself. The process stays ready, because operators need it to resume. */
  readonly stoppedItself?: true;
}

export interface Dependencies {
  readonly store?: Pick<Store, 'globalStops' | 'health' | 'requireCompatibleSchema'> | undefined;
  readonly temporal?: { readonly connection: Services; readonly namespace: string } | undefined;
  /** Whether the workers of this process take work. */
  readonly isWorking?: (() => boolean) | undefined;
  /** Whether the latest calls of agents have failed. */
  readonly areCallsFailing?: (() => boolean) | undefined;
}

const WITHIN_MS = 2_000;

/** Returns a function that checks the given dependencies of a process, each within two seconds. */
export function createReadiness(dependencies: Dependencies): () => Promise<Readiness> {
  const { store, temporal, isWorking, areCallsFailing } = dependencies;
  let stoppedBy: string | undefined;
  const checks = Object.entries({
    ...(isWorking && { workers: () => Promise.resolve(isWorking()) }),
    ...(store && {
      database: shareRunning(async () => (stoppedBy = (await store.globalStops.getGlobalStop())?.by)),
      schema: shareRunning(() => store.requireCompatibleSchema()),
      writes: shareRunning(() => store.health.tryWrite()),
      disk: () => Promise.resolve(!store.health.isDiskFull()),
    }),
    ...(temporal && {
      temporal: shareRunning(() =>
        temporal.connection.workflowService.describeNamespace({ namespace: temporal.namespace }),
      ),
    }),
    ...(areCallsFailing && { calls: () => Promise.resolve(!areCallsFailing()) }),
  });
  return async () => {
    const results = await Promise.all(
      checks.map(async ([name, check]) => [name, await waitAtMost(check(), WITHIN_MS, false)] as const),
    );
    return {
      ready: results.every(([, isPassed]) => isPassed),
      checks: Object.fromEntries(results),
      ...(stoppedBy === SET_BACK_BY && { stoppedItself: true }),
    };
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
