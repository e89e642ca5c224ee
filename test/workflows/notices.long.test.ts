import { afterAll, beforeAll, expect, it } from 'vitest';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aNotice, note } from '../support/notifications.ts';
import { startOperator, type Operator } from '../support/operator.ts';
import { startChildWorker } from '../support/start-child-worker.ts';
import { until } from '../support/until.ts';

let operator: Operator;
let mandate: Mandate;
beforeAll(async () => {
  operator = await startOperator();
  mandate = await startMandate({ roles: ['worker'], env: operator.env });
});
afterAll(async () => {
  await mandate.stop();
  await operator.close();
});

it('a notice is sent again when the worker is killed during one', async () => {
  operator.answer('hang');
  await mandate.rest(['worker']);
  const victim = await startChildWorker(mandate, { roles: ['worker'] });
  const notice = aNotice({ channels: ['log', 'ops'] });
  const [id = ''] = await note(mandate.store, notice);
  await until('the first attempt', () => operator.received.length > 0);
  await until('the log having it', async () => (await mandate.notified(notice.run)).length === 1);

  await victim.kill();
  operator.answer(204);
  await mandate.work(['worker']);

  await until(
    'it was told',
    async () => (await mandate.store.notifications.getNotificationWithSimilar(id))?.toldAt !== null,
  );
  expect(new Set(operator.received.map(({ deliveryId }) => deliveryId)).size).toBe(1);
  const calls = await mandate.store.calls.listLatestChronologically({ subject: id, limit: 10 });
  expect(calls.map(({ name, number, outcome }) => [name, number, outcome])).toEqual(
    expect.arrayContaining([
      ['notify log', 1, 'ok'],
      ['notify ops', 1, 'begun'],
      // An attempt that was cut off is repeated under its number.
      ['notify ops', 1, 'ok'],
    ]),
  );
  expect(calls).toHaveLength(3);
  expect(await mandate.notified(notice.run)).toEqual(['notification.sent', 'notification.sent']);
});
