import { expect, it } from 'vitest';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aPayment, configurePayKind, PAID } from '../../support/scripted-kind.ts';
import { openPaymentRuns } from '../plan/payment-run.ts';

function correct({ store }: Desk, { draftId: id, run }: { draftId: string; run: string }) {
  return store.corrections.correct({ id, run }, { by: 'olga', reason: 'it bounced', time: new Date().toISOString() });
}

describeOnEachDatabase('the key of a corrected action', (fresh) => {
  it('can be used with other values, but only after an approval that shows the correction', async () => {
    const { desk, pay, approve, readRequest } = await openPaymentRuns({ location: (await fresh()).location });
    await correct(desk, await pay({ invoice: 'R-17', amount: 20 }));

    const next = await pay({ invoice: 'R-17', amount: 21 });

    expect(await desk.outcome(next.draftId)).toMatchObject({ status: 'pending' });
    expect((await readRequest(next))?.context['concern']).toContain('it bounced');
    await approve(next, 'lea');
    expect(await desk.outcome(next.draftId)).toMatchObject({ status: 'completed' });
  });
});

it("doesn't claim an identical action that needed no approval before the correction", async () => {
  const starts = configurePayKind(() => PAID);
  const desk = await openDesk();
  try {
    const first = await desk.follow(aPayment());
    const second = aPayment();
    await desk.propose(second);
    await correct(desk, first);

    await desk.carryOut(second.draftId);

    expect(await desk.outcome(second.draftId)).toMatchObject({ status: 'pending' });
    expect(starts).toHaveLength(1);
  } finally {
    await desk.close();
  }
});
