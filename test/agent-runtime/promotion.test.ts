import { expect, it } from 'vitest';
import { ensureAgentRecord } from '../../src/agent-runtime/agent-record.ts';
import { createPromotionAction, type Promotion } from '../../src/contract/agent/trust.ts';
import { anAgentInput } from '../support/agent-record.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { openOn } from '../support/requests.ts';

const PROMOTION: Promotion = { agent: 'worker-1', tier: 'T3', reason: 'it knows its way' };

describeOnEachDatabase('a promotion', (fresh) => {
  it("is an approval with the agent's history, in which the agent cannot vote", async () => {
    const store = await openFresh(fresh);
    await ensureAgentRecord('agent/run-1/work', anAgentInput(), store);
    await store.agents.update('agent/run-1/work', (changing) => changing.applyViolation('FORBIDDEN_ACTION', 'no', {}));
    const until = new Date(Date.now() + 3_600_000).toISOString();
    const request = await openOn(store, {
      action: createPromotionAction({ ...PROMOTION, until }),
      approvers: [{ id: 'ana' }, { id: 'worker-1' }],
      context: { record: 'spotless' },
    });
    const { context, title, barred } = await request.item();
    const itself = await request.decide({ by: 'worker-1', verdict: 'approve' });
    const before = await store.trust.get('worker-1');
    await request.decide({ by: 'ana', verdict: 'approve' });

    expect(title).toBe(`Give agent worker-1 the tier T3, until ${until}`);
    expect(context).toEqual({
      has: 'T1',
      record: { runs: 1, revoked: 0, effects: {}, violations: { FORBIDDEN_ACTION: 1 } },
    });
    expect(barred).toEqual(['worker-1']);
    expect(itself.outcome).not.toBe('accepted');
    expect(before.tier).toBe('T1');
    expect(await store.trust.get('worker-1')).toMatchObject({ tier: 'T3', promotion: { until, by: ['ana'] } });
    expect(await request.types()).toContain('agent.promoted');
  });

  it('is refused for a revoked agent, and has no effect if people reject it', async () => {
    const store = await openFresh(fresh);
    const request = await openOn(store, { action: createPromotionAction(PROMOTION) });
    await request.decide({ by: 'ana', verdict: 'reject', reason: 'too early' });
    const order = {
      order: 'revoke',
      orderId: '1',
      reason: 'enough',
      by: 'olga',
      time: new Date().toISOString(),
    } as const;
    await store.trust.setRevoked({ agent: 'worker-1', ...order });

    expect((await store.trust.get('worker-1')).tier).toBe('T1');
    await expect(openOn(store, { action: createPromotionAction(PROMOTION) })).rejects.toThrow(/Reinstate it first/);
  });
});
