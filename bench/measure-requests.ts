import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { RequestState } from '../src/policy/approval/request-state.ts';
import { hasRow, isAllowed } from '../src/policy/request-row.ts';
import { findGrant, listKeyRows, readGrants } from '../src/store/approval/request-keys.ts';
import { toRequestColumns } from '../src/store/approval/requests.ts';
import { openDatabase, openStore } from '../src/store/open.ts';
import { PageWorld } from '../test/support/page-world.ts';
import type { Figure } from './figure.ts';
import { fillInbox } from './fill-inbox.ts';
import { measureCommand } from './peak-memory.ts';
import { median } from './statistics.ts';

export interface RequestsSize {
  readonly few: number;
  readonly many: number;
  readonly loads: number;
}

// Has one request of each sort, such as an edit, an expiry and a standing approval.
const SAMPLE = new URL('../test/store/database/format-5.db.gz', import.meta.url);
const PERIOD_MS = 29 * 86_400_000;
const OPEN_REQUESTS = 200;

const FILTERS: Readonly<Record<string, string>> = {
  'no filter': '',
  'period, person, agent and tool': 'period=7d&person=ana&agent=support&tool=payout',
  'a person without decisions': 'person=carla',
  'two frequent names that never meet': 'person=ana&tool=remind',
  'with allowed calls': 'allowed=included',
};

const EXPORTS: Readonly<Record<string, readonly string[]>> = {
  csv: ['--format', 'csv'],
  json: ['--format', 'json'],
  text: ['--format', 'text'],
  'csv with as many allowed calls': ['--format', 'csv', '--include-allowed'],
};

/** Measures exports of the table of requests with few and with many rows, and "Decided" against the inbox. */
export async function measureRequests({ few, many, loads }: RequestsSize): Promise<Figure[]> {
  const root = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
  const [small, large] = [path.join(root, 'few'), path.join(root, 'many')];
  try {
    await createRequests(small, few);
    await createRequests(large, many);
    const figures: Figure[] = [];
    for (const [format, options] of Object.entries(EXPORTS)) {
      const args = ['report', '--since', '30d', '--requests', ...options];
      const ofFew = await measureCommand(args, { MANDATE_DATA: small });
      const ofMany = await measureCommand(args, { MANDATE_DATA: large });
      figures.push(
        {
          name: `export as ${format}, peak memory, ${many} against ${few} requests`,
          unit: 'MiB',
          bare: ofFew.mib,
          mandate: ofMany.mib,
          goal: { atMost: 1.2 },
        },
        {
          name: `export as ${format}, time per request, ${many} against ${few} requests`,
          unit: 'ms',
          bare: (ofFew.seconds * 1_000) / few,
          mandate: (ofMany.seconds * 1_000) / many,
          goal: { atMost: 1.2 },
          note: `${ofMany.seconds.toFixed(1)} s against ${ofFew.seconds.toFixed(1)} s`,
        },
      );
    }
    return [...figures, ...(await timePages(large, many, loads))];
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

async function timePages(folder: string, requests: number, loads: number): Promise<Figure[]> {
  const store = await openStore({ file: path.join(folder, 'mandate.db') });
  try {
    const world = new PageWorld(store, { mostAMinute: { 'with a session': 1e6 } });
    await world.people('ana');
    await fillInbox(store, OPEN_REQUESTS);
    const cookie = await world.signIn('ana');
    const addresses = ['/inbox', ...Object.values(FILTERS).map((filters) => `/inbox?tab=decided&${filters}`)];
    const times = addresses.map((): number[] => []);
    // In turns, so that a slow moment of the machine meets all pages alike.
    for (let load = 0; load < loads; load += 1) {
      for (const [index, address] of addresses.entries()) {
        const startMs = performance.now();
        const answer = await world.get(address, cookie);
        await answer.text();
        times[index]?.push(performance.now() - startMs);
        if (answer.status !== 200) throw new Error(`${address} answered with status ${answer.status}.`);
      }
    }
    const [inbox, ...decided] = times.map(median);
    return Object.keys(FILTERS).map((filter, index) => ({
      name: `"Decided" against the inbox, ${requests} requests, p50: ${filter}`,
      unit: 'ms',
      bare: inbox,
      mandate: decided[index],
      goal: { atMost: 2 },
    }));
  } finally {
    await store.close();
  }
}

/** Copies the ended requests of the sample, each with an allowed call, and spreads the copies over the last weeks. */
async function createRequests(folder: string, count: number): Promise<void> {
  const file = path.join(folder, 'mandate.db');
  await mkdir(folder);
  await writeFile(file, gunzipSync(await readFile(SAMPLE)));
  const store = await openStore({ file });
  await store.migrate();
  await store.close();
  const database = await openDatabase({ file });
  await database.write(async (tx) => {
    const ended = await tx.selectFrom('requests').selectAll().where('ended', '=', 1).execute();
    const sample = ended.filter(({ state }) => hasRow(JSON.parse(state) as RequestState));
    const allowed = ended.find(({ state }) => isAllowed(JSON.parse(state) as RequestState));
    const grants = await readGrants(
      tx,
      sample.map(({ state }) => JSON.parse(state) as RequestState),
    );
    for (let number = 0; number < 2 * count; number += 1) {
      const original = number % 2 === 0 ? sample[(number / 2) % sample.length] : allowed;
      if (original === undefined) throw new Error('The sample has no requests.');
      const createdAtMs = Math.round(Date.now() - PERIOD_MS * (1 - number / (2 * count)));
      const byMs = createdAtMs - Date.parse(original.createdAt);
      const id = `${number}-${original.id}`;
      const text = original.state
        .replaceAll(original.id, id)
        .replace(/(?<=Ms":)\d{13}/g, (ms) => `${Number(ms) + byMs}`);
      const state = JSON.parse(text) as RequestState;
      const columns = { id, state: text, createdAt: new Date(createdAtMs).toISOString(), ...toRequestColumns(state) };
      await tx
        .insertInto('requests')
        .values({ ...original, ...columns })
        .execute();
      const keys = listKeyRows(state, findGrant(state, grants));
      if (keys.length > 0) await tx.insertInto('request_keys').values(keys).execute();
    }
  });
  await database.close();
}
