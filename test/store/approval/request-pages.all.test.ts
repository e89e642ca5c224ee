import { beforeEach, expect, it } from 'vitest';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

describeOnEachDatabase('the inbox of a person', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    store = await openFresh(fresh);
  });

  it('counts the place of a request in the inbox of a person', async () => {
    const [second, first] = [await openOn(store, { priority: 'P1' }), await openOn(store, { priority: 'P0' })];
    const rows = await store.requests.listInbox({ who: 'ana', limit: 10 });

    const places = await Promise.all(rows.map((row) => store.requestPages.findInboxPosition('ana', row)));

    expect(rows.map(({ requestId }) => requestId)).toEqual([first.requestId, second.requestId]);
    expect(places).toEqual([{ position: 1 }, { position: 2, previous: first.requestId }]);
  });
});
