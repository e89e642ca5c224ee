import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sql } from 'kysely';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import type { Diagnosis } from '../../src/cli/setup/diagnosis.ts';
import type { ShownStatus } from '../../src/cli/status-text.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import type { Readiness } from '../../src/server/health.ts';
import { StoreUnavailable } from '../../src/store/database/unavailable.ts';
import { openDatabase } from '../../src/store/open.ts';
import { createStoreHealth } from '../../src/store/operations/health.ts';
import { SET_BACK_BY } from '../../src/store/recovery.ts';
import { openCli, type Cli } from '../cli/support/mandate-cli.ts';
import { aFact } from '../store/facts.ts';
import { CallWorld } from '../support/call-world.ts';
import { describeOnEachDatabase, describeOnPostgresql, describeOnSqlite } from '../support/databases.ts';
import { openMigratedStore } from '../support/migrated-sqlite.ts';
import { PageWorld } from '../support/page-world.ts';
import { until } from '../support/until.ts';

afterEach(() => void vi.useRealTimers());

async function openOwnCli(): Promise<Cli> {
  const cli = await openCli();
  onTestFinished(() => cli.remove());
  return cli;
}

/** Returns the exit code and the failed checks of `status`, and the same of `doctor`. */
async function askCommands(cli: Cli, env: Record<string, string> = {}): Promise<unknown[]> {
  const [status, doctor] = [await cli.run(['status', '--json'], { env }), await cli.run(['doctor', '--json'], { env })];
  const failed = (JSON.parse(doctor.stdout) as Diagnosis[]).filter((each) => each.status === 'fail');
  return [
    [status.exitCode, ...(JSON.parse(status.stdout) as ShownStatus).outages.map(({ check }) => check)],
    [doctor.exitCode, ...failed.map(({ check }) => check)],
  ];
}

async function readChecks(world: PageWorld): Promise<Readiness['checks']> {
  return ((await (await world.get('/ready')).json()) as Readiness).checks;
}

it('shows calls that fail, until a call succeeds', async () => {
  const world = await CallWorld.start({ rules: 'allow: [{ tool: search }]' });
  onTestFinished(() => world.stop());
  const cli = await openOwnCli();
  const env = { MANDATE_CONFIG: join(cli.folder, 'mandate.yaml') };
  writeFileSync(env.MANDATE_CONFIG, `page: { url: '${world.url}' }`);
  const database = await openDatabase({ file: join(world.mandate.folder, 'mandate.db') });
  onTestFinished(() => database.close());
  const change = (text: string): Promise<unknown> => database.write((tx) => sql.raw(text).execute(tx));
  const call = async (): Promise<number> =>
    (await world.post('/calls', { session: 's', tool: 'search', input: {} })).status;
  const readCalls = async (): Promise<unknown> =>
    ((await (await fetch(`${world.url}/ready`)).json()) as Readiness).checks['calls'];
  // Keeps the failures from expiring on a slow machine.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() });

  await change("create trigger broken before insert on ledger begin select raise(abort, 'broken'); end");
  for (const expected of [true, true, false]) {
    expect(await call()).toBeGreaterThanOrEqual(500);
    expect(await readCalls()).toBe(expected);
  }
  expect(await askCommands(cli, env)).toEqual([
    [1, 'calls'],
    [1, 'calls'],
  ]);

  await change('drop trigger broken');
  expect(await call()).toBe(200);
  expect(await readCalls()).toBe(true);
});

it.each([
  [SET_BACK_BY, [1, 'stop'], true],
  ['olga', [0], undefined],
])('treats a global stop by %s as an outage only if Mandate made it', async (by, expected, stoppedItself) => {
  const cli = await openOwnCli();
  const store = await openMigratedStore(join(cli.folder, 'mandate.db'));
  onTestFinished(() => store.close());
  await store.globalStops.stopEverything({ orderId: '1', by, reason: 'restored', time: new Date().toISOString() });

  const answer = await new PageWorld(store).get('/ready');

  expect(answer.status).toBe(200);
  expect(((await answer.json()) as Readiness).stoppedItself).toEqual(stoppedItself);
  expect(await askCommands(cli)).toEqual([expected, expected]);
});

it('fails `status` if the configured Temporal server does not answer', async () => {
  const [port] = await findFreePorts(1);

  const { exitCode, stdout } = await (
    await openOwnCli()
  ).run(['status', '--json'], { env: { TEMPORAL_ADDRESS: `127.0.0.1:${port}` } });

  expect([exitCode, JSON.parse(stdout)]).toMatchObject([1, { server: 'unreachable' }]);
});

describeOnEachDatabase('readiness', (fresh) => {
  it('fails while another process holds the lock of the ledger', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const world = new PageWorld(store);
    const other = await openDatabase(database.location);

    const locked = await other.runSlowSchemaChange(async (db) => {
      if (other.kind === 'sqlite') return readChecks(world);
      return db.transaction().execute((tx) => other.lockLedger(tx).then(() => readChecks(world)));
    });
    await other.close();

    expect(locked).toMatchObject({ writes: false, disk: true });
    await until('the lock to be free', async () => (await readChecks(world))['writes']);
  });
});

describeOnSqlite('a full disk', (fresh) => {
  it('is noticed for 30 seconds after a write has failed', async () => {
    const database = await openDatabase((await fresh()).location);
    onTestFinished(() => database.close());
    const health = createStoreHealth(database);
    vi.useFakeTimers({ toFake: ['Date'] });
    // SQLite then fails as it does on a full disk.
    await database.read((db) => sql`pragma max_page_count = 1`.execute(db));
    const before = health.isDiskFull();

    const write = database.write((tx) => sql`create table large as select zeroblob(5000000)`.execute(tx));

    await expect(write).rejects.toThrow(/no disk space left/);
    expect(before).toBe(false);
    expect(health.isDiskFull()).toBe(true);
    vi.setSystemTime(Date.now() + 30_000);
    expect(health.isDiskFull()).toBe(false);
  });
});

describeOnPostgresql('a full disk', (fresh) => {
  it('makes the server not ready', async () => {
    const database = await fresh({ isEmpty: true });
    const store = await database.open();
    await store.migrate();
    await database.execute(`
      create function fail() returns trigger language plpgsql as $$ begin raise disk_full; end $$;
      create trigger full_disk before insert on ledger execute function fail()`);

    await expect(store.ledger.append([aFact()])).rejects.toThrow(StoreUnavailable);

    const answer = await new PageWorld(store).get('/ready');
    expect([answer.status, await answer.json()]).toMatchObject([503, { checks: { disk: false } }]);
  });
});
