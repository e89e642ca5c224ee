import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { afterEach, inject } from 'vitest';
import { guardAgainstLoss } from '../../src/activities/recovery/compare.ts';
import { copyRestrictionsWhenMade } from '../../src/activities/recovery/restriction-copies.ts';
import { createBackup } from '../../src/cli/operations/create-backup.ts';
import { restoreBackup } from '../../src/cli/operations/restore-backup.ts';
import { getStoreLocation, readConfig, type Config } from '../../src/config/config.ts';
import { CALLS_QUEUE, RESTRICTION_COPY, restrictionActivityPrefix } from '../../src/contract/ids.ts';
import { openStore, type Store } from '../../src/store/open.ts';
import { writeMigratedSqlite } from './migrated-sqlite.ts';
import { tokenFor } from './tokens.ts';
import { until } from './until.ts';

interface Copy {
  readonly id: string;
  readonly input: { readonly change: string };
}

/** Databases that are backed up and restored beside the shared Temporal server, without workers. */
export function useRestores(createDatabaseUrl: () => Promise<string | undefined> = async () => undefined) {
  const closing: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const close of closing.splice(0).toReversed()) await close();
  });

  async function start() {
    const root = await mkdtemp(join(tmpdir(), 'mandate-restores-'));
    const connection = await Connection.connect({ address: inject('temporalAddress') });
    closing.push(
      () => rm(root, { recursive: true }),
      () => connection.close(),
    );
    const client = new Client({ connection, namespace: `pool-${process.env['VITEST_POOL_ID'] ?? '1'}` });
    const workflows = client.workflow;
    const configs = new Map<Store, Config>();
    const createConfig = async (): Promise<Config> =>
      readConfig({ MANDATE_DATA: join(root, randomUUID()), DATABASE_URL: await createDatabaseUrl() });
    const open = async (config: Config): Promise<Store> => {
      const opened = await openStore(getStoreLocation(config));
      closing.push(() => opened.close());
      configs.set(opened, config);
      copyRestrictionsWhenMade({ workflows, store: opened });
      return opened;
    };

    const config = await createConfig();
    await mkdir(config.dataFolder, { mode: 0o700 });
    if (config.databaseUrl === undefined) await writeMigratedSqlite(join(config.dataFolder, 'mandate.db'));
    const store = await open(config);
    await store.migrate();
    await store.addresses.ensureSigningSecret();
    await tokenFor(store, 'ana');
    const compare = (compared: Store): Promise<void> => guardAgainstLoss({ workflows, store: compared });
    await compare(store);
    const prefix = restrictionActivityPrefix((await store.ledger.getFirstEntry())?.hash ?? '');

    const install = async (backup: string): Promise<Store> => {
      const target = await createConfig();
      await restoreBackup(target, backup, 'olga');
      return open(target);
    };
    return {
      store,
      client,
      compare,
      /** Restores a backup into a new database. */
      install,
      backUp: async (source = store): Promise<string> => {
        const folder = join(root, randomUUID());
        await createBackup(configs.get(source) ?? config, folder);
        return folder;
      },
      /** Restores a backup, and compares it with Temporal as each process does first. */
      restore: async (backup: string): Promise<Store> => {
        const restored = await install(backup);
        await compare(restored);
        return restored;
      },
      /** Waits until Temporal lists this many copies, and returns them. */
      listCopies: async (count: number): Promise<Copy[]> => {
        const ids = await until(`${count} copies`, async () => {
          const listed: string[] = [];
          for await (const { activityId } of client.activity.list(`ActivityType = "${RESTRICTION_COPY}"`))
            if (activityId.startsWith(prefix)) listed.push(activityId);
          return listed.length >= count && listed;
        });
        return Promise.all(
          ids.map(async (id) => {
            const described = await client.activity.getHandle(id).describe({ includeInput: true });
            return { id, input: (await described.getInput<[Copy['input']]>())?.[0] ?? { change: '' } };
          }),
        );
      },
      startCopy: async (id: string, input: unknown): Promise<void> => {
        const options = { id, args: [input], taskQueue: CALLS_QUEUE, scheduleToCloseTimeout: 1_000 };
        await client.activity.start(RESTRICTION_COPY, options);
      },
    };
  }
  return { start };
}
