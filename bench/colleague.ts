// How long a colleague's pages take, against the same pages without a filter:
// npm run bench:colleague -- [--runs 50000] [--url postgres://...] [--baseline FOLDER]
// The folder has another version of Mandate.
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { sql } from 'kysely';
import { register } from 'tsx/esm/api';
import type { Mandate } from '../src/client.ts';
import { createApiAccessProof } from '../src/client/prove-order.ts';
import type * as App from '../src/server/app.tsx';
import type { Page } from '../src/server/routes.ts';
import { createOneTimeSignInToken } from '../src/server/sign-in/session.ts';
import type * as Open from '../src/store/open.ts';
import { openDatabase, openStore, type Store, type StoreLocation } from '../src/store/open.ts';
import { loadSnapshot, withSnapshot } from '../src/store/operations/snapshot.ts';
import { copyOpenWatchers } from '../src/store/watchers.ts';
import { aGate, aRunRequest } from '../test/support/pipelines.ts';
import { openOn } from '../test/support/requests.ts';
import { RunOnStore } from '../test/support/run-on-store.ts';
import { tokenFor } from '../test/support/tokens.ts';
import { copyHistory } from './copy-history.ts';
import { createDatabase } from './postgresql.ts';
import { fillSample, SAMPLE_RUNS } from './sample-history.ts';
import { median } from './statistics.ts';

// PostgreSQL plans a statement anew for its first executions on each connection.
const WARM_UP = 30;
const READS = 41;
const WAITING_SHARE = 0.02;
const PATHS = ['/inbox', '/runs', '/api/requests', '/api/runs'];
const OPERATOR = 'olga';
const COLLEAGUES = { ana: 'asked in every run', cleo: 'owns half of the runs', eve: 'asked in the 20 oldest runs' };

const { values } = parseArgs({
  options: { runs: { type: 'string', default: '50000' }, url: { type: 'string' }, baseline: { type: 'string' } },
});
const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
try {
  const file = path.join(folder, 'colleague.db');
  await fill(file, Number(values.runs));
  await compare({ file });
  if (values.url !== undefined) await compareOnPostgresql(file, values.url);
} finally {
  await rm(folder, { recursive: true, force: true });
}

async function fill(file: string, runs: number): Promise<void> {
  const sample = await openStore({ file });
  await sample.migrate();
  await fillSample(sample, folder);
  await sample.close();
  copyHistory(file, Math.round((runs * (1 - WAITING_SHARE)) / SAMPLE_RUNS) - 1);

  const store = await openStore({ file });
  for (let index = 0; index < runs * WAITING_SHARE; index += 1) {
    const run = `waiting-${index}`;
    const name = index % 2 === 0 ? 'pipeline-of-packer' : 'other';
    await new RunOnStore(store, run).open(aRunRequest([aGate()], { name }));
    await openOn(store, { run, stage: 'ask' }, {}, `approval/${run}-gate`);
  }
  const pipelines = [{ name: 'pipeline-of-packer', file: '', maxOpenRuns: 1, owners: [{ id: 'cleo' }] }];
  await store.accessSettings.save({ trustNamespace: false, operators: [{ id: OPERATOR }], pipelines });
  await store.close();

  const database = await openDatabase({ file });
  await database.write(async (tx) => {
    await sql`insert into run_watchers select id, 'pipeline/' || pipeline, '', started_at from runs`.execute(tx);
    await sql`insert into run_watchers
      select id, 'person/eve', '', started_at from runs order by started_at limit 20`.execute(tx);
    await copyOpenWatchers(sql`true`).execute(tx);
  });
  await database.close();
}

async function compareOnPostgresql(file: string, serverUrl: string): Promise<void> {
  const database = await createDatabase(serverUrl);
  const { url } = database;
  try {
    const target = await openDatabase({ url });
    await withSnapshot(file, (snapshot) => loadSnapshot(snapshot, target));
    await target.runSlowSchemaChange((db) => sql`vacuum analyze`.execute(db));
    await target.close();
    await compare({ url });
  } finally {
    await database.drop();
  }
}

/** Without a baseline, the colleague is compared with an auditor of the same name, who sees everything. */
async function compare(location: StoreLocation): Promise<void> {
  const own = await serve(path.join(import.meta.dirname, '..'), location, []);
  const auditors = values.baseline === undefined ? Object.keys(COLLEAGUES) : [];
  const other = await serve(values.baseline ?? path.join(import.meta.dirname, '..'), location, auditors);
  for (const [person, sees] of Object.entries(COLLEAGUES)) {
    const headers = await signIn(person, own);
    for (const page of PATHS) {
      const times: [number[], number[]] = [[], []];
      for (let read = 0; read < WARM_UP + READS; read += 1)
        for (const [index, { app }] of [own, other].entries()) times[index]?.push(await time(app, page, headers));
      const [filtered, whole] = times.map((each) => median(each.slice(WARM_UP))) as [number, number];
      const figures = `${filtered.toFixed(1)} ms against ${whole.toFixed(1)} ms, ${(filtered / whole).toFixed(2)}`;
      console.log(`${own.store.kind}, ${sees}, ${page}: ${figures}`);
    }
  }
  await Promise.all([own.store.close(), other.store.close()]);
}

interface Served {
  readonly app: Page;
  readonly store: Store;
}

async function serve(root: string, location: StoreLocation, auditors: readonly string[]): Promise<Served> {
  const version = register({ namespace: randomUUID(), tsconfig: path.resolve(root, 'tsconfig.json') });
  const load = (file: string): Promise<unknown> =>
    version.import(pathToFileURL(path.resolve(root, file)).href, import.meta.url);
  const store = await ((await load('src/store/open.ts')) as typeof Open).openStore(location);
  const app = ((await load('src/server/app.tsx')) as typeof App).createApp({
    store,
    mandate: {} as Mandate,
    cancelStandingApproval: () => Promise.resolve(undefined),
    operators: [{ id: OPERATOR }],
    auditors: auditors.map((id) => ({ id })),
    mostAMinute: { 'with a session': 100_000, 'by the API': 100_000 },
  });
  return { app, store };
}

async function signIn(person: string, { app, store }: Served): Promise<Record<string, string>> {
  const authorization = `Bearer ${createApiAccessProof(await tokenFor(store, person))}`;
  const body = new URLSearchParams({ token: await createOneTimeSignInToken(person, store) });
  const answer = await app.request('/sign-in', { method: 'POST', headers: { origin: 'http://localhost' }, body });
  return { authorization, cookie: answer.headers.get('set-cookie')?.split(';')[0] ?? '' };
}

async function time(app: Page, page: string, headers: Record<string, string>): Promise<number> {
  const began = performance.now();
  const answer = await app.request(page, { headers });
  const text = await answer.text();
  if (answer.status !== 200) throw new Error(`${page} answered with ${answer.status}: ${text}`);
  return performance.now() - began;
}
