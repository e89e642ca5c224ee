import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { UNSTARTED } from '../../../src/policy/call/unstarted.ts';
import { REMOVED } from '../../../src/policy/retention.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import type { Database } from '../../../src/store/database/database.ts';
import { openDatabase, type Store, type StoreLocation } from '../../../src/store/open.ts';
import { holdOpenWork } from '../../../src/store/operations/hold-open-work.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSqlite, openFresh, type Fresh } from '../../support/databases.ts';
import { pruneContent } from '../../support/erasure.ts';
import { openOn, RequestOnStore } from '../../support/requests.ts';
import { until } from '../../support/until.ts';
import { forgeRequest, type Forged } from './tamper.ts';

const FORMATS = readdirSync(new URL('../../store/database', import.meta.url)).flatMap(
  (name) => /^format-(.+)\.db\.gz$/.exec(name)?.[1] ?? [],
);

const WEBHOOK = {
  draftId: randomUUID(),
  action: { kind: 'webhook', target: { url: 'https://example.com/hook' }, payload: { body: 'hello' } },
  agent: 'packer',
  run: 'order',
  requester: 'gus',
};

async function openDirectly(location: StoreLocation): Promise<Database> {
  const database = await openDatabase(location);
  onTestFinished(() => database.close());
  return database;
}

async function openRecorded(fresh: Fresh, format: number | string) {
  const database = await fresh({ isEmpty: true });
  const { file } = database.location as { file: string };
  await writeFile(
    file,
    gunzipSync(readFileSync(new URL(`../../store/database/format-${format}.db.gz`, import.meta.url))),
  );
  const store = await database.open();
  await store.migrate();
  const forge = async (change: (state: Forged) => unknown): Promise<void> => {
    const [latest] = await store.requestTable.list({ result: 'done', limit: 1 });
    await forgeRequest(await openDirectly({ file }), latest!.row.requestId, change);
  };
  return { store, file, forge };
}

async function eraseEverything({ pruning }: Store): Promise<void> {
  const period = { from: '', before: '9999' };
  const options = { isDryRun: false, nowMs: Date.now() };
  await pruning.pruneEntries(period, options);
  await pruning.pruneRequests(period, options);
  await pruning.pruneRuns(period, options);
}

describeOnSqlite('the data of a released format', (fresh) => {
  it("keeps the top-level meaning of 0.5.0's edit of fields.stage", async () => {
    const { store } = await openRecorded(fresh, '7-dotted-edit');

    const [request] = await store.requestTable.list({ limit: 1 });

    expect(request?.row.decisions[0]?.edits).toEqual([{ field: 'fields.stage', after: 'won' }]);
    expect(await auditDatabase(store)).toMatchObject({ ok: true, signatures: { valid: 1 } });
  });

  it.each(FORMATS)('verifies in format %s, before and after its erasure', async (format) => {
    const { store } = await openRecorded(fresh, format);

    const before = await auditDatabase(store);
    await eraseEverything(store);
    const after = await auditDatabase(store);

    expect(before).toMatchObject({ ok: true, erased: 0, report: { erasedRows: 0, differences: [] } });
    expect(before.report?.rows).toBeGreaterThan(0);
    expect(after).toMatchObject({ ok: true, report: { rows: before.report?.rows, differences: [] } });
    // The recording of format 4 only has open requests, and the others here only have open runs.
    expect(after.report?.erasedRows === 0).toBe(['4', '10-replan', '11-runs', '12-job'].includes(format));
  });

  it('has valid signatures in format 2, one of them for an edit', async () => {
    const { store } = await openRecorded(fresh, 2);

    expect((await auditDatabase(store)).signatures).toEqual({ valid: 2, unsigned: 0, unchecked: {} });
  });

  it('verifies a take-back whose whole reason 0.3.0 has erased', async () => {
    const { store, file } = await openRecorded(fresh, 5);
    const [takeBack] = await store.ledger.listEntries({ type: 'approval.taken_back' });
    await eraseEverything(store);

    await forgeRequest(await openDirectly({ file }), takeBack!.body['requestId'] as string, ({ question }) => {
      question.approval.accepted.at(-1)!.decision.reason = REMOVED;
      question.approval.rejections[0]!.reason = REMOVED;
      // The migration finds no take-back in such a row.
      Object.assign(question.approval, { takenBackBy: null });
    });

    const { ok, report } = await auditDatabase(store);
    expect(ok).toBe(true);
    expect(report?.unchecked).toContainEqual(expect.objectContaining({ column: 'answer', reason: 'erased' }));
  });

  it.each([
    ['mark', ({ question }: Forged) => Object.assign(question.approval, { takenBackBy: null })],
    ['author', ({ question }: Forged) => (question.approval.takenBackBy = 'eve')],
    ['reason', ({ question }: Forged) => (question.approval.accepted.at(-1)!.decision.reason = 'too expensive')],
  ])('shows a changed %s of a migrated take-back', async (_name, change) => {
    const { store, file } = await openRecorded(fresh, 6);
    const [takeBack] = await store.ledger.listEntries({ type: 'approval.taken_back' });

    await forgeRequest(await openDirectly({ file }), takeBack!.body['requestId'] as string, change);

    const { report } = await auditDatabase(store);
    expect(report?.differences).toContainEqual(
      expect.objectContaining({ column: expect.stringMatching(/^decisions/) }),
    );
  });

  it.each([1, 6])('shows another requester in format %d', async (format) => {
    const { store, forge } = await openRecorded(fresh, format);

    await forge((state) => ((state.question?.approval.terms ?? state.draft.request).requester = 'eve'));

    expect((await auditDatabase(store)).report?.differences).toMatchObject([{ column: 'requester', report: 'eve' }]);
  });

  it.each([
    [
      'an hour',
      3_600_000,
      { ok: true, report: { unchecked: [{ column: 'time', reason: 'earlier_version', rows: 1 }] } },
    ],
    ['a quarter', 90 * 86_400_000, { ok: false, report: { differences: [{ column: 'time' }] } }],
  ])('has no exact times, which shows if a row moves by %s', async (_name, ms, expected) => {
    const { store, forge } = await openRecorded(fresh, 1);

    await forge(({ question }) => (question.approval.endedAtMs -= ms));

    expect(await auditDatabase(store)).toMatchObject(expected);
  });
});

