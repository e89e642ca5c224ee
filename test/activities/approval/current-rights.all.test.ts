import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { newId } from '../../../src/lib/new-id.ts';
import type { RequestDeps } from '../../../src/activities/approval/request-deps.ts';
import { standingApprovalAction } from '../../../src/contract/standing-approval.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import type { PrincipalChange } from '../../../src/store/approval/principals.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { aMandate } from '../../support/mandates.ts';
import { openOn, RequestOnStore } from '../../support/requests.ts';

const OWNERS = [{ group: 'owners' }];
const LEAVE = { leave: ['owners'] };
const approve = (by: string): object => ({ by, verdict: 'approve' });

describeOnSqlite('the rights of approvers', (fresh) => {
  let store: Store;
  const changer = (): { by: string; time: string } => ({ by: 'olga', time: new Date().toISOString() });
  const change = (id: string, to: PrincipalChange): Promise<unknown> => store.principals.update(id, to, changer());
  beforeEach(async () => {
    store = await openFresh(fresh);
    for (const id of ['ana', 'ben', 'cleo'])
      await store.principals.add({ id, kind: 'person', groups: ['owners'], email: null }, changer());
  });
  afterEach(() => void vi.useRealTimers());

  it.each(['approve', 'reject'])('end when a person leaves the group that was asked: %s', async (verdict) => {
    const request = await openOn(store, { approvers: OWNERS });
    await change('ben', LEAVE);

    const answer = await request.decide({ by: 'ben', verdict, reason: 'mine' });

    expect(answer).toMatchObject({ outcome: 'NotAnApprover', status: 'pending' });
    expect((await request.item()).approvers).toEqual(['ana', 'cleo']);
    expect(await store.requests.listInbox({ who: 'ben', limit: 10 })).toEqual([]);
    expect(await request.decide(approve('ana'))).toMatchObject({ status: 'approved' });
  });

  it('return when the person joins the group again', async () => {
    const request = await openOn(store, { approvers: OWNERS });
    await change('ben', LEAVE);
    await request.decide(approve('ben'));
    await change('ben', { join: ['owners'] });

    expect(await request.decide(approve('ben'))).toMatchObject({ outcome: 'accepted', status: 'approved' });
  });

  it('stay for a person who was also asked by name, but not for the group', async () => {
    const approvers = [...OWNERS, { id: 'ben' }];
    const [anybody, forGroup] = [
      await openOn(store, { approvers }),
      await openOn(store, { approvers, rule: { quorum: { owners: 1 } } }),
    ];
    await change('ben', LEAVE);

    expect(await anybody.decide(approve('ben'))).toMatchObject({ status: 'approved' });
    expect(await forGroup.decide(approve('ben'))).toMatchObject({ outcome: 'Invalid', status: 'pending' });
  });

  it('end for an escalation level, whose former member is not notified', async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    const escalation = [{ afterSeconds: 60, to: OWNERS }];
    const request = await openOn(store, { approvers: [{ id: 'dan' }], escalation, channels: ['log'] });
    await change('ben', LEAVE);
    vi.setSystemTime(Date.now() + 61_000);

    expect(await request.decide(approve('ben'))).toMatchObject({ outcome: 'NotAnApprover' });
    const notices = await store.notifications.listAbout(request.requestId);
    expect(notices.find((each) => each.class === 'approval_escalated')?.to).toEqual(['ana', 'cleo']);
  });

  it.each<[string, PrincipalChange]>([
    ['has left the group', LEAVE],
    ['was deactivated', { active: false }],
    ['has become an auditor', { join: ['audit'] }],
  ])('do not count the earlier approval of a person who %s', async (_what, to) => {
    const deps = { auditors: [{ group: 'audit' }] };
    const request = await openOn(store, { approvers: OWNERS, rule: { quorum: 2 } }, deps);
    await request.decide(approve('ben'));
    await change('ben', to);

    expect(await request.decide(approve('ana'))).toMatchObject({ outcome: 'accepted', status: 'pending' });
    expect(await request.facts()).toContainEqual(
      expect.objectContaining({ type: 'approval.vote_removed', body: { requestId: request.requestId, by: 'ben' } }),
    );
    await request.decide(approve('cleo'));
    expect(await request.item()).toMatchObject({ status: 'approved', votes: [{ by: 'ana' }, { by: 'cleo' }] });
  });

  it('end for a named person who leaves the group that the approval rules require', async () => {
    const request = await openOn(
      store,
      {},
      { approvalRules: MinimumApprovalRules.parse({ note: { approvers: OWNERS } }) },
    );
    await change('ben', LEAVE);

    expect(await request.decide(approve('ben'))).toMatchObject({ outcome: 'NotAnApprover' });
    expect(await request.decide(approve('ana'))).toMatchObject({ status: 'approved' });
  });

  it('withdraw a standing approval whose granter has left the group', async () => {
    const mandate = aMandate();
    const grant = await openOn(
      store,
      { approvers: OWNERS, action: standingApprovalAction(mandate) },
      {},
      `approval/${mandate.id}`,
    );
    await grant.decide(approve('ben'));
    const propose = async (): Promise<string | undefined> => {
      const dispatch = aDispatch('https://example.com/hooks/1');
      await new RequestOnStore(store, {}, `action/${dispatch.draftId}`).open(dispatch, 'action');
      return (await store.requests.get(dispatch.draftId))?.state.draft?.status;
    };
    expect(await propose()).toBe('approved');

    await change('ben', LEAVE);

    expect(await propose()).toBe('pending');
    expect(await store.standingApprovals.list({ liveAt: new Date().toISOString() })).toEqual([]);
  });

  describe('for a change of routes without a rule', () => {
    async function changeRoute(approval: unknown, deps: Partial<RequestDeps>): Promise<RequestOnStore> {
      const draftId = newId();
      const request = new RequestOnStore(store, deps, `action/${draftId}`);
      const action = {
        kind: 'notify_routing_update',
        target: { route: 'violation_detected' },
        payload: { channels: ['log'] },
      };
      await request.open({ draftId, action, agent: 'bot', run: 'run-1', requester: 'gus', approval }, 'action');
      return request;
    }

    it.each([
      ['asks no one', 'none', ['ana', 'ben', 'cleo']],
      [
        'asks its requester',
        { approvers: [{ id: 'gus' }], rule: { requesterMayDecide: true } },
        ['ana', 'ben', 'cleo'],
      ],
      ['asks an operator', { approvers: [{ id: 'ben' }], onTimeout: 'approve' }, ['ben']],
    ])('belong to operators if the stage %s', async (_what, approval, approvers) => {
      const request = await changeRoute(approval, { operators: OWNERS });

      expect(await request.item()).toMatchObject({ approvers, onTimeout: 'reject' });
      expect(await request.decide(approve('gus'))).toMatchObject({ outcome: 'NotAnApprover' });
    });

    it('keep the quorum that the stage states', async () => {
      const request = await changeRoute(
        { approvers: [{ id: 'ana' }, { id: 'gus' }, { id: 'ben' }], rule: { quorum: 2 } },
        { operators: OWNERS },
      );

      expect(await request.decide(approve('ana'))).toMatchObject({ outcome: 'accepted', status: 'pending' });
    });

    it('end with the role of an operator', async () => {
      const request = await changeRoute('none', { operators: OWNERS });
      await change('ben', LEAVE);

      expect(await request.decide(approve('ben'))).toMatchObject({ outcome: 'NotAnApprover' });
    });
  });
});
