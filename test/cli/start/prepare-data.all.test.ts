import { existsSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createBackup } from '../../../src/cli/operations/create-backup.ts';
import { verifyBackup } from '../../../src/cli/operations/manifest.ts';
import { restoreBackup } from '../../../src/cli/operations/restore-backup.ts';
import { prepareServerData, recordReadiness } from '../../../src/cli/start/prepare-data.ts';
import { readServerFile, updateServerFile } from '../../../src/config/server-file.ts';
import { createSavedAccessSettings } from '../../../src/store/approval/access-settings.ts';
import { migrate, listMigrations } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { createServerFolder } from './server-folder.ts';

const ALL = Object.keys(MIGRATIONS).sort();
const EARLIER = ALL.slice(0, -1);

async function prepare(migrations: string[]) {
  const server = createServerFolder();
  await server.plan();
  const database = await openDatabase({ file: join(server.folder, 'mandate.db') });
  onTestFinished(() => database.close());
  await migrate(database, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => migrations.includes(name))));
  updateServerFile(server.folder, { database: 'sqlite', temporalVersion: '1.31.0' });
  return {
    ...server,
    database,
    backup: join(server.folder, 'upgrade-backup'),
    start: async (options = {}, version = '1.31.0') => prepareServerData(await server.plan(options), version),
  };
}

it('backs up before it migrates, and keeps that backup if the upgrade then fails to start', async () => {
  const { start, backup, database } = await prepare(EARLIER);

  await start({}, '1.32.0');
  await start({}, '1.32.0');

  expect(await verifyBackup(backup)).toMatchObject({ migrations: EARLIER });
  expect(await database.read(listMigrations)).toEqual(ALL);
});

it('backs up a current database only if the version of Temporal changes', async () => {
  const { start, backup } = await prepare(ALL);
  await start();
  expect(existsSync(backup)).toBe(false);

  await start({}, '1.32.0');
  expect(await verifyBackup(backup)).toMatchObject({ migrations: ALL });
});

it('backs up again at the next upgrade, without the earlier backup', async () => {
  const { start, backup, config } = await prepare(EARLIER);
  await start();
  await recordReadiness(config(), 'http://127.0.0.1:8320');

  await start({}, '1.32.0');

  expect(await verifyBackup(backup)).toMatchObject({ migrations: ALL });
  expect(existsSync(join(backup, 'data', 'upgrade-backup'))).toBe(false);
});

it('refuses a migrated database without its ledger, until a restore has put one there', async () => {
  const { start, folder, config } = await prepare(ALL);
  const backup = createServerFolder().folder;
  await createBackup(config(), backup);
  updateServerFile(folder, { ledgerId: 'sha256:other' });
  await expect(start()).rejects.toThrow("isn't in mandate.db");

  rmSync(join(folder, 'mandate.db'));
  await restoreBackup(config(), backup, 'ada');

  await expect(start()).resolves.toBeUndefined();
});

it("leaves a moved server's old temporal.db out of backups, and restores one into SQLite again", async () => {
  const { folder, config, write } = await prepare(ALL);
  const [backup, restored] = [createServerFolder().folder, createServerFolder()];
  const before = config();
  write('temporal.db');
  updateServerFile(folder, { database: 'postgresql', temporal: 'external' });

  expect(await createBackup(before, backup)).toMatchObject({ temporal: false });
  await restoreBackup(restored.config(), backup, 'ada');

  expect(readServerFile(restored.folder)).toMatchObject({ database: 'sqlite', temporal: 'embedded' });
});

it('migrates nothing if the backup fails, unless --no-backup is given', async () => {
  const { start, folder, database } = await prepare(EARLIER);
  symlinkSync(join(folder, 'unmounted'), join(folder, 'artifacts'));

  await expect(start()).rejects.toMatchObject({ type: 'BackupFailed' });
  expect(await database.read(listMigrations)).toEqual(EARLIER);

  await start({ backup: false });
  expect(await database.read(listMigrations)).toEqual(ALL);
});

it("doesn't start over with an empty database, or create one in the way of a restore", async () => {
  const { start, folder } = await prepare([]);
  await expect(start()).rejects.toThrow("isn't in mandate.db");

  rmSync(join(folder, 'mandate.db'));

  await expect(start()).rejects.toThrow("isn't in mandate.db");
  expect(existsSync(join(folder, 'mandate.db'))).toBe(false);
});

it('warns about a missing temporal.db, unless workers have never run', async () => {
  const { start, database, printed } = await prepare(ALL);
  await start();
  expect(printed()).toBe('');

  await createSavedAccessSettings(database).save({ trustNamespace: false, operators: undefined });
  await start();
  expect(printed()).toContain('temporal.db is missing');
});
