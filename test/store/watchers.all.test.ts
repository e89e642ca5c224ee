import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import type { RunState } from '../../src/contract/run/run.ts';
import { openStore, type Store } from '../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { openOn } from '../support/requests.ts';
import { RunOnStore } from '../support/run-on-store.ts';

const BY = { by: 'root', time: '2020-01-01T00:00:00.000Z' };

const seenBy = (store: Store, person: string) => store.visibleTo({ person, owned: [] });

async function listRunIds(store: Store, person: string): Promise<string[]> {
  return (await seenBy(store, person).runs.listRuns({ limit: 100 })).map(({ runId }) => runId);
}

async function openRun(store: Store, run: string, nowMs?: number): Promise<void> {
  await new RunOnStore(store, run).open(aRunRequest([aGate()]), nowMs);
}

describeOnEachDatabase('the records that a person sees', (fresh) => {
  it('include an escalated request and its run only once it has reached them', async () => {
    const store = await openFresh(fresh);
    await openRun(store, 'first');
    const escalation = [{ afterSeconds: 60, to: [{ id: 'cleo' }] }];
    const request = await openOn(store, { run: 'first', escalation });
    expect(await listRunIds(store, 'cleo')).toEqual([]);
    expect(await seenBy(store, 'cleo').requests.get(request.requestId)).toBeUndefined();

    request.serverMs = Date.now() + 61_000;
    await request.judge([], { untilMs: request.serverMs });

    expect(await listRunIds(store, 'cleo')).toEqual(['first']);
    expect(await seenBy(store, 'cleo').requests.get(request.requestId)).toBeDefined();
  });

  it("don't follow them out of a group, or reach those who join it later", async () => {
    const store = await openFresh(fresh);
    const add = (id: string) => store.principals.add({ id, kind: 'person', groups: ['finance'], email: null }, BY);
    await add('fay');
    await add('fred');
    await openRun(store, 'first');
    await openOn(store, { run: 'first', approvers: [{ group: 'finance' }, { id: 'fred' }] });
    await add('flo');
    expect(await listRunIds(store, 'fay')).toEqual(['first']);

    for (const id of ['fay', 'fred']) await store.principals.update(id, { leave: ['finance'] }, BY);

    for (const id of ['fay', 'flo']) expect(await listRunIds(store, id)).toEqual([]);
    expect(await seenBy(store, 'fay').ledger.listEntries()).toEqual([]);
    expect(await listRunIds(store, 'fred')).toEqual(['first']);
  });

  it("don't include other requests that only have the same name as their run", async () => {
    const store = await openFresh(fresh);
    const own = await openOn(store, { run: 'billing', approvers: [{ id: 'fay' }] });
    await openOn(store, { run: 'billing', approvers: [{ id: 'hana' }] });
    const { requests, ledger } = seenBy(store, 'fay');

    expect(await requests.listInbox({ run: 'billing', limit: 10 })).toMatchObject([{ requestId: own.requestId }]);
    expect(await ledger.listEntries({ run: 'billing' })).toMatchObject([{ body: { requestId: own.requestId } }]);
  });

  it("include each other's open request if two of one run open at the same time, until it's decided", async () => {
    const store = await openFresh(fresh);
    await openRun(store, 'first');
    const people = ['fay', 'hana', 'ben', 'cleo'];
    const [own] = await Promise.all(people.map((id) => openOn(store, { run: 'first', approvers: [{ id }] })));
    for (const id of people) expect(await seenBy(store, id).requests.countLists(id)).toMatchObject({ mine: 1, all: 4 });

    await own?.decide({ by: 'fay', verdict: 'approve' });

    expect(await seenBy(store, 'fay').requests.countLists('fay')).toMatchObject({ mine: 0, all: 3 });
  });

  it('fill whole pages in order, without a run that they see in two ways coming twice', async () => {
    const store = await openFresh(fresh);
    await store.principals.add({ id: 'fay', kind: 'person', groups: ['finance', 'legal'], email: null }, BY);
    for (let index = 0; index < 12; index += 1) {
      await openRun(store, `run-${index}`, Date.now() - 60_000 + index * 1_000);
      const approvers = index % 2 === 0 ? [{ group: 'finance' }, { group: 'legal' }] : [{ id: 'hana' }];
      await openOn(store, { run: `run-${index}`, approvers });
    }
    const { runs } = seenBy(store, 'fay');
    const read = (after?: RunState) => runs.listRuns({ limit: 4, after });
    const first = await read();

    expect([first, await read(first.at(-1))].map((page) => page.map(({ runId }) => runId))).toEqual([
      ['run-10', 'run-8', 'run-6', 'run-4'],
      ['run-2', 'run-0'],
    ]);
    expect(await runs.countRunsByFilter({})).toMatchObject({ all: 6, waiting: 6 });
    expect(await runs.countRunsByFilter({ search: 'run-1' })).toMatchObject({ all: 1 });
  });

  it("are found in a long ledger from both ends, among other people's entries", async () => {
    const store = await openFresh(fresh);
    const first = await openOn(store, { approvers: [{ id: 'fay' }] });
    const other = { run: 'other', agent: null, type: 'agent.event', time: BY.time, body: {} } as const;
    await store.ledger.append(Array.from({ length: 10_050 }, (_, index) => ({ ...other, entryId: `other/${index}` })));
    const last = await openOn(store, { approvers: [{ id: 'fay' }] });
    const { ledger, searchLedger } = seenBy(store, 'fay');
    const [oldest, latest] = [first, last].map(({ requestId }) => ({ body: { requestId } }));

    expect(await ledger.listEntries({ limit: 5 })).toMatchObject([oldest, latest]);
    expect(await ledger.listEntries({ limit: 1, afterPosition: 1 })).toMatchObject([latest]);
    expect(await ledger.listEntries({ limit: 5, beforePosition: 20_000 })).toMatchObject([latest, oldest]);
    expect(await searchLedger({ limit: 5 })).toMatchObject([latest, oldest]);
  });

  it("take the person's ID as text", async () => {
    const store = await openFresh(fresh);
    await openOn(store);

    expect(await seenBy(store, "x' or '1'='1").requests.listInbox({ limit: 10 })).toEqual([]);
  });
});

