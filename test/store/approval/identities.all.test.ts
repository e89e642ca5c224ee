import { expect, it } from 'vitest';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

const TIME = '2026-03-01T09:00:00.000Z';
const BY = { by: 'root', time: TIME };
const ANA = { issuer: 'https://login.example', subject: '17', id: 'ana', email: 'ana@example.org', groups: ['ops'] };
const OPTIONS = { mayAdd: true, time: TIME };

describeOnEachDatabase('identities', (fresh) => {
  it('stay linked to one person when names and addresses change', async () => {
    const { identities, principals, ledger } = await openFresh(fresh);

    const first = await identities.upsertPerson(ANA, OPTIONS);
    const renamed = await identities.upsertPerson({ ...ANA, id: 'anna', email: null, groups: undefined }, OPTIONS);
    const another = await identities.upsertPerson({ ...ANA, subject: '18' }, OPTIONS);
    const elsewhere = await identities.upsertPerson({ ...ANA, issuer: 'https://other.example', email: null }, OPTIONS);

    const ana = {
      id: 'ana',
      kind: 'person',
      email: 'ana@example.org',
      groups: ['ops'],
      createdAt: TIME,
      disabledAt: null,
      signedUpWith: ANA.issuer,
    };
    expect(first).toEqual({ outcome: 'identified', principal: ana });
    expect(renamed).toEqual(first);
    expect(another.outcome).toBe('id_taken');
    expect(elsewhere.outcome).toBe('id_taken');
    expect(await principals.list()).toEqual([ana]);
    const entries = await ledger.listEntries({ run: 'principals' });
    expect(entries.map(({ body }) => body)).toMatchObject([{ change: 'added', by: ANA.issuer, subject: '17' }]);
  });

  it('are never those of an agent', async () => {
    const { identities, principals } = await openFresh(fresh);
    await principals.add({ id: 'bot', kind: 'agent', groups: [], email: ANA.email }, BY);

    expect(await identities.upsertPerson({ ...ANA, id: 'bot' }, OPTIONS)).toEqual({ outcome: 'id_taken' });
  });

  it('never give a disabled person a new identity', async () => {
    const { identities, principals } = await openFresh(fresh);
    await principals.add({ id: 'a.lovelace', kind: 'person', groups: [], email: 'Ana@example.org' }, BY);
    await principals.update('a.lovelace', { active: false }, BY);

    expect(await identities.upsertPerson(ANA, OPTIONS)).toEqual({ outcome: 'disabled' });
    expect(await principals.list()).toHaveLength(1);
  });

  it('are one when a person signs in twice at the same time', async () => {
    const { identities, principals } = await openFresh(fresh);

    const both = await Promise.all([identities.upsertPerson(ANA, OPTIONS), identities.upsertPerson(ANA, OPTIONS)]);

    expect(both).toMatchObject([{ outcome: 'identified' }, { outcome: 'identified' }]);
    expect(await principals.list()).toHaveLength(1);
  });

  it('are linked by an operator once, and to a person only', async () => {
    const { identities, principals } = await openFresh(fresh);
    for (const id of ['ana', 'ben']) await principals.add({ id, kind: 'person', groups: [], email: null }, BY);
    const link = (subject: string, person: string): Promise<string> =>
      identities.linkAccount({ issuer: ANA.issuer, subject }, person, BY);

    expect(await link('17', 'nobody')).toBe('unknown_person');
    expect(await link('17', 'ana')).toBe('linked');
    expect(await link('17', 'ana')).toBe('linked');
    expect(await link('17', 'ben')).toBe('subject_taken');
    expect(await link('18', 'ana')).toBe('person_taken');
  });
});
