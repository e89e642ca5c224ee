import type { HealthFacts } from '../contract/health.ts';
import { getHealth, type Health } from '../display/operations/health.ts';
import { waitAtMost } from '../lib/wait.ts';
import { countPollers } from '../temporal/pollers.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { Readiness } from './health.ts';
import type { ServerOptions } from './routes.ts';

type Sources = Pick<ServerOptions, 'store' | 'temporal'>;

// The readiness reports a Temporal that is slower than this.
const WITHIN_MS = 2_000;

export async function readHealth(sources: Sources, readiness: Promise<Readiness>): Promise<Health> {
  const [facts, { checks }] = await Promise.all([readServerFacts(sources), readiness]);
  return getHealth({ ...facts, checks });
}

/** Adds the roles that only Temporal knows to what the database says. */
export async function readServerFacts({ store, temporal }: Sources): Promise<HealthFacts> {
  const count = async (role: 'worker' | 'agents' | 'models'): Promise<number | undefined> => {
    if (temporal === undefined) return undefined;
    const counting = countPollers(temporal.connection, temporal.namespace, role).catch(() => undefined);
    return waitAtMost(counting, WITHIN_MS, undefined);
  };
  const [facts, worker, agents, models] = await Promise.all([
    store.health.readFacts(Date.now()),
    count('worker'),
    count('agents'),
    count('models'),
  ]);
  return { ...facts, running: { ...facts.running, ...omitUndefined({ worker, agents, models }) } };
}
