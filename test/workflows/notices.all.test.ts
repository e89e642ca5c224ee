import { writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { lookUpRequest } from '../../src/client/approval/look-up-request.ts';
import type { NewNotification } from '../../src/contract/notification.ts';
import { createNotificationSweep } from '../../src/worker/start-notifications.ts';
import { updates } from '../../src/workflows/messages.ts';
import { ask } from '../support/ask.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aNotice, note } from '../support/notifications.ts';
import { startOperator, type Operator } from '../support/operator.ts';
import { until } from '../support/until.ts';

let operator: Operator;
let mandate: Mandate;
beforeAll(async () => {
  operator = await startOperator();
  const config = path.join(os.tmpdir(), `mandate-notifications-${process.pid}.yaml`);
  await writeFile(config, 'approvals: { notify: [ops] }\n');
  mandate = await startMandate({ roles: ['worker'], env: { ...operator.env, MANDATE_CONFIG: config } });
});
afterAll(async () => {
  await mandate.stop();
  await operator.close();
});
beforeEach(() => operator.answer(204));

const toldOf = (subject: string): NewNotification[] =>
  operator.received.filter(({ event }) => event.subject === subject).map(({ event }) => event.data as NewNotification);

describe('those who are asked', () => {
  it('are notified of the request, its edits and its end, without delaying it', async () => {
    const handle = await ask(mandate.client, { editable: ['text'], rule: { quorum: 2 } });
    const requestId = handle.workflowId.replace('approval/', '');
    const told = (its: string): Promise<NewNotification> =>
      until(`${its} was told`, () => toldOf(requestId).find((each) => each.class === its));
    expect(await told('approval_required')).toMatchObject({
      to: ['ana', 'ben'],
      priority: 'P1',
      details: { requestId, status: 'pending' },
    });

    const edits = { text: 'Ship it on Tuesday.' };
    await handle.executeUpdate(updates.decide, { args: [{ by: 'ana', verdict: 'approve', edits }] });
    const edited = await told('approval_edited');
    expect(edited.to).toEqual(['ben']);
    operator.answer(503);
    await handle.signal('approve', { by: 'ben', digest: edited.details['digest'] });

    expect(await handle.result()).toMatchObject({ status: 'approved' });
    expect(await told('approval_ended')).toMatchObject({
      to: ['ana', 'ben'],
      message: 'Send a note (edited: text: "Ship it on Tuesday."): approved.',
      details: { status: 'approved' },
    });
    operator.answer(204);
    await until(
      'the receiver took it after all',
      async () =>
        (await mandate.notified(handle.workflowId)).filter((type) => type === 'notification.sent').length === 3,
    );
    expect(toldOf(requestId).filter((each) => each.class === 'approval_ended')).toHaveLength(2);
    expect(
      (await handle.fetchHistory()).events?.some((event) => event.startChildWorkflowExecutionInitiatedEventAttributes),
    ).toBe(false);
  });

  it('hear of the request once its channel works again, and until then it says so', async () => {
    operator.answer(503);
    const handle = await ask(mandate.client);
    const requestId = handle.workflowId.replace('approval/', '');
    const look = () => lookUpRequest(mandate.client, requestId);
    const { undelivered } = await until('an attempt has failed', async () => {
      const item = await look();
      return item.undelivered !== undefined && item;
    });
    expect(undelivered).toContain('ana, ben (ops: Channel ops answered 503)');
    const attempts = () => mandate.store.calls.listLatestChronologically({ limit: 100 });
    const isAbout = async (count: number): Promise<boolean> => {
      const [notice] = await mandate.store.notifications.listStoredAbout(requestId);
      return (await attempts()).filter(({ subject }) => subject === notice?.notification.id).length >= count;
    };
    await until('it has failed more often than before', () => isAbout(4));

    operator.answer(204);
    await until('it has arrived', async () => (await look()).undelivered === undefined);

    expect(await mandate.notified(handle.workflowId)).toContain('notification.sent');
  });

  it('cannot be asked over a channel that is not there', async () => {
    const handle = await ask(mandate.client, { channels: ['carrier-pigeon'] });

    await expect(handle.result()).rejects.toMatchObject({
      cause: { type: 'InvalidRequest', message: expect.stringContaining('carrier-pigeon is not configured') as string },
    });
  });
});

describe('a notification from a process that could not send it', () => {
  it('is told with the next sweep, once', async () => {
    mandate.store.notifications.setSender(() => undefined);
    const notice = aNotice({ channels: ['ops'] });
    const [id = ''] = await note(mandate.store, notice);
    const { notifications } = mandate.store;
    const left = { ...notifications, listDueIds: async () => [id] };

    await Promise.all([
      createNotificationSweep({ client: mandate.client, notifications: left })(),
      createNotificationSweep({ client: mandate.client, notifications: left })(),
    ]);
    await until('it was told', async () => (await notifications.getNotificationWithSimilar(id))?.toldAt !== null);
    await createNotificationSweep({ client: mandate.client, notifications: left })();

    expect(toldOf(notice.subject)).toHaveLength(1);
    expect(await mandate.notified(notice.run)).toEqual(['notification.sent']);
  });
});
