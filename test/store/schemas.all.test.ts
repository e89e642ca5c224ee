import { randomBytes } from 'node:crypto';
import { afterAll, expect, it } from 'vitest';
import { openStore, type Store } from '../../src/store/open.ts';
import { describeOnPostgresql, TEST_DATABASE_URL } from '../support/databases.ts';
import { onPostgresql } from '../support/reused-databases.ts';

describeOnPostgresql('a user who does not own the database', (fresh) => {
  const roles: string[] = [];
  afterAll(async () => {
    for (const role of roles) await onPostgresql(TEST_DATABASE_URL, `drop role ${role}`);
  });

  /** Runs statements for a new role, and returns a function that works as that role in a schema. */
  async function prepare(statements: string) {
    const database = await fresh({ isEmpty: true });
    const role = `mandate_test_${randomBytes(6).toString('hex')}`;
    await database.execute(`create role ${role} login; ${statements.replaceAll('ROLE', role)}`);
    roles.push(role);
    return async <Result>(schema: string, work: (store: Store) => Promise<Result>): Promise<Result> => {
      const url = new URL((database.location as { url: string }).url);
      url.username = role;
      url.searchParams.set('options', `-csearch_path=${schema}`);
      const store = await openStore({ url: url.href });
      try {
        return await work(store);
      } finally {
        await store.close();
      }
    };
  }

  it('keeps an installation in each of two schemas', async () => {
    const inSchema = await prepare('create schema live authorization ROLE; create schema test authorization ROLE');
    const ana = { id: 'ana', kind: 'person' as const, groups: [], email: null };
    const first = await inSchema('live', (store) => store.migrate());
    await inSchema('live', (store) => store.principals.add(ana, { by: 'ana', time: new Date().toISOString() }));

    await expect(inSchema('test', (store) => store.requireCompatibleSchema())).rejects.toThrow('mandate migrate');
    expect(await inSchema('test', (store) => store.migrate())).toEqual(first);
    expect(await inSchema('test', (store) => store.principals.list())).toEqual([]);
    expect(await inSchema('live', (store) => store.principals.list())).toMatchObject([ana]);
  });

  it("is checked for a restore although it may not read the cluster's identifier", async () => {
    const inSchema = await prepare(
      'create schema live authorization ROLE; revoke execute on function pg_control_system() from public',
    );

    await inSchema('live', async (store) => {
      await store.migrate();
      await store.recovery.guardAgainstCopy();
      await store.recovery.guardAgainstCopy();
      expect(await store.globalStops.getGlobalStop()).toBeUndefined();
    });
  });

  it('reads which privilege is missing', async () => {
    const inSchema = await prepare('create schema shut; create schema shown; grant usage on schema shown to ROLE');

    await expect(inSchema('shown', (store) => store.migrate())).rejects.toThrow(
      /refuses this user: .* GRANT USAGE, CREATE ON SCHEMA shown TO/,
    );
    for (const schema of ['shut', 'missing'])
      await expect(inSchema(schema, (store) => store.migrate())).rejects.toThrow(
        'has no schema that this user may use',
      );
  });

  it('reads that it has too many connections', async () => {
    const inSchema = await prepare('alter role ROLE connection limit 0');

    await expect(inSchema('public', (store) => store.migrate())).rejects.toThrow('refuses more connections');
  });
});
