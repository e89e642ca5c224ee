import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { newId } from '../../../src/lib/new-id.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { openOn, RequestOnStore } from '../../support/requests.ts';

const approve = (by: string): object => ({ by, verdict: 'approve' });

/** Returns the request as a worker with other approval rules handles it. */
function restartWith(rules: object, before: RequestOnStore): RequestOnStore {
  const approvalRules = MinimumApprovalRules.parse(rules);
  const request = new RequestOnStore(before.store, { approvalRules }, before.workflowId);
  request.held = before.held;
  return request;
}

describeOnSqlite('an open request under tightened approval rules', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    store = await openFresh(fresh);
  });
  afterEach(() => void vi.useRealTimers());

  it.each([{ approvers: [{ id: 'fay' }] }, { quorum: 2 }, { maxSeconds: 60 }])(
    'is cancelled with the cause instead of being approved: %j',
    async (note) => {
      const request = restartWith({ note }, await openOn(store));

      expect(await request.decide(approve('ana'))).toMatchObject({ outcome: 'AlreadyDecided', status: 'cancelled' });
      expect((await request.item()).withdrawal).toContain('approvals.rules.note');
    },
  );

  it('is cancelled if an earlier version opened it', async () => {
    const before = await openOn(store);
    await store.requests.updateRequest({ id: before.requestId, call: 'old', nowMs: Date.now() }, (current) => {
      const { approvalRulesDigest: _digest, ...question } = current!.state.question!;
      return { state: { ...current!.state, question }, changes: createEmptyChanges(), createCallerAnswer: () => null };
    });
    await before.judge();

    const { next } = await restartWith({ note: { quorum: 2 } }, before).judge();
    expect(next).toMatchObject({ do: 'end', result: { status: 'cancelled' } });
  });

  it('ends its dispatched action, which would fail its final check', async () => {
    const draftId = newId();
    const before = new RequestOnStore(store, {}, `action/${draftId}`);
    const approval = { approvers: [{ id: 'ana' }, { id: 'fay' }] };
    await before.open(aDispatch('https://team.example/in', { draftId, approval }), 'action');

    const { next } = await restartWith({ webhook: { approvers: [{ id: 'fay' }] } }, before).judge();
    expect(next).toMatchObject({ result: { status: 'cancelled', errorCause: { code: 'approval_rules_changed' } } });
  });

  it('is not approved by a deadline that passed during the restart', async () => {
    const request = restartWith({ note: {} }, await openOn(store, { onTimeout: 'approve' }));
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 2 * 3_600_000 });

    expect((await request.judge()).next).toMatchObject({ result: { status: 'expired', default: 'reject' } });
  });

  it('is still rejected by a rejection that comes first', async () => {
    const request = restartWith({ note: { quorum: 2 } }, await openOn(store));

    expect(await request.decide({ by: 'ana', verdict: 'reject', reason: 'no' })).toMatchObject({ status: 'rejected' });
  });

  it('stays open without an action if its remaining approvers meet the rules', async () => {
    const request = restartWith({ note: { approvers: [{ id: 'ben' }] } }, await openOn(store));

    expect(await request.decide(approve('ana'))).toMatchObject({ outcome: 'NotAnApprover', status: 'pending' });
    expect(await request.decide(approve('ben'))).toMatchObject({ status: 'approved' });
  });
});
