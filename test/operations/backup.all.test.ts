import { existsSync } from 'node:fs';
import { chown, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import { createBackup } from '../../src/cli/operations/create-backup.ts';
import { holdRestoredDatabase, restoreBackup, type Restored } from '../../src/cli/operations/restore-backup.ts';
import { readConfig, type Config } from '../../src/config/config.ts';
import { verifyLedger } from '../../src/policy/verify-ledger.ts';
import { migrate } from '../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../src/store/database/migrations.ts';
import { openDatabase, openStore, type Store, type StoreLocation } from '../../src/store/open.ts';
import { aClaim, NO_TERMS } from '../store/facts.ts';
import { ALLOW_TAMPERING, describeOnEachDatabase, describeOnPostgresql } from '../support/databases.ts';
import { executeAction } from '../support/executed-action.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { RunOnStore } from '../support/run-on-store.ts';

const THEN = '2020-03-01T10:00:00.000Z';
const RESTORED = { ledger: { intact: true }, held: { runs: 1, actions: 1 } };
const FILES = { 'draft-key.json': 'key', 'artifacts/sha256/abc': 'bytes', 'mcp/claude/files.json': '{}' };

let root: string;
let folder: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'mandate-backup-'));
  folder = join(root, "Ada's backup");
});
afterEach(() => rm(root, { recursive: true }));

const configOf = (name: string, url?: string): Config =>
  readConfig({ MANDATE_DATA: join(root, name), DATABASE_URL: url });
const urlOf = (location: StoreLocation): string | undefined => ('url' in location ? location.url : undefined);
const locationOf = ({ databaseUrl: url, dataFolder }: Config): StoreLocation =>
  url === undefined ? { file: join(dataFolder, 'mandate.db') } : { url };

