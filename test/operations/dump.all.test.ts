import { execFileSync } from 'node:child_process';
import { afterEach, expect, it } from 'vitest';
import { openDatabase, type Store } from '../../src/store/open.ts';
import { holdOpenWork } from '../../src/store/operations/hold-open-work.ts';
import { describeOnPostgresql } from '../support/databases.ts';
import { aDispatch, becomes, requestOf, startDispatch } from '../support/dispatches.ts';
import { resumeEverything } from '../support/gap.ts';
import { startMandate } from '../support/mandate.ts';
import { startReceiver } from '../support/receiver.ts';
import { useRestores } from '../support/restores.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';

describeOnPostgresql('a restore with pg_restore', (fresh) => {
  const closing: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const close of closing.splice(0).toReversed()) await close();
  });

  async function create(isEmpty = false) {
    const database = await fresh({ isEmpty });
    return { url: (database.location as { url: string }).url, ...database };
  }

  const dump = (url: string): Buffer => execFileSync('pg_dump', ['--format=custom', url]);

  async function restore(archive: Buffer) {
    const database = await create(true);
    execFileSync('pg_restore', ['--single-transaction', '--dbname', database.url], { input: archive });
    return database;
  }

  async function createUsed() {
    const database = await create();
    const store = await database.open();
    await tokenFor(store, 'ana');
    await store.recovery.guardAgainstCopy();
    return { store, ...database };
  }

  async function countStops(store: Store): Promise<number> {
    await store.recovery.guardAgainstCopy();
    return (await store.ledger.listEntries({ run: 'everything', type: 'everything.stopped' })).length;
  }

  it("doesn't repeat an action that Temporal has lost too", async () => {
    const receiver = await startReceiver();
    closing.push(() => receiver.close());
    const { url } = await create();
    const before = await startMandate({ namespace: 'before-dump', env: { ...receiver.env, DATABASE_URL: url } });
    const waiting = aDispatch(`${receiver.url}/ok`);
    await requestOf(await startDispatch(before.client, waiting));
    const archive = dump(url);
    const payment = aDispatch(`${receiver.url}/ok`, { approval: 'none' });
    await becomes(await startDispatch(before.client, payment), 'completed');
    await before.stop();

    const env = { ...receiver.env, DATABASE_URL: (await restore(archive)).url };
    const { client, store, ...after } = await startMandate({ namespace: 'after-dump', env });
    closing.push(() => after.stop());
    const wasStopped = (await store.globalStops.getGlobalStop()) !== undefined;
    await resumeEverything(store);
    await startDispatch(client, payment);
    const status = await until('the retry', async () => {
      const { draft, question } = (await store.requests.get(payment.draftId))?.state ?? {};
      return (question !== undefined || draft?.status === 'completed') && draft?.status;
    });

    expect({ paid: receiver.count(payment.draftId), status, wasStopped }).toEqual({
      paid: 1,
      status: 'pending',
      wasStopped: true,
    });
    expect((await store.requests.get(waiting.draftId))?.state.draft?.restoredFrom).toBeDefined();
  });

  it('stops everything once if several processes start at the same time', async () => {
    const restored = await restore(dump((await createUsed()).url));
    const stores = await Promise.all([restored.open(), restored.open(), restored.open()]);

    expect(await Promise.all(stores.map(countStops))).toEqual([1, 1, 1]);
  });

  it('is noticed again if the first process fails before the stop', async () => {
    const restored = await restore(dump((await createUsed()).url));
    const store = await restored.open();
    await restored.execute('alter table pauses add constraint refused check (false)');
    await expect(store.recovery.guardAgainstCopy()).rejects.toThrow('refused');
    await restored.execute('alter table pauses drop constraint refused');

    expect(await countStops(store)).toBe(1);
  });

  it('dates the loss before the dump, although a command has written to the ledger since', async () => {
    const archive = dump((await createUsed()).url);
    const dumpedAt = new Date().toISOString();
    const store = await (await restore(archive)).open();
    await tokenFor(store, 'ben');

    await store.recovery.guardAgainstCopy();

    expect(Date.parse((await store.gaps.get())?.from ?? '')).toBeLessThan(Date.parse(dumpedAt));
  });

  it('adds no stop to that of --set-back-to', async () => {
    const restored = await restore(dump((await createUsed()).url));
    const database = await openDatabase(restored.location);
    await holdOpenWork(database, '2020-03-01T10:00:00.000Z', 'olga');
    await database.close();

    expect(await countStops(await restored.open())).toBe(1);
  });

  it.each([
    ['a new cluster that gave the ledger the same OID', `split_part(namespace, '/', 3)`, 1],
    ['pg_upgrade', `'14'`, 0],
  ])('is told from %s', async (_change, version, stops) => {
    const { store, ...database } = await createUsed();
    await database.execute(
      `update comparisons set namespace = concat_ws('/', 'mandate:ledger', 'ledger'::regclass::oid, ${version}, 1)`,
    );

    expect(await countStops(store)).toBe(stops);
  });

  it('is not suspected after the tables were rewritten', async () => {
    const { store, ...database } = await createUsed();
    await database.execute('vacuum full ledger, comparisons');

    expect(await countStops(store)).toBe(0);
  });

  const restores = useRestores(async () => (await create(true)).url);

  it('is not suspected after mandate restore', async () => {
    const { backUp, install, compare } = await restores.start();
    const restored = await install(await backUp());

    await compare(restored);

    expect(await countStops(restored)).toBe(1);
    expect(await restored.gaps.get()).toBeUndefined();
  });
});
