import { existsSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { verifyBackup } from '../../../src/cli/operations/manifest.ts';
import { prepareServerData } from '../../../src/cli/start/prepare-data.ts';
import { updateServerFile } from '../../../src/config/server-file.ts';
import { createSavedAccessSettings } from '../../../src/store/approval/access-settings.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { listMigrations } from '../../../src/store/operations/snapshot.ts';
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
  await expect(start()).rejects.toThrow('has run before');

  rmSync(join(folder, 'mandate.db'));

  await expect(start()).rejects.toThrow('has run before');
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