async function withStore<T>(config: Config, work: (store: Store) => Promise<T>): Promise<T> {
  const store = await openStore(locationOf(config));
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

async function fill(config: Config): Promise<void> {
  for (const [name, content] of Object.entries({
    ...FILES,
    'workspaces/run/file': '',
    'dev.json': '{}',
    'temporal.log': '',
  })) {
    await mkdir(dirname(join(config.dataFolder, name)), { recursive: true, mode: 0o700 });
    await writeFile(join(config.dataFolder, name), content, { mode: 0o600 });
  }
  await withStore(config, async (store) => {
    await store.migrate();
    await new RunOnStore(store, 'waiting').open(aRunRequest([aGate()]));
    await executeAction(
      store,
      { draftId: 'd'.repeat(22) },
      { proposed: THEN, executed: THEN, outcome: { receipt: { id: 7 } } },
    );
    await executeAction(store, { draftId: 'o'.repeat(22) }, { proposed: THEN });
    // More than one page, with text that databases dislike.
    const body = { reason: "'\u0000 ü 😀" };
    const entry = { run: 'many', agent: null, type: 'violation', time: THEN, body } as const;
    await store.ledger.append(
      Array.from({ length: 450 }, (_, index) => ({ ...entry, type: 'check.ran', entryId: `many/${index}` })),
    );
  });
}

/** Backs up and restores, and checks the files and rows of the target. */
async function roundTrip(source: Config, target: Config): Promise<Restored> {
  const { ledger, createdAt } = await createBackup(source, folder);
  const since = await withStore(source, (store) => store.pruning.getDefaultsSince());

  const restored = await restoreBackup(target, folder, 'olga');

  for (const [name, content] of Object.entries(FILES))
    expect(await readFile(join(target.dataFolder, name), 'utf8')).toBe(content);
  expect((await stat(join(target.dataFolder, 'draft-key.json'))).mode & 0o777).toBe(0o600);
  expect(
    (await readdir(target.dataFolder)).filter((name) => /workspaces|dev\.json|temporal\.log|^\./.test(name)),
  ).toEqual([]);
  await withStore(target, async (store) => {
    const id = 'o'.repeat(22);
    const caller = { id, call: 'claim', nowMs: Date.now(), version: 1, byMs: Infinity };
    const claimed = await store.requests.claimRequestEffect(caller, aClaim({ draftId: id }), NO_TERMS, (_, result) => ({
      createCallerAnswer: () => result,
    }));
    expect(claimed).toEqual({ claimed: false, why: 'unconfirmed', restoredFrom: createdAt });
    expect(await verifyLedger(store.ledger.streamEntries(), { expectHead: ledger.head })).toMatchObject({
      ok: true,
      entries: ledger.entries + 1,
    });
    expect(await store.claims.get('d'.repeat(22))).toMatchObject({ settlement: { receipt: { id: 7 } } });
    expect(await store.runs.get('waiting')).toMatchObject({ restoredFrom: createdAt });
    expect(await store.readStatus(Date.now())).toMatchObject({
      unknown: { count: 1 },
      stopped: ['decisions', 'effects', 'runs'],
    });
    expect(await store.pruning.getDefaultsSince()).toBe(since);
  });
  return restored;
}

describeOnEachDatabase('a backup', (fresh) => {
  it('is restored whole and stopped, with its open work held', async () => {
    const source = configOf('source', urlOf((await fresh()).location));
    await fill(source);

    expect(await roundTrip(source, configOf('target', urlOf((await fresh({ isEmpty: true })).location)))).toMatchObject(
      RESTORED,
    );
  });

  it('of other tools is stopped in place, with its open work held and its lost time recorded', async () => {
    const config = configOf('source', urlOf((await fresh()).location));
    await fill(config);

    // PostgreSQL lists a closed connection for a moment.
    const held = await vi.waitFor(() => holdRestoredDatabase(config, THEN, async () => 'olga'), 20_000);

    expect(held).toEqual(RESTORED.held);
    await withStore(config, async (store) => {
      expect(await store.gaps.getLoss()).toMatchObject({ from: THEN, hasTemporalSurvived: false });
      expect(await store.readStatus(Date.now())).toMatchObject({
        unknown: { count: 1 },
        stopped: ['decisions', 'effects', 'runs'],
      });
    });
  });

  it('is made before a migration, and migrated by the restore', async () => {
    const source = configOf('source', urlOf((await fresh({ isEmpty: true })).location));
    const database = await openDatabase(locationOf(source));
    await migrate(database, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0016')));
    await database.close();

    await createBackup(source, folder);
    await restoreBackup(configOf('target'), folder, 'olga');

    await expect(withStore(configOf('target'), (store) => store.requireCompatibleSchema())).resolves.toBeUndefined();
  });

  it('does not replace a database with data', async () => {
    const source = configOf('source', urlOf((await fresh()).location));
    await fill(source);
    const { ledger } = await createBackup(source, folder);

    // PostgreSQL lists a closed connection for a moment.
    await expect(restoreBackup(source, folder, 'olga')).rejects.toMatchObject({
      type: expect.stringMatching(/NotEmpty|AlreadyRunning/),
    });

    expect((await withStore(source, (store) => store.ledger.getLastEntry()))?.hash).toBe(ledger.head);
  });
});

describeOnPostgresql('a restore', (fresh) => {
  it('moves SQLite to a migrated database', async () => {
    await fill(configOf('source'));

    expect(await roundTrip(configOf('source'), configOf('target', urlOf((await fresh()).location)))).toMatchObject(
      RESTORED,
    );
  });

  it('is refused while a process uses the database', async () => {
    await fill(configOf('source'));
    await createBackup(configOf('source'), folder);
    const database = await fresh();
    await (await database.open()).requireCompatibleSchema();
    const target = configOf('target', urlOf(database.location));

    await expect(restoreBackup(target, folder, 'olga')).rejects.toMatchObject({ type: 'AlreadyRunning' });
    await expect(holdRestoredDatabase(target, THEN, async () => 'olga')).rejects.toMatchObject({
      type: 'AlreadyRunning',
    });
  });

  it('reports a broken ledger, which is still saved', async () => {
    const database = await fresh();
    const source = configOf('source', urlOf(database.location));
    await fill(source);
    await database.execute(`${ALLOW_TAMPERING.postgresql}; update ledger set body = '{}' where position = 5`);

    await createBackup(source, folder);

    expect(await restoreBackup(configOf('target'), folder, 'olga')).toMatchObject({
      ledger: { intact: false, entries: 4 },
    });
  });
});

it('refuses a damaged or newer backup, and creates nothing', async () => {
  await fill(configOf('source'));
  await createBackup(configOf('source'), folder);
  const manifest = JSON.parse(await readFile(join(folder, 'manifest.json'), 'utf8')) as { migrations: string[] };
  const changes: [string, string, (file: string) => Promise<void>][] = [
    ['DamagedBackup', 'data/mandate.db', (file) => truncate(file, 4_096)],
    ['DamagedBackup', 'data/artifacts/sha256/abc', (file) => rm(file)],
    ['DamagedBackup', 'files.jsonl', (file) => truncate(file, 10)],
    ['DamagedBackup', 'manifest.json', (file) => truncate(file, 10)],
    ['DamagedBackup', 'manifest.json', (file) => rm(file)],
    ['NewerBackup', 'manifest.json', (file) => writeFile(file, '{"format":2}')],
    [
      'NewerBackup',
      'manifest.json',
      (file) => writeFile(file, JSON.stringify({ ...manifest, migrations: ['9999_next'] })),
    ],
  ];

  for (const [type, name, change] of changes) {
    const before = await readFile(join(folder, name));
    await change(join(folder, name));
    await expect(restoreBackup(configOf('target'), folder, 'olga')).rejects.toMatchObject({ type });
    await writeFile(join(folder, name), before);
  }

  await expect(restoreBackup(configOf('target'), root, 'olga')).rejects.toMatchObject({ type: 'NothingHere' });
  expect(existsSync(join(root, 'target'))).toBe(false);
});

it('writes into no folder with files, and leaves nothing after an error', async () => {
  const source = configOf('source');
  await fill(source);

  await expect(createBackup(source, root)).rejects.toMatchObject({ type: 'Usage' });
  await expect(createBackup(source, join(source.dataFolder, 'backup'))).rejects.toMatchObject({ type: 'Usage' });
  await symlink('loop', join(source.dataFolder, 'loop'));
  await expect(createBackup(source, folder)).rejects.toMatchObject({ type: 'BackupFailed' });

  expect(await readdir(root)).toEqual(['source']);
});

it('holds a run that continues a restored one', async () => {
  await fill(configOf('source'));
  const { createdAt } = await createBackup(configOf('source'), folder);
  await restoreBackup(configOf('target'), folder, 'olga');

  await withStore(configOf('target'), async (store) => {
    for (const orderId of ['1', '2', '3'])
      await store.globalStops.resumeNextStep({
        orderId,
        by: 'olga',
        reason: 'restored',
        time: new Date().toISOString(),
      });
    await new RunOnStore(store, 'waiting').end({ 'stages[0]': { status: 'completed' } });
    await new RunOnStore(store, 'again').open({ from: 'ask', of: 'waiting', requester: 'gus' });

    expect(await store.runs.get('again')).toMatchObject({ restoredFrom: createdAt });
  });
});

it.runIf(process.getuid?.() === 0)('lets the owner of the artifacts list what root has stored', async () => {
  await mkdir(join(root, 'artifacts'));
  await chown(join(root, 'artifacts'), 1_000, 1_000);
  await writeFile(join(root, 'file'), 'bytes');

  await createArtifactStore(join(root, 'artifacts')).storeFile(join(root, 'file'));

  expect(await stat(join(root, 'artifacts', 'sha256'))).toMatchObject({ uid: 1_000, gid: 1_000 });
});

it('fails for a link whose target is missing', async () => {
  const source = configOf('source');
  await fill(source);
  await rm(join(source.dataFolder, 'artifacts'), { recursive: true });
  await symlink(join(root, 'unmounted'), join(source.dataFolder, 'artifacts'));

  await expect(createBackup(source, folder)).rejects.toMatchObject({ type: 'BackupFailed' });
});

it('removes the files of a failed restore, replaces a damaged artifact and names what it keeps', async () => {
  await fill(configOf('source'));
  await createBackup(configOf('source'), folder);
  const target = configOf('target');
  const inTarget = (name: string): string => join(target.dataFolder, name);
  // A folder in place of the journal makes the last step fail.
  await mkdir(inTarget('mandate.db-wal'), { recursive: true, mode: 0o700 });
  await writeFile(inTarget('draft-key.json'), 'newer');

  await expect(restoreBackup(target, folder, 'olga')).rejects.toMatchObject({ type: 'RestoreFailed' });
  expect(Object.keys(FILES).filter((name) => existsSync(inTarget(name)))).toEqual(['draft-key.json']);

  await rm(inTarget('mandate.db-wal'), { recursive: true });
  await writeFile(inTarget('artifacts/sha256/abc'), 'by');
  expect(await restoreBackup(target, folder, 'olga')).toMatchObject({ kept: ['draft-key.json'] });
  expect(await readFile(inTarget('artifacts/sha256/abc'), 'utf8')).toBe('bytes');
  expect(await readFile(inTarget('draft-key.json'), 'utf8')).toBe('newer');
});
