import { getStoreLocation, readConfig } from '../../src/config/config.ts';
import { openStore, type Store } from '../../src/store/open.ts';
import type { BenchEnvironment } from '../bench-environment.ts';
import { Services } from './services.ts';
import { prepareWorkers, type Workers } from './workers.ts';

export interface AgentSetup {
  readonly environment: BenchEnvironment;
  readonly store: Store;
  readonly services: Services;
  readonly workers: Workers;
}

/** Provides what workflow agents need until `measure` ends. It has to start the workers itself. */
export async function withAgentSetup<T>(
  environment: BenchEnvironment,
  measure: (setup: AgentSetup) => Promise<T>,
  sections?: object,
  ofWorkers: BenchEnvironment = environment,
): Promise<T> {
  const store = await openStore(getStoreLocation(readConfig(environment.settings)));
  const services = new Services();
  let workers: Workers | undefined;
  try {
    await store.migrate();
    await services.listen();
    workers = await prepareWorkers(ofWorkers, services, sections);
    return await measure({ environment, store, services, workers });
  } finally {
    await workers?.kill();
    services.close();
    await store.close();
  }
}
