import { expect, it } from 'vitest';
import { tryMarkingEachAttestationUsed } from '../../../src/store/dispatch/attestations.ts';
import { createDatabase } from '../../../src/store/database/database.ts';
import { openPostgresql } from '../../../src/store/database/postgresql.ts';
import { openSqlite } from '../../../src/store/database/sqlite.ts';
import type { StoreLocation } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aFounder, anAttestation } from '../../support/founders.ts';

const ADA = aFounder();
const TIME = '2026-03-01T10:05:00.000Z';

class NotUsed extends Error {}

/** Uses attestations like a claim: all or none. */
async function use(where: StoreLocation, ids: readonly string[], draftId: string, time = TIME): Promise<boolean> {
  const database = createDatabase('url' in where ? await openPostgresql(where.url) : await openSqlite(where.file));
  try {
    return await database.write(async (tx) => {
      if (!(await tryMarkingEachAttestationUsed(tx, ids, draftId, time))) throw new NotUsed();
      return true;
    });
  } catch (error) {
    if (error instanceof NotUsed) return false;
    throw error;
  } finally {
    await database.close();
  }
}

describeOnEachDatabase('attestations', (fresh) => {
  it('keeps an attestation once, and records it', async () => {
    const { attestations, ledger } = await openFresh(fresh);
    const given = anAttestation(ADA);
    const { digest, scope, id } = given.statement;

    await attestations.saveAttestation(given);
    await attestations.saveAttestation(given);
    await attestations.saveAttestation(anAttestation(ADA, { id, evidence: 'another' }));

    expect((await ledger.listEntries()).map(({ type }) => type)).toEqual(['attestation.given']);
    expect(await attestations.listAttestations({ digest, scope, since: '2026-03-01T09:00:00.000Z' })).toEqual([
      { id, ...given, usedBy: undefined, usedAt: undefined },
    ]);
  });

  it('finds those of an action and a class that are young enough, oldest first', async () => {
    const { attestations } = await openFresh(fresh);
    const [old, second, first] = ['09:50', '10:02', '10:01'].map((at) =>
      anAttestation(ADA, { time: `2026-03-01T${at}:00.000Z` }),
    );
    const others = [{ scope: 'account_switch' }, { digest: `sha256:${'2'.repeat(64)}` }] as const;
    for (const given of [old, second, first]) if (given !== undefined) await attestations.saveAttestation(given);
    for (const other of others) await attestations.saveAttestation(anAttestation(ADA, other));

    const { digest, scope } = anAttestation(ADA).statement;
    const found = await attestations.listAttestations({ digest, scope, since: '2026-03-01T09:50:00.000Z' });

    expect(found.map(({ id }) => id)).toEqual([first?.statement.id, second?.statement.id]);
  });

  it('allows one use of each', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const [one, two] = [anAttestation(ADA), anAttestation(ADA)];
    for (const given of [one, two]) await store.attestations.saveAttestation(given);
    const [first, second] = [one.statement.id, two.statement.id];

    expect(await use(database.location, [first, first], 'draft-1')).toBe(true);
    expect(await use(database.location, [first], 'draft-1')).toBe(false);
    expect(await use(database.location, [first, second], 'draft-2')).toBe(false);
    expect(await use(database.location, [second], 'draft-2')).toBe(true);
    expect(await use(database.location, [], 'draft-3')).toBe(true);

    const { digest, scope } = one.statement;
    const found = await store.attestations.listAttestations({ digest, scope, since: '' });
    expect(new Map(found.map(({ id, usedBy, usedAt }) => [id, [usedBy, usedAt]]))).toEqual(
      new Map([
        [first, ['draft-1', TIME]],
        [second, ['draft-2', TIME]],
      ]),
    );
  });

  it('refuses unknown and expired ones', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const given = anAttestation(ADA);
    await store.attestations.saveAttestation(given);

    expect(await use(database.location, ['nobody-has-given-this-one'], 'draft-1')).toBe(false);
    expect(await use(database.location, [given.statement.id], 'draft-1', '2026-03-01T10:15:00.000Z')).toBe(false);
    expect(await use(database.location, [given.statement.id], 'draft-1', '2026-03-01T10:14:59.999Z')).toBe(true);
  });

  it('is used by one draft, even if many processes compete for it', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const given = [anAttestation(ADA), anAttestation(ADA)];
    for (const one of given) await store.attestations.saveAttestation(one);
    const ids = given.map(({ statement }) => statement.id);

    const races = Array.from({ length: 8 }, (_, index) =>
      use(database.location, index % 2 === 0 ? ids : [...ids].reverse(), `draft-${index}`),
    );

    expect((await Promise.all(races)).filter(Boolean)).toEqual([true]);
  });
});
