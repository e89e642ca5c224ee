import { randomUUID } from 'node:crypto';
import { cp, mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection, type WorkflowClient } from '@temporalio/client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkGap } from '../../src/activities/recovery/check-gap.ts';
import { createBackup } from '../../src/cli/operations/create-backup.ts';
import { restoreBackup } from '../../src/cli/operations/restore-backup.ts';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { readConfig } from '../../src/config/config.ts';
import type { Gap } from '../../src/contract/global-stop.ts';
import { ensureTemporal } from '../../src/dev/temporal-binary.ts';
import { findGap } from '../../src/policy/dispatch/gap.ts';
import { openStore, type Store } from '../../src/store/open.ts';
import { startTemporalServer } from '../support/temporal-server.ts';
import { tokenFor } from '../support/tokens.ts';

let root: string;
let workflows: WorkflowClient;
let stopTemporal: () => Promise<void>;
let backupAt: string;

async function startTemporal(folder: string): Promise<void> {
  const { env } = process;
  const { path: binary } = await ensureTemporal({ env, cacheFolder: getCacheFolder(env), onProgress: () => undefined });
  await mkdir(join(root, folder), { recursive: true, mode: 0o700 });
  const server = await startTemporalServer({ binary, uiPort: null, dataFile: join(root, folder, 'temporal.db') });
  const connection = await Connection.connect({ address: server.address });
  workflows = new Client({ connection }).workflow;
  stopTemporal = () => connection.close().then(() => server.stop());
}

/** Acts as a process that starts on a data folder. */
async function withStore<T>(folder: string, work: (store: Store) => Promise<T>): Promise<T> {
  const store = await openStore({ file: join(root, folder, 'mandate.db') });
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

const configOf = (folder: string) => readConfig({ MANDATE_DATA: join(root, folder) });
const compare = (folder: string): Promise<Gap | undefined> =>
  withStore(folder, (store) => checkGap({ workflows, store }).then(() => store.gaps.get()));

async function restore(backup = 'backup', folder: string = randomUUID()): Promise<string> {
  await restoreBackup(configOf(folder), join(root, backup), 'olga');
  return folder;
}

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'mandate-gap-'));
  await startTemporal('temporal');
  await mkdir(join(root, 'first'), { mode: 0o700 });
  await withStore('first', (store) => store.migrate().then(() => tokenFor(store, 'ana')));
  await compare('first');
  ({ createdAt: backupAt } = await createBackup(configOf('first'), join(root, 'backup')));
});
afterEach(async () => {
  await stopTemporal();
  await rm(root, { recursive: true });
});

it('opens a gap after a backup with an empty ledger, although Temporal is current', async () => {
  await mkdir(join(root, 'new'), { mode: 0o700 });
  await withStore('new', (store) => store.migrate());
  const { createdAt } = await createBackup(configOf('new'), join(root, 'empty'));
  await withStore('new', (store) => tokenFor(store, 'ana'));
  await compare('new');

  expect(await compare(await restore('empty'))).toMatchObject({ from: createdAt });
});

it('finds no gap if Temporal has run since Mandate last used it, also after an earlier restart', async () => {
  await stopTemporal();
  await startTemporal('temporal');
  await compare('first');
  const folder = await restore();

  expect(await withStore(folder, (store) => store.gaps.get())).toMatchObject({ from: backupAt });
  expect(await compare(folder)).toBeUndefined();
});

it('names the time after the data of an old Temporal, and again after a second restore', async () => {
  const beforeMark = new Date().toISOString();
  await compare('first');
  await stopTemporal();
  await cp(join(root, 'temporal'), join(root, 'old'), { recursive: true });
  await startTemporal('old');
  const folder = await restore();

  const gap = await compare(folder);
  expect(gap !== undefined && gap.from >= beforeMark && gap.from < gap.until).toBe(true);
  await withStore(folder, async (store) => {
    expect(await store.gaps.close({ by: 'olga', reason: 'checked' })).toEqual(gap);
    const entries = await store.ledger.listEntries({ run: 'everything' });
    expect(entries.filter(({ type }) => type.startsWith('gap.'))).toMatchObject([
      { type: 'gap.opened', body: gap },
      { type: 'gap.closed', body: { ...gap, by: 'olga', reason: 'checked' } },
    ]);
  });
  expect(await compare(folder)).toBeUndefined();
  expect(await compare(await restore())).toMatchObject({ from: backupAt });
});

it('keeps the gap of an empty Temporal, whichever process dies and whichever backup follows', async () => {
  await stopTemporal();
  await startTemporal('empty');
  const folder = await restore();
  await createBackup(configOf(folder), join(root, 'uncompared'));
  await withStore(folder, async (store) => {
    const gaps = { ...store.gaps, settleLoss: () => Promise.reject(new Error('killed')) };
    await expect(checkGap({ workflows, store: { ...store, gaps } })).rejects.toThrow('killed');
  });

  expect(await compare(folder)).toMatchObject({ from: backupAt });
  await createBackup(configOf(folder), join(root, 'open'));
  for (const backup of ['uncompared', 'open'])
    expect(await compare(await restore(backup))).toMatchObject({ from: backupAt });
});

it("trusts the local server's data if it has survived, and not the copy that a killed restore has left", async () => {
  await stopTemporal();
  await cp(join(root, 'temporal'), join(root, 'copied'), { recursive: true });
  await rename(join(root, 'temporal'), join(root, 'survived'));

  await restore('backup', 'survived');
  await startTemporal('survived');
  expect(await compare('survived')).toBeUndefined();

  await stopTemporal();
  await restore('backup', 'copied');
  await startTemporal('copied');
  expect(await compare('copied')).toMatchObject({ from: backupAt });
});

it('names the time that retention has deleted from a current Temporal', () => {
  const lost = { from: '2020-03-01', until: '2020-03-09' };

  expect(findGap(lost, { from: '2020-03-06' })).toEqual({ from: '2020-03-01', until: '2020-03-06' });
});
