import { once } from 'node:events';
import { stat, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import Sqlite from 'libsql';
import { Client } from 'pg';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { verifyLedger } from '../../src/policy/verify-ledger.ts';
import { createEffectClaimQueries } from '../../src/store/dispatch/claims.ts';
import { createNotifications } from '../../src/store/notification/notifications.ts';
import { createRequests } from '../../src/store/approval/requests.ts';
import { createDatabase } from '../../src/store/database/database.ts';
import { openPostgresql } from '../../src/store/database/postgresql.ts';
import { retryDatabaseWork, StoreUnavailable } from '../../src/store/database/unavailable.ts';
import { openStore, type Store, type StoreLocation } from '../../src/store/open.ts';
import { claimDraft, settleDraft } from '../support/claims.ts';
import { describeOnPostgresql, describeOnSqlite, TEST_DATABASE_URL, type Fresh } from '../support/databases.ts';
import { until } from '../support/until.ts';
import { startChildren } from './children/start.ts';
import { aClaim, aFact, NO_LIMITS, NO_TERMS } from './facts.ts';
import { startProxy } from './lossy-proxy.ts';

// Stops the store's clock, so that slow machines do not exceed its patience. Tests of the limit restore it.
beforeEach(() => void vi.spyOn(performance, 'now').mockReturnValue(0));
afterEach(() => void vi.restoreAllMocks());

describeOnSqlite('a SQLite file', (fresh) => {
  it('is waited for while another process writes', async () => {
    const { location, store } = await migrated(fresh);
    const [holder] = await startChildren('hold-lock.ts', [location]);

    const claim = claimDraft(store, aClaim(), NO_TERMS);

    expect(await Promise.race([claim, sleep(500, 'waiting')])).toBe('waiting');
    expect(await holder?.go()).toBe('released');
    expect(await claim).toMatchObject({ claimed: true, alerts: [] });
    // Nothing of the waiting stays behind to keep others out.
    const other = await openStore(location);
    await other.ledger.append([aFact({ entryId: 'other' })]);
    await other.close();
    await store.ledger.append([aFact({ entryId: 'own' })]);
    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true, entries: 3 });
  });

  it('may be read, and the process does other things, while it waits', async () => {
    const { location, store } = await migrated(fresh);
    const holder = new Sqlite('file' in location ? location.file : '');
    holder.exec('begin immediate');
    const order: string[] = [];

    const append = store.ledger.append([aFact()]).then(() => order.push('appended'));
    order.push(`read ${(await store.ledger.listEntries()).length}`);
    await sleep(10);
    order.push('slept');
    holder.exec('commit');
    holder.close();
    await append;

    expect(order).toEqual(['read 0', 'slept', 'appended']);
  });

  it('is given up after some seconds, with what to do', async () => {
    vi.restoreAllMocks();
    const { location, store } = await migrated(fresh);
    const [holder] = await startChildren('hold-lock.ts', [location]);

    const append = store.ledger.append([aFact()]);

    await expect(append).rejects.toThrow(StoreUnavailable);
    await expect(append).rejects.toThrow(/locked by another process/);
    await expect(append).rejects.toHaveProperty('cause.code', 'SQLITE_BUSY');
    expect(await holder?.go()).toBe('released');
    await store.ledger.append([aFact()]);
  });

  it('is made in a folder that only its user can open', async () => {
    const { location } = await fresh();
    const file = join(dirname('file' in location ? location.file : ''), 'new', 'folder', 'store.db');

    const store = await openStore({ file });
    await store.migrate();
    await store.close();

    expect((await stat(dirname(file))).mode & 0o777).toBe(0o700);
  });

  it('is refused at once when it is something else, or cannot be there', async () => {
    const { location } = await fresh();
    const file = 'file' in location ? location.file : '';
    await writeFile(file, 'Dear diary, '.repeat(1_000));

    await expect(openStore({ file })).rejects.toThrow(StoreUnavailable);
    await expect(openStore({ file: join(file, 'store.db') })).rejects.toThrow(StoreUnavailable);
  });
});

