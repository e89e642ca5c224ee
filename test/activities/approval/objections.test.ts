import { expect, it } from 'vitest';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { openOn } from '../../support/requests.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const APPROVES = { run: 'order', onTimeout: 'approve' } as const;
const STALE = { by: 'ana', digest: `sha256:${'0'.repeat(64)}` };

describeOnEachDatabase('the timeout of a request', (fresh) => {
  it("rejects after an approver's signalled rejection was refused, in her requests of that run only", async () => {
    const store = await openFresh(fresh);
    const open = await openOn(store, APPROVES);
    const refusing = await openOn(store, APPROVES);

    await refusing.decide(STALE, 'reject');
    await refusing.decide(STALE, 'reject');
    await open.judge();
    const later = await openOn(store, APPROVES);
    const others = await openOn(store, { ...APPROVES, approvers: [{ id: 'ben' }] });
    const elsewhere = await openOn(store, { ...APPROVES, run: 'other' });

    const items = await Promise.all([refusing, open, later, others, elsewhere].map((each) => each.item()));
    expect(items.map(({ onTimeout }) => onTimeout)).toEqual(['reject', 'reject', 'reject', 'approve', 'approve']);
    expect(await later.decide('ben', 'approve')).toMatchObject({ outcome: 'accepted', status: 'approved' });
  });

  it('rejects after a signalled edit was refused', async () => {
    const request = await openOn(await openFresh(fresh), APPROVES);

    await request.decide({ by: 'ana', edits: { amount: 90 } }, 'approve');

    expect(await request.item()).toMatchObject({ status: 'pending', onTimeout: 'reject' });
  });

  it('still approves after an accepted edit was signalled again', async () => {
    const request = await openOn(await openFresh(fresh), { ...APPROVES, editable: ['amount'], rule: { quorum: 2 } });
    const edit = { by: 'ana', edits: { amount: 90 } };

    const answers = [await request.decide(edit, 'approve'), await request.decide(edit, 'approve')];

    expect(answers.map(({ outcome }) => outcome)).toEqual(['accepted', 'Invalid']);
    expect((await request.item()).onTimeout).toBe('approve');
  });

  it('still approves after a refused update, whose sender has got the answer', async () => {
    const request = await openOn(await openFresh(fresh), APPROVES);

    expect(await request.decide({ ...STALE, verdict: 'reject', reason: 'no' })).toMatchObject({
      outcome: 'DigestMismatch',
    });

    expect((await request.item()).onTimeout).toBe('approve');
  });

  it('rejects in a run that was open in a restored backup', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    await new RunOnStore(store, 'order').open(aRunRequest([aGate()]));
    const request = await openOn(store, APPROVES);

    await database.execute("update runs set restored_from = '2020-01-01T00:00:00.000Z'");
    await request.judge();

    expect((await request.item()).onTimeout).toBe('reject');
  });
});