it.each(['1', '3', '5', '9-plan', '11', '11-runs', '12-job'])(
  'lets the requesters and approvers in a database of format %s see their work, and nobody else',
  async (format) => {
    const folder = await mkdtemp(join(tmpdir(), 'mandate-watchers-'));
    const file = join(folder, 'mandate.db');
    await writeFile(file, gunzipSync(readFileSync(new URL(`database/format-${format}.db.gz`, import.meta.url))));
    const store = await openStore({ file });
    onTestFinished(() => store.close().then(() => rm(folder, { recursive: true })));
    await store.migrate();

    const asked = (await store.requests.listStates({ limit: 1_000 })).filter(({ question }) => question);
    expect(asked).not.toEqual([]);
    for (const { requestId, question } of asked) {
      const { approvers } = question!.approval;
      const run = await store.runs.get(question!.subject.run ?? '');
      for (const { id } of approvers) expect(await seenBy(store, id).requests.get(requestId)).toBeDefined();
      const open = await store.requests.listInbox({ ids: [requestId], limit: 1 });
      for (const { id } of approvers)
        expect(await seenBy(store, id).requests.listInbox({ ids: [requestId], limit: 1 })).toEqual(open);
      if (run === undefined) continue;
      for (const person of [run.request.requester, ...approvers.map(({ id }) => id)])
        expect(await listRunIds(store, person)).toContain(run.runId);
    }
    expect(await listRunIds(store, 'stranger')).toEqual([]);
    expect(await seenBy(store, 'stranger').ledger.listEntries()).toEqual([]);
  },
);