describeOnPostgresql('PostgreSQL', (fresh) => {
  it('may end the connections that are idle', async () => {
    const { location, store } = await migrated(fresh);
    await Promise.all([1, 2, 3].map((at) => claimDraft(store, aClaim({ draftId: `draft-${at}` }), NO_TERMS)));

    await endConnections(location);

    await store.ledger.append([aFact()]);
    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true, entries: 4 });
  });

  it('may end a connection in the middle of a transaction', async () => {
    const { location, store } = await migrated(fresh);
    const admin = await connect(location);
    await admin.query('begin; lock table ledger in access exclusive mode');

    const claim = claimDraft(store, aClaim(), NO_TERMS);
    const append = store.ledger.append([aFact({ entryId: 'appended' })]);
    await until('both to wait for the lock', async () => {
      await lookAgain(admin);
      const { rowCount } = await admin.query(`select 1 from pg_stat_activity where ${WAITING}`);
      return rowCount === 2;
    });
    const ended = await endConnections(location, admin);
    await admin.end();

    expect(ended).toBeGreaterThanOrEqual(2);
    expect(await claim).toMatchObject({ claimed: true, alerts: [] });
    await append;
    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true, entries: 2 });
  });

  it('may lose the answer to a commit: what this process claimed or settled then is still its own', async () => {
    const { location } = await migrated(fresh);
    const proxy = await startProxy(location);
    const store = await openStore(proxy.location);
    const settlement = { outcome: 'completed', by: 'worker-1', time: '2026-01-31T12:00:01.000Z' } as const;

    proxy.loseNextCommit();
    const claimed = await claimDraft(store, aClaim(), NO_TERMS);
    proxy.loseNextCommit();
    const settled = await settleDraft(store, { draftId: 'draft-1', ...settlement }, NO_LIMITS);
    proxy.loseNextCommit();
    await store.ledger.append([aFact({ entryId: 'appended' })]);

    expect(proxy.lost()).toBe(3);
    expect(claimed).toMatchObject({ claimed: true, alerts: [] });
    expect(settled).toEqual({ settled: true, alerts: [] });
    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true, entries: 3 });
    await store.close();
    await proxy.close();
  });

  it('keeps people and tokens unique if the answer to a commit is lost', async () => {
    const { location } = await migrated(fresh);
    const proxy = await startProxy(location);
    const store = await openStore(proxy.location);
    const by = { by: 'root', time: '2026-03-01T09:00:00.000Z' };
    const token = { id: '0123456789abcdef', principal: 'ana', label: '', publicKey: 'k', expiresAt: '2027' };

    proxy.loseNextCommit();
    const added = await store.principals.add({ id: 'ana', kind: 'person', groups: ['ops'], email: null }, by);
    proxy.loseNextCommit();
    const issued = await store.tokens.issueToActivePerson(token, by);

    expect(added.outcome).toBe('added');
    expect(issued).toBe('issued');
    expect(await store.tokens.issueToActivePerson({ ...token, publicKey: 'another' }, by)).toBe('id_taken');
    proxy.loseNextCommit();
    expect(await store.tokens.revokeWithSessions(token.id, by)).toMatchObject({ outcome: 'revoked' });
    expect(await store.tokens.revokeWithSessions(token.id, by)).toMatchObject({ outcome: 'already_revoked' });
    expect(proxy.lost()).toBe(3);
    await store.close();
    await proxy.close();
  });

  it('signs people in if the answer to saving their session is lost', async () => {
    const { location } = await migrated(fresh);
    const proxy = await startProxy(location);
    const store = await openStore(proxy.location);
    const usedAt = '2026-03-01T09:00:00.000Z';
    const session = { token: '0123456789abcdef', person: 'ana', openedWith: null, usedAt, rememberedSeconds: null };

    proxy.loseNextCommit();
    await store.sessions.saveLoginSession(session);

    expect(proxy.lost()).toBe(1);
    expect(await store.sessions.get(session.token)).toEqual(session);
    await store.close();
    await proxy.close();
  });

  it('may fall silent: its connections are ended, and the work is done on others', async () => {
    const { location } = await migrated(fresh);
    const proxy = await startProxy(location);
    const url = 'url' in proxy.location ? proxy.location.url : '';
    const database = createDatabase(await openPostgresql(url, { queryTimeoutMs: 1_000 }));
    const claims = createEffectClaimQueries(database);
    await Promise.all([claims.get('draft-1'), claims.get('draft-2'), claims.get('draft-3')]);

    proxy.fallSilent();
    const claimed = claimDraft(
      { requests: createRequests(database, createNotifications(database, [])) },
      aClaim(),
      NO_TERMS,
    );
    const read = claims.get('draft-2');

    expect(await claimed).toMatchObject({ claimed: true, alerts: [] });
    expect(await read).toBeUndefined();
    await until('the connections that fell silent being ended', () => proxy.silent() === 0);
    await database.close();
    await proxy.close();
  });

  it('may cancel a statement that takes too long', async () => {
    const { location, store } = await migrated(fresh);
    const admin = await connect(location);
    await admin.query('begin; lock table ledger in access exclusive mode');

    const append = store.ledger.append([aFact()]);
    await until('a statement that waits being cancelled', async () => {
      await lookAgain(admin);
      const { rowCount } = await admin.query(`select pg_cancel_backend(pid) from pg_stat_activity where ${WAITING}`);
      return (rowCount ?? 0) > 0;
    });
    await admin.query('commit');
    await admin.end();

    expect(await append).toHaveLength(1);
  });

  it('may turn read-only in a failover: the connections that lead to the old primary are not used again', async () => {
    const { location, execute } = await migrated(fresh);
    const { pathname } = new URL('url' in location ? location.url : '');
    const name = pathname.slice(1);
    await execute(`alter database ${name} set default_transaction_read_only = on`);
    const store = await openStore(location);
    await execute(`begin read write; alter database ${name} reset default_transaction_read_only; commit`);

    expect(await store.ledger.append([aFact()])).toHaveLength(1);
    await store.close();
  });

  it('that lacks the database is refused at once', async () => {
    const { location } = await fresh();
    const url = new URL('url' in location ? location.url : '');
    url.pathname = '/mandate_no_such_database';

    const opened = openStore({ url: url.href });

    await expect(opened).rejects.toThrow(StoreUnavailable);
    await expect(opened).rejects.toThrow(
      /mandate_no_such_database cannot be opened: the database does not exist\. Create the database/,
    );
  });
});

