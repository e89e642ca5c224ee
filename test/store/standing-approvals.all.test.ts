import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Store } from '../../src/store/open.ts';
import { claimDraft, openRequest } from '../support/claims.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { aMandate, granted, grantIn, withdraw } from '../support/mandates.ts';
import { aClaim, NO_TERMS } from './facts.ts';

const TIME = '2026-01-31T12:00:00.000Z';
const LATER = '2026-02-28T12:00:00.000Z';

function claim(store: Store, draftId: string, mandate: string, time = TIME): ReturnType<typeof claimDraft> {
  return claimDraft(store, aClaim({ draftId, time }), { ...NO_TERMS, mandate });
}

describeOnEachDatabase('mandates', (fresh) => {
  it('keeps one with the end of its request', async () => {
    const store = await openFresh(fresh);
    const mandate = await grantIn(store, aMandate({ expiresAt: LATER }, { maxAmounts: { '/amount': '250.00' } }));

    const record = { ...granted(mandate), uses: 0, withdrawnAt: null, withdrawnBy: null, withdrawnBecause: null };
    expect(await store.standingApprovals.get(mandate.id)).toEqual(record);
    expect(await store.standingApprovals.get('nobody-has-granted-this-one')).toBeUndefined();
  });

  it('lists all or only usable ones, by expiry', async () => {
    const store = await openFresh(fresh);
    const [long, short, over, used, ended] = [
      aMandate({ expiresAt: LATER }),
      aMandate({ expiresAt: '2026-02-01T12:00:00.000Z' }),
      aMandate({ expiresAt: TIME }),
      aMandate({ expiresAt: LATER, maxUses: 1 }),
      aMandate({ expiresAt: LATER }),
    ];
    for (const mandate of [long, short, over, used, ended]) await grantIn(store, mandate);
    await claim(store, 'draft-1', used.id);
    await withdraw(store, ended.id);

    const live = await store.standingApprovals.list({ liveAt: TIME });

    expect(live.map(({ id }) => id)).toEqual([short.id, long.id]);
    expect(await store.standingApprovals.list()).toHaveLength(5);
    expect(await store.standingApprovals.findUsedStandingApprovalId('draft-1')).toBe(used.id);
    expect(await store.standingApprovals.findUsedStandingApprovalId('draft-2')).toBeUndefined();
  });

  it('is used with the claim and counted there, never twice by one draft', async () => {
    const store = await openFresh(fresh);
    const { id } = await grantIn(store, aMandate({ expiresAt: LATER, maxUses: 2 }));

    const claims: Awaited<ReturnType<typeof claim>>[] = [];
    for (const draftId of ['draft-1', 'draft-1', 'draft-2', 'draft-3']) claims.push(await claim(store, draftId, id));

    expect(claims).toMatchObject([
      { claimed: true },
      'changed',
      { claimed: true },
      { claimed: false, why: 'not_covered' },
    ]);
    expect(await store.standingApprovals.get(id)).toMatchObject({ uses: 2 });
    expect(await store.claims.get('draft-3')).toBeUndefined();
    expect(claims.map((each) => each !== 'changed' && each.claimed && each.use)).toEqual([
      { uses: 1, of: 2 },
      false,
      { uses: 2, of: 2 },
      false,
    ]);
    expect(await store.ledger.listEntries({ type: 'effect.claimed' })).toHaveLength(2);
  });

  it('is not used once it is over, withdrawn, or not there at all', async () => {
    const store = await openFresh(fresh);
    const over = await grantIn(store, aMandate({ expiresAt: TIME }));
    const ended = await grantIn(store, aMandate({ expiresAt: LATER }));
    await withdraw(store, ended.id);

    for (const id of [over.id, ended.id, 'nobody-has-granted-this-one']) {
      expect(await claim(store, `draft-of-${id}`, id)).toEqual({ claimed: false, why: 'not_covered' });
    }
    expect(await claim(store, 'in-time', over.id, '2026-01-31T11:59:59.999Z')).toMatchObject({ claimed: true });
  });

  it('is withdrawn once; later withdrawals change nothing', async () => {
    const store = await openFresh(fresh);
    const { id } = await grantIn(store, aMandate({ expiresAt: LATER }));
    const withdrawal = { id, by: 'olga', reason: 'enough', time: '2026-01-31T13:00:00.000Z' };

    const first = await store.standingApprovals.withdraw(withdrawal);
    const second = await store.standingApprovals.withdraw({
      ...withdrawal,
      by: 'gus',
      time: '2026-01-31T14:00:00.000Z',
    });

    const withdrawn = { withdrawnAt: withdrawal.time, withdrawnBy: 'olga', withdrawnBecause: 'enough' };
    expect(first).toMatchObject({ first: true, mandate: withdrawn });
    expect(second).toMatchObject({ first: false, mandate: withdrawn });
    expect(
      await store.standingApprovals.withdraw({ ...withdrawal, id: 'nobody-has-granted-this-one' }),
    ).toBeUndefined();
    expect((await store.ledger.listEntries()).map(({ type }) => type)).toEqual(['mandate.withdrawn']);
  });

  it('rejects claims once its withdrawal is acknowledged', async () => {
    const database = await fresh();
    const [executor, operator] = [await database.open(), await database.open()];
    await executor.migrate();
    let won = 0;
    for (let at = 0; at < 24; at += 1) {
      const { id } = await grantIn(executor, aMandate({ expiresAt: LATER }));
      await openRequest(executor, aClaim({ draftId: `draft-${at}` }));
      const acknowledged = { before: false };
      const claiming = sleep(at % 3).then(async () => ({
        wasAcknowledged: acknowledged.before,
        claimed: await claim(executor, `draft-${at}`, id),
      }));
      const withdrawing = (async () => {
        // From at once to after the claim.
        await (at === 23 ? claiming : sleep(at * 5));
        await withdraw(operator, id);
        acknowledged.before = true;
      })();
      const { wasAcknowledged, claimed } = await claiming;
      await withdrawing;

      const didWin = claimed !== 'changed' && claimed.claimed;
      expect(wasAcknowledged && didWin).toBe(false);
      if (didWin) won += 1;
    }
    expect(won).toBeGreaterThan(0);
  });
});
