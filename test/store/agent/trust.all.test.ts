import { expect, it } from 'vitest';
import { createEmptyChanges, type RequestChanges } from '../../../src/policy/approval/request-state.ts';
import type { AuthenticatedAgentOrder } from '../../../src/store/agent/trust.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

const WHO = { run: 'run-1', agent: 'packer' };

const anOrder = (
  order: AuthenticatedAgentOrder['order'],
  orderId: string,
  reason = 'it went astray',
): AuthenticatedAgentOrder => ({
  agent: 'packer',
  order,
  orderId,
  reason,
  by: 'olga',
  time: `2026-01-31T12:00:0${orderId}.000Z`,
});

describeOnEachDatabase('the tier of an agent', (fresh) => {
  it('is lost by a revocation, in every run, until an operator reinstates the agent', async () => {
    const { trust, claims, ledger } = await openFresh(fresh);
    const answers = [
      await trust.setRevoked(anOrder('reinstate', '1')),
      await trust.setRevoked(anOrder('revoke', '2')),
      await trust.setRevoked(anOrder('revoke', '3', 'me too')),
    ];
    const revoked = await trust.get('packer');
    const stop = await claims.findStopOfEffects(WHO);
    await trust.setRevoked(anOrder('reinstate', '4'));

    expect(answers).toEqual([false, true, false]);
    expect(revoked.revocation).toEqual({ by: 'olga', reason: 'it went astray', since: '2026-01-31T12:00:02.000Z' });
    expect(stop).toEqual({ kind: 'revoked' });
    expect(await claims.findStopOfEffects(WHO)).toBeUndefined();
    expect(await trust.get('packer')).toEqual({ agent: 'packer', tier: 'T1' });
    expect((await ledger.listEntries({ run: 'trust/packer' })).map(({ type }) => type)).toEqual([
      'agent.revoked',
      'agent.revoked',
      'agent.reinstated',
    ]);
  });

  it('stays lost if the agent was revoked again after the order to reinstate it', async () => {
    const { trust } = await openFresh(fresh);
    await trust.setRevoked(anOrder('revoke', '1'));
    await trust.setRevoked(anOrder('revoke', '3'));

    expect(await trust.setRevoked(anOrder('reinstate', '2'))).toBe(false);
    expect((await trust.get('packer')).revocation).toBeDefined();
  });

  it('is that of new agents after a reinstatement, even if people approved a promotion in between', async () => {
    const { trust, requests } = await openFresh(fresh);
    await trust.setRevoked(anOrder('revoke', '1'));
    const promotion = { agent: 'packer', tier: 'T4', since: '2026-01-31T12:00:02.000Z', by: ['ana'], reason: 'good' };
    const changes = { ...createEmptyChanges(), promotions: [promotion] } as RequestChanges;
    const state = { requestId: 'late', workflowId: 'approval/late', createdAtMs: 0 };
    await requests.upsertRequest({ id: 'late', call: '1', execution: '1', given: '', nowMs: 0 }, () => ({
      state,
      changes,
      createCallerAnswer: () => null,
    }));

    await trust.setRevoked(anOrder('reinstate', '3'));

    expect(await trust.get('packer')).toEqual({ agent: 'packer', tier: 'T1' });
  });

  it('is not changed by a repeated old order', async () => {
    const { trust } = await openFresh(fresh);
    const old = anOrder('revoke', '1');
    await trust.setRevoked(old);
    await trust.setRevoked(anOrder('reinstate', '2'));
    const again = await trust.setRevoked({ ...old, time: '2026-01-31T12:00:09.000Z' });

    expect(again).toBe(false);
    expect((await trust.get('packer')).revocation).toBeUndefined();
  });
});
