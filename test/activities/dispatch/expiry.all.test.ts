import { afterAll, beforeAll, expect, it } from 'vitest';
import { digestOf } from '../../../src/contract/canonical.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aPayment, configurePayKind, PAID } from '../../support/scripted-kind.ts';

let desk: Desk;
beforeAll(async () => {
  desk = await openDesk();
});
afterAll(() => desk.close());

const approval = { approvers: [{ id: 'ana' }], onTimeout: 'suspend' as const };
const afterHours = <T>(hours: number, work: () => Promise<T>) => withClockAhead(hours * 3_600_000, work);

it.each([
  { approved: 100, started: 123, status: 'completed' },
  { approved: 100, started: 125, status: 'expired' },
  // This is also how 0.6.0 stored the default.
  { ttlSeconds: 86_400, approved: 23, started: 25, status: 'expired' },
  { ttlSeconds: 86_400, approved: 25, started: 25, status: 'expired' },
])(
  'ends as $status with ttlSeconds $ttlSeconds, an approval after $approved hours and an executor after $started',
  async ({ approved, started, status, ...ttl }) => {
    configurePayKind(() => PAID);
    const request = aPayment({ approval, ...ttl });
    await desk.propose(request);

    await afterHours(approved, () => desk.pass(request.draftId));
    await afterHours(approved, () => desk.tell(request.draftId, 'approve', 'ana'));

    expect(await afterHours(started, () => desk.goOn(request.draftId))).toMatchObject({ status });
  },
);

it("counts an action's expiry from the timeout that approved it, even if no worker was running", async () => {
  configurePayKind(() => PAID);
  const request = aPayment({ approval: { ...approval, onTimeout: 'approve' } });
  await desk.propose(request);

  expect(await afterHours(49, () => desk.goOn(request.draftId))).toMatchObject({ status: 'expired' });
});

it('expires an action that needs no approval after a day', async () => {
  configurePayKind(() => PAID);
  const request = aPayment();
  await desk.propose(request);

  expect(await afterHours(25, () => desk.goOn(request.draftId))).toMatchObject({ status: 'expired' });
});

it('recognizes a repeated dispatch that 0.6.0 stored with its default', async () => {
  const payments = configurePayKind(() => PAID);
  const request = aPayment();
  const asStored = { ...request, declared: [], ttlSeconds: 86_400 };
  await desk.follow(asStored);

  expect(await desk.store.requests.get(request.draftId)).toMatchObject({ given: digestOf(asStored) });
  expect(await desk.follow(request)).toMatchObject({ status: 'completed' });
  expect(payments).toHaveLength(1);
});
