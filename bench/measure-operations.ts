import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openStore, type Store } from '../src/store/open.ts';
import { fillHistory } from './fill-history.ts';
import { fillInbox } from './fill-inbox.ts';
import { measureCommand } from './peak-memory.ts';
import type { Scaled } from './scale.ts';
import { percentile } from './statistics.ts';

const OPEN_REQUESTS = 100;
const SCRAPES = 200;

/** Measures `backup`, `prune` and the work behind a scrape on SQLite, with some runs and with ten times as many. */
export async function measureOperations(runs: number): Promise<Scaled[]> {
  const root = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
  const [few, many] = [path.join(root, 'few'), path.join(root, 'many')];
  try {
    const stores = [await createHistory(few, runs), await createHistory(many, runs * 10)];
    // The exporter answers from memory, so only the reading of the gauges could grow with the history.
    const [fewMs = 0, manyMs = 0] = await timeStatus(stores);
    for (const store of stores) await store.close();
    const figures = [{ name: 'reading the gauges for a scrape, p50', unit: 'ms', few: fewMs, many: manyMs }];
    const config = path.join(root, 'mandate.yaml');
    await writeFile(config, 'retention: { workspaces: 1s, sessions: 1s, content: 1s }\n');
    await sleep(1_000);
    for (const name of ['backup', 'prune']) {
      const [small, large] = [await runCommand(name, few, config), await runCommand(name, many, config)];
      figures.push(
        { name: `mandate ${name}`, unit: 's', few: small.seconds, many: large.seconds },
        { name: `mandate ${name}, peak memory`, unit: 'MiB', few: small.mib, many: large.mib },
      );
    }
    return figures;
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

async function createHistory(dataFolder: string, runs: number): Promise<Store> {
  const store = await openStore({ file: path.join(dataFolder, 'mandate.db') });
  await store.migrate();
  await fillHistory(store, dataFolder, runs);
  await fillInbox(store, OPEN_REQUESTS);
  return store;
}

/** Alternates between the stores, so that other load affects both alike. */
async function timeStatus(stores: readonly Store[]): Promise<number[]> {
  const times = stores.map((): number[] => []);
  for (let scrape = 0; scrape < SCRAPES; scrape += 1) {
    for (const [index, store] of stores.entries()) {
      const startMs = performance.now();
      await store.readStatus(Date.now());
      times[index]?.push(performance.now() - startMs);
    }
  }
  return times.map((each) => percentile(each, 0.5));
}

function runCommand(name: string, dataFolder: string, config: string): Promise<{ seconds: number; mib: number }> {
  const args = name === 'backup' ? [name, `${dataFolder}-backup`] : [name];
  return measureCommand(args, { MANDATE_DATA: dataFolder, MANDATE_CONFIG: config });
}
