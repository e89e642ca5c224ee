import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { holdDraft } from '../../../src/policy/dispatch/draft-state.ts';
import { backUp } from '../../support/backup.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { until } from '../../support/until.ts';

let receiver: Receiver;
let desk: Desk;
beforeEach(async () => {
  receiver = await startReceiver();
  desk = await openDesk(receiver.env);
});
afterEach(async () => {
  await desk.close();
  await receiver.close();
});

it('stores the claim and the outcome again if the database is restored during the effect', async () => {
  const request = aDispatch(`${receiver.url}/hold`, { approval: 'none', timeoutSeconds: 600 });
  await desk.propose(request);
  const backup = backUp(desk.file);
  const executing = desk.carryOut(request.draftId);
  await until('the delivery', () => receiver.count(request.draftId) === 1);
  backup.restore();
  receiver.release();
  await executing;

  expect(await desk.store.claims.get(request.draftId)).toMatchObject({ settlement: { outcome: 'completed' } });
  expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'completed' });
});

it('does not execute an action that a restore has held, since it may have run after the backup', async () => {
  const request = aDispatch(`${receiver.url}/ok`, { approval: 'none' });
  const id = request.draftId;
  await desk.propose(request);
  await desk.store.requests.updateRequest({ id, call: randomUUID(), nowMs: Date.now() }, (current) => {
    if (current?.state.draft === undefined) throw new Error('The action is not stored.');
    const draft = holdDraft(current.state.draft, new Date().toISOString());
    return { state: { ...current.state, draft }, createCallerAnswer: () => null };
  });

  await desk.carryOut(id);

  expect(await desk.outcome(id)).toMatchObject({ status: 'approved' });
  expect(receiver.count(id)).toBe(0);
});
