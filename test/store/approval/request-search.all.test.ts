import { expect, it } from 'vitest';
import { fillInbox } from '../../../bench/fill-inbox.ts';
import { describeOnEachDatabase, describeOnSqlite } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

const PAYLOAD = {
  recipients: Array.from({ length: 25 }, (_, index) => ({ address: `Person${index + 1}@Example.org` })),
  nested: [[{ names: ['ÖZGÜR', 'Жуков', 'ΚΩΣΤΑΣ'], cents: 987_654.5 }]],
  text: 'Say "20% off" in C:\\new_folder, it\'s\nfine\0',
  password: 'hunter two',
};
const FOUND = [
  'person20@example.ORG',
  'özgür',
  'жУКОВ',
  'ΚΩΣ',
  '987654.5',
  '"20% off"',
  '%',
  'c:\\new_f',
  "it's",
  '\0',
];
const MISSED = ['recipients', 'deadline', 'sha256', '":"', '{', 'person%org', 'person_0', 's\\nfine', '\\"', 'hunter'];

describeOnEachDatabase('searching open requests', (fresh) => {
  it('finds argument values as typed, but no syntax, field names or credentials', async () => {
    const store = await (await fresh()).open();
    await store.migrate();
    await openOn(store);
    const { requestId } = await openOn(store, { action: { kind: 'letter', target: {}, payload: PAYLOAD } });

    for (const search of [...FOUND, ...MISSED]) {
      const ids = (await store.requests.listInbox({ search, limit: 10 })).map((row) => row.requestId);
      expect({ search, ids }).toEqual({ search, ids: FOUND.includes(search) ? [requestId] : [] });
    }
  });
});

describeOnSqlite('searching a long inbox', (fresh) => {
  it('pages through matches that follow many other requests', async () => {
    const store = await (await fresh()).open();
    await store.migrate();
    await fillInbox(store, 205);
    const late = { priority: 'P3', action: { kind: 'letter', target: {}, payload: { text: 'New deadline' } } } as const;
    const ids = [(await openOn(store, late)).requestId, (await openOn(store, late)).requestId];

    const first = await store.requests.listInbox({ search: 'deadline', limit: 1 });
    const rest = await store.requests.listInbox({ search: 'deadline', limit: 5, after: first[0] });

    expect([...first, ...rest].map(({ requestId }) => requestId).sort()).toEqual(ids.sort());
  });
});