describeOnPostgresql('PostgreSQL over TLS', () => {
  it.each([
    ['sslmode=require', /certificate that this machine does not trust\. Add sslrootcert=FILE/],
    ['sslmode=verify-full&sslrootcert=/no/such.pem', /no such file or directory, open '\/no\/such.pem'/],
  ])('names the cause where %s does not fit', async (parameters, cause) => {
    await expect(openStore({ url: `${TEST_DATABASE_URL}?${parameters}` })).rejects.toThrow(cause);
  });
});

describe('a PostgreSQL server', () => {
  it.each([
    ['no pg_hba.conf entry for host "10.0.0.7", user "ada", database "mandate", no encryption', 'Add ?sslmode=require'],
    [
      'no pg_hba.conf entry for host "10.0.0.7", user "ada", database "mandate", SSL encryption',
      'Allow the connection in pg_hba',
    ],
    ['SSL connection is required. Please specify SSL options and retry.', 'Add ?sslmode=require'],
    ['password authentication failed for user "ada"', 'rejected the user name or password'],
  ])('that refuses with %j is answered with the remedy', async (refusal, remedy) => {
    const server = createServer((socket) => socket.once('data', () => socket.end(errorResponse('28000', refusal))));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;

    const opened = openStore({ url: `postgresql://ada:s3cret@127.0.0.1:${port}/mandate` });

    await expect(opened).rejects.toThrow(remedy);
    server.close();
  });
});

/** As PostgreSQL's protocol has it: type, length, and fields that end with a zero. */
function errorResponse(code: string, message: string): Buffer {
  const fields = Buffer.from(`SFATAL\0VFATAL\0C${code}\0M${message}\0\0`);
  const head = Buffer.from('E\0\0\0\0');
  head.writeInt32BE(fields.length + 4, 1);
  return Buffer.concat([head, fields]);
}

describe('patience', () => {
  it('is had with a name service that forgets the host for a moment', async () => {
    const forgotten = Object.assign(new Error('getaddrinfo ENOTFOUND db.example'), { code: 'ENOTFOUND' });
    let tries = 0;

    const done = await retryDatabaseWork('PostgreSQL', async () => {
      tries += 1;
      if (tries < 3) throw forgotten;
      return tries;
    });

    expect(done).toBe(3);
  });
});

describe('a database URL', () => {
  it('that cannot be reached is retried for some seconds, and its password is not printed', async () => {
    vi.restoreAllMocks();
    const url = 'postgresql://ada:s3cret@127.0.0.1:1/mandate';

    const error = await openStore({ url }).catch((error: unknown) => error);

    expect(error).toBeInstanceOf(StoreUnavailable);
    expect(everythingIn(error)).toContain("127.0.0.1:1/mandate isn't responding");
    expect(everythingIn(error)).not.toContain('s3cret');
  });

  it.each(['mysql://ada:s3cret@localhost/mandate', 'ada:s3cret', 'postgres//ada:s3cret@localhost'])(
    'that is not one of PostgreSQL is refused without showing it: %s',
    async (url) => {
      const error = await openStore({ url }).catch((error: unknown) => error);

      expect(error).toBeInstanceOf(StoreUnavailable);
      expect(everythingIn(error)).toContain('postgresql://user:password@host:5432/database');
      expect(everythingIn(error)).not.toContain('s3cret');
    },
  );
});

async function migrated(
  fresh: Fresh,
): Promise<{ location: StoreLocation; store: Store; execute: (statement: string) => Promise<void> }> {
  const database = await fresh();
  const store = await database.open();
  await store.migrate();
  return { location: database.location, store, execute: (statement) => database.execute(statement) };
}

async function connect(location: StoreLocation): Promise<Client> {
  const client = new Client({ connectionString: 'url' in location ? location.url : '' });
  await client.connect();
  return client;
}

const WAITING = "datname = current_database() and wait_event_type = 'Lock'";

/** Without this, PostgreSQL shows the same connections for the whole transaction. */
async function lookAgain(client: Client): Promise<void> {
  await client.query('select pg_stat_clear_snapshot()');
}

/** Ends every other connection to a database, and returns how many there were. */
async function endConnections(location: StoreLocation, given?: Client): Promise<number> {
  const client = given ?? (await connect(location));
  const { rowCount } = await client.query(
    'select pg_terminate_backend(pid) from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid()',
  );
  if (given === undefined) await client.end();
  return rowCount ?? 0;
}

function everythingIn(error: unknown): string {
  return error instanceof Error
    ? `${error.stack} ${JSON.stringify(error)} ${everythingIn(error.cause)}`
    : String(error);
}