describeOnSqlite('unusual text', (fresh) => {
  it.each([
    ['an ordinary reason', 'too expensive'],
    ['a reason that ends in a credential', 'it leaks Cookie: sid=1'],
    ['a reason in the shape of an ID', ['sk', 'invoice-2020-00012345'].join('-')],
    ['a reason in the words of a take-back', 'the approval was taken back'],
    ['half a surrogate pair', 'no \ud83d'],
  ])('raises no alarm in a repeated rejection with %s', async (_name, reason) => {
    const store = await openFresh(fresh);
    await (await openOn(store, { run: 'order' })).decide({ by: 'ana', reason }, 'reject');
    await openOn(store, { run: 'order' });

    const before = await auditDatabase(store);
    await eraseEverything(store);

    expect(before).toMatchObject({ ok: true, report: { rows: 2 } });
    expect((await auditDatabase(store)).report?.differences).toEqual([]);
  });

  it('raises no alarm if a restore adds its warning to a title with a credential', async () => {
    const database = await fresh();
    const store = await database.open();
    const request = new RequestOnStore(store, {}, `action/${WEBHOOK.draftId}`);
    await request.open(
      { ...WEBHOOK, title: 'Set password=abc12345', approval: { approvers: [{ id: 'ana' }] } },
      'action',
    );
    const direct = await openDirectly(database.location);

    await holdOpenWork(direct, '2020-01-01T00:00:00.000Z', 'olga');

    expect(await auditDatabase(store)).toMatchObject({
      ok: true,
      report: { unchecked: [{ column: 'title', reason: 'restored' }] },
    });
  });

  it('offers no excuse for an approval that is invented for a refused action', async () => {
    const database = await fresh();
    const store = await database.open();
    const approved = await openOn(store);
    await approved.decide('ana', 'approve');
    const { question } = (await store.requests.get(approved.requestId))!.state;
    const action = { ...WEBHOOK.action, kind: 'unknown_kind' };
    await new RequestOnStore(store, {}, `action/${WEBHOOK.draftId}`).open(
      { ...WEBHOOK, action, approval: 'none' },
      'action',
    );
    const direct = await openDirectly(database.location);

    await forgeRequest(direct, WEBHOOK.draftId, (state) => Object.assign(state, { question }));

    expect((await auditDatabase(store)).report?.differences).toContainEqual(
      expect.objectContaining({ column: 'answer' }),
    );
  });
});

it("isn't misled by an agent that reports the error of a tool that never started", async () => {
  const world = await CallWorld.start({ rules: 'allow: [{ tool: pay }]', roles: [] });
  onTestFinished(() => world.stop());
  const attempt = randomUUID();
  const { id = '' } = await world.call({ session: 'chat', tool: 'pay', input: {}, attempt });

  await world.report(id, { outcome: 'failed', error: UNSTARTED, attempt });

  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true, report: { allowedRows: 1, unchecked: [] } });
});

it('verifies a call with credentials in its arguments, its edit and its reason, until and after its erasure', async () => {
  const rules = `version: 2
approvers: [ana]
ask:
  - tool: pay
    editable: [cents, password]
    show:
      Amount: { money: input.cents, currency: EUR, cents: true }`;
  const world = await CallWorld.start({ rules });
  onTestFinished(() => world.stop());
  const key = ['ghp', 'a1b2c3d4e5f6a7b8c9d0'].join('_');
  const call = { session: 'chat', tool: 'pay', input: { cents: 900, password: 1234, note: `use ${key}`, [key]: true } };
  const { id = '' } = await world.call({ ...call, attempt: undefined });
  await until('the request', async () => (await world.mandate.store.requests.get(id))?.state.question);
  const edits = { cents: 90, password: 5678 };
  await castVote(world.client, id, { by: 'ana', verdict: 'approve', reason: `checked with ${key}`, edits });
  const attempt = randomUUID();
  await world.call({ ...call, attempt });
  await world.report(id, { outcome: 'happened', attempt });

  const before = await world.mandate.verifyLedger();
  await pruneContent(world.mandate);
  const after = await world.mandate.verifyLedger();

  expect(before).toMatchObject({ ok: true, report: { rows: 1, unchecked: [] } });
  expect(after).toMatchObject({ ok: true, report: { rows: 1, erasedRows: 1, unchecked: [] } });
  expect(after.erased).toBeGreaterThan(0);
});
