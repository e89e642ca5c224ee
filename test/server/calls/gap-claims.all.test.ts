import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { closeGap, openGap } from '../../support/gap.ts';
import { until } from '../../support/until.ts';

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: 'allow: [{ tool: pay }]' });
});
afterAll(() => world.stop());

it('runs an allowed call during a gap only after a person was told that it may have happened', async () => {
  const { store } = world.mandate;
  const call = { session: randomUUID(), tool: 'pay', input: { amount: 900 } };
  const gap = await openGap(store);

  const { id = '', status } = await world.call(call);
  expect(status).toBe('waiting');
  const request = await until('the request', async () => (await world.client.inbox())[0]);
  expect(request).toMatchObject({
    requestId: id,
    title: 'May have happened: pay(amount: 900)',
    warning: `Mandate was restored, and has no record of the time from ${gap.from} to ${gap.until}. This action may have happened in that time.`,
  });
  await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
  expect(await world.call(call)).toMatchObject({ status: 'run', id });

  await closeGap(store);
  expect(await world.call({ ...call, session: randomUUID() })).toMatchObject({ status: 'run' });
});

it('holds a call that was approved before a gap', async () => {
  const call = { session: randomUUID(), tool: 'refund', input: { amount: 90 } };
  await castVote(world.client, (await world.call(call)).id ?? '', { by: 'ana', verdict: 'approve' });
  await openGap(world.mandate.store);

  expect(await world.call(call)).toMatchObject({
    status: 'waiting',
    message: expect.stringContaining('may have been done before'),
  });
});
