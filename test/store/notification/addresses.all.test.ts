import { beforeEach, expect, it } from 'vitest';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

const CHANGER = { by: 'gus', time: '2026-01-01T00:00:00.000Z' };

describeOnEachDatabase('linked addresses', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    store = await openFresh(fresh);
    await store.principals.add({ id: 'ana', kind: 'person', groups: [], email: null }, CHANGER);
    await store.principals.add({ id: 'bot', kind: 'agent', groups: [], email: null }, CHANGER);
  });
  const phone = { channel: 'ntfy', person: 'ana', address: 'https://ntfy.example/topic', mayDecideIrreversible: false };

  it('replaces an earlier address of the same person', async () => {
    expect(await store.addresses.setForActivePerson(phone, CHANGER)).toBe('linked');
    expect(await store.addresses.setForActivePerson({ ...phone, mayDecideIrreversible: true }, CHANGER)).toBe('linked');

    expect(await store.addresses.listForActivePeople('ntfy')).toEqual([{ ...phone, mayDecideIrreversible: true }]);
    expect(await store.addresses.getActive('slack', 'ana')).toBeUndefined();
  });

  it('records links in the ledger without the address, which is a secret', async () => {
    await store.addresses.setForActivePerson(phone, CHANGER);
    await store.addresses.unlinkAddress('ntfy', 'ana', CHANGER);

    const bodies = (await store.ledger.listEntries({ run: 'principals' })).map(({ body }) => body);
    expect(bodies.slice(2)).toMatchObject([
      { principal: 'ana', change: 'linked', channel: 'ntfy', mayDecideIrreversible: false, by: 'gus' },
      { principal: 'ana', change: 'unlinked', channel: 'ntfy', by: 'gus' },
    ]);
    expect(JSON.stringify(bodies)).not.toContain('topic');
  });

  it('links people only, and forgets the address of a deactivated person', async () => {
    expect(await store.addresses.setForActivePerson({ ...phone, person: 'bot' }, CHANGER)).toBe('unknown_person');
    expect(await store.addresses.setForActivePerson({ ...phone, person: 'eve' }, CHANGER)).toBe('unknown_person');
    await store.addresses.setForActivePerson(phone, CHANGER);
    await store.principals.update('ana', { active: false }, CHANGER);

    expect(await store.addresses.getActive('ntfy', 'ana')).toBeUndefined();
    expect(await store.addresses.unlinkAddress('ntfy', 'eve', CHANGER)).toBe(false);
  });

  it('creates one secret for parallel calls', async () => {
    const [first, second] = await Promise.all([
      store.addresses.ensureSigningSecret(),
      store.addresses.ensureSigningSecret(),
    ]);

    expect(Buffer.from(first, 'base64')).toHaveLength(32);
    expect(second).toBe(first);
  });
});
