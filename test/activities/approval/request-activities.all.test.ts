import { randomUUID } from 'node:crypto';
import { beforeEach, expect, it } from 'vitest';
import type { RequestMessage } from '../../../src/contract/approval/request-progress.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import type { Store } from '../../../src/store/open.ts';
import { aRequest } from '../../support/ask.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { openOn, RequestOnStore } from '../../support/requests.ts';

const said = (payload: unknown, kind: RequestMessage['kind'] = 'approve'): RequestMessage => ({
  kind,
  payload,
  atMs: Date.now(),
});

describeOnEachDatabase('the row of a request', (fresh) => {
  let store: Store;
  let query: (statement: string) => Promise<unknown[]>;
  beforeEach(async () => {
    const database = await fresh();
    query = (statement) => database.query(statement);
    store = await openFresh(() => Promise.resolve(database));
  });

  const alerts = (): Promise<unknown[]> =>
    query(`select subject from notices where notification like '%"effect_refused"%'`);

  it('is created once, and the same request again returns the recorded end', async () => {
    const first = await openOn(store);
    const once = await first.types();
    // The first task again, as after a reset.
    const again = await first.call('open', { kind: 'approval', given: aRequest(), execution: first.runId });
    await first.decide({ by: 'ana', verdict: 'approve' });
    const later = new RequestOnStore(store, {}, first.workflowId);

    const standing = await later.open(aRequest());

    expect(once).toEqual(['approval.requested']);
    expect(again).toMatchObject({ version: 1, next: { do: 'wait' } });
    expect(standing).toEqual({ version: 2, next: first.held.next });
    await expect(later.open(aRequest({ title: 'Another' }))).rejects.toMatchObject({
      type: 'InvalidInput',
      message: expect.stringMatching(/was used by another request/),
    });
    expect(await first.types()).toEqual(['approval.requested', 'approval.decision', 'approval.ended']);
  });

  it('is loaded by its continued workflow, even if it could no longer be created', async () => {
    const action = { kind: 'webhook', target: { url: 'https://team.example/in' }, payload: { body: {} } };
    const first = await openOn(store, { action });
    const approvalRules = MinimumApprovalRules.parse({ webhook: { quorum: 2 } });
    const now = new RequestOnStore(store, { approvalRules }, first.workflowId);

    expect(await now.open(aRequest({ action }), 'approval', first.runId)).toEqual(first.held);
    await expect(openOn(store, { action }, { approvalRules })).rejects.toMatchObject({ type: 'InvalidRequest' });
  });

  it('is ended by a new workflow with its id after the earlier one was closed from outside', async () => {
    const closed = await openOn(store);

    const { next } = await new RequestOnStore(store, {}, closed.workflowId).open(aRequest());

    expect(next).toMatchObject({ do: 'end', result: { status: 'cancelled' } });
  });

  it('has the answer of the call that changed it last: made again after its worker died, it changes nothing', async () => {
    const request = await openOn(store, { rule: { quorum: 2 } });
    const input = { seen: 1, messages: [said('ana'), said('mallory')] };

    const lost = await request.call('judge', input, 99);
    const again = await request.call('judge', input, 99);

    expect(again).toEqual(lost);
    expect(again).toMatchObject({ version: 2, answers: [{ outcome: 'accepted' }, { outcome: 'NotAnApprover' }] });
    expect(await request.types()).toEqual(['approval.requested', 'approval.decision', 'approval.refused']);
  });

  it('is not judged if it is newer than its workflow knows, so that no vote counts twice', async () => {
    const request = await openOn(store, { rule: { quorum: 2 } });
    await request.judge([said('ana')]);
    // A reset, or an answer that was lost before another change.
    const messages = [said('ana'), said('ben')];

    const unjudged = await request.call('judge', { seen: 1, messages });
    const judged = await request.call('judge', { seen: unjudged.version, messages });

    expect(unjudged).toMatchObject({ version: 2, next: { do: 'wait', untilMs: expect.any(Number) } });
    expect(judged).toMatchObject({
      answers: [{ duplicate: true }, { outcome: 'accepted' }],
      next: { result: { status: 'approved', decisions: [{ by: 'ana' }, { by: 'ben' }] } },
    });
    expect(await request.types()).toEqual([
      'approval.requested',
      'approval.decision',
      'approval.decision',
      'approval.ended',
    ]);
  });

  it('is changed by one of two calls at once; the other one asks again', async () => {
    const request = await openOn(store, { rule: { quorum: 2 } });

    const answers = await Promise.all(
      ['ana', 'ben'].map((by) => request.call('judge', { seen: 1, messages: [said(by)] })),
    );

    expect(answers.map(({ version }) => version)).toEqual([2, 2]);
    expect(answers.filter((each) => each.answers !== undefined)).toHaveLength(1);
    expect(await request.types()).toEqual(['approval.requested', 'approval.decision']);
  });

  it('that is older than the workflow knows was restored from a backup: it ends, and operators are told', async () => {
    const request = await openOn(store);

    const restored = await request.call('judge', { seen: 7, messages: [said('ana')] });

    expect(restored).toMatchObject({ version: 8, next: { do: 'end', result: { status: 'cancelled', decisions: [] } } });
    expect(restored.answers).toBeUndefined();
    expect(await alerts()).toEqual([{ subject: request.requestId }]);
    expect(await store.requests.listInbox({ limit: 10 })).toEqual([]);
  });

  it('that is missing fails its workflow, and operators are told, however often it is tried', async () => {
    const request = await openOn(store);
    await query('delete from requests returning id');

    const lost = (): Promise<unknown> => request.call('judge', { seen: 1, messages: [said('ana')] }, 5);

    await expect(lost()).rejects.toMatchObject({ type: 'RequestLost', nonRetryable: true });
    await expect(lost()).rejects.toMatchObject({ type: 'RequestLost' });
    expect(await alerts()).toEqual([{ subject: request.requestId }]);
  });

  it('belongs to the workflow whose id says so', async () => {
    const twin = new RequestOnStore(store, {}, randomUUID());

    await expect(twin.open(aRequest())).rejects.toMatchObject({
      type: 'InvalidInput',
      message: expect.stringContaining(`with this id: approval/${twin.workflowId}`),
    });
  });

  it('holds names in any script and of any length that a request may have', async () => {
    const id = `${'利用者'.repeat(60)}-1`;
    const request = await openOn(store, {
      approvers: [{ id }],
      actingAgent: 'x'.repeat(5_000),
      title: '本番'.repeat(90),
    });

    expect(await request.decide({ by: id, verdict: 'approve' })).toMatchObject({ status: 'approved' });
  });
});
