import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, expect, it } from 'vitest';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import type { Store } from '../../../src/store/open.ts';
import type { InboxQuery } from '../../../src/contract/read-activities.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

describeOnEachDatabase('the inbox', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    store = await openFresh(fresh);
  });

  const open = async (overrides: Partial<ApprovalRequestInput> = {}): Promise<string> =>
    (await openOn(store, overrides)).requestId;
  const listed = async (query: Partial<InboxQuery> = {}): Promise<string[]> =>
    (await store.requests.listInbox({ limit: 100, ...query })).map(({ requestId }) => requestId);

  it('puts the most urgent first, page by page', async () => {
    const late = await open({ priority: 'P2', timeoutSeconds: 600 });
    const soon = await open({ priority: 'P1', timeoutSeconds: 600 });
    const first = await open({ priority: 'P0', timeoutSeconds: 6_000 });
    const later = await open({ priority: 'P1', timeoutSeconds: 6_000 });

    const page = await store.requests.listInbox({ limit: 2 });

    expect(page.map(({ requestId }) => requestId)).toEqual([first, soon]);
    expect(await listed({ after: page[1] })).toEqual([later, late]);
  });

  it('has for a person what this person is asked, may decide and has not decided', async () => {
    const theirs = await openOn(store, { rule: { quorum: 2 } });
    const own = await open({ requester: 'ana' });
    const allowed = await open({ requester: 'ana', rule: { requesterMayDecide: true } });
    const acting = await open({ actingAgent: 'ana' });
    const cased = await open({ approvers: [{ id: 'Ana' }] });
    await theirs.decide('ben', 'approve');

    expect(new Set(await listed({ who: 'ana' }))).toEqual(new Set([theirs.requestId, allowed]));
    expect(new Set(await listed({ who: 'ben' }))).toEqual(new Set([own, allowed, acting]));
    expect(await listed({ who: 'Ana' })).toEqual([cased]);
    expect(await listed({ who: 'mallory' })).toEqual([]);

    await theirs.decide('ana', 'approve');
    expect(await listed({ who: 'ana' })).toEqual([allowed]);
    expect(await listed()).not.toContain(theirs.requestId);
  });

  it.each(["O'Brien", 'back\\slash', "') OR ('1' = '1", '% _ * ?', 'Zoë 利用者 🙂', '*', 'group/legal'])(
    'finds the requests that wait for a person named %s, and no others',
    async (name) => {
      const theirs = await open({ approvers: [{ id: name }] });
      const others = await open({ approvers: [{ id: 'ana', groups: ['legal'] }] });

      expect(await listed({ who: name })).toEqual([theirs]);
      expect(await listed({ group: 'legal' })).toEqual([others]);
    },
  );

  it('finds requests by group, overdue status, priority and run', async () => {
    const run = `a "quoted" run's \\ №7`;
    const grouped = await open({ run, approvers: [{ id: 'ana', groups: ['legal', 'owners'] }], priority: 'P0' });
    const overdue = await openOn(store, { run, timeoutSeconds: 1, onTimeout: 'suspend', priority: 'P3' });
    const plain = await open();
    await sleep(1_000);
    await overdue.judge();

    expect(await listed({ run })).toEqual([grouped, overdue.requestId]);
    expect(await listed({ who: 'ana', group: 'legal' })).toEqual([grouped]);
    expect(await listed({ priority: 'P1' })).toEqual([plain]);
    expect(await listed({ overdue: true })).toEqual([overdue.requestId]);
    expect(await listed({ who: 'ana', run, overdue: true, priority: 'P3' })).toEqual([overdue.requestId]);
    expect(await listed({ run: 'another' })).toEqual([]);
  });
});
