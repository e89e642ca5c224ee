import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Channel } from '../../src/notifications/channel.ts';
import { createWebhookChannel } from '../../src/notifications/webhook-channel.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { aNotification, sendOver } from '../support/notifications.ts';
import { startOperator, type Answer, type Operator } from '../support/operator.ts';

const TIME = '2026-03-01T09:00:00.000Z';

let operator: Operator;
beforeAll(async () => {
  operator = await startOperator();
});
afterAll(async () => operator.close());
beforeEach(() => operator.answer(204));

function deliver(notification = aNotification(), url = operator.url): Promise<string | undefined> {
  return sendOver(createWebhookChannel({ name: 'ops', url }, operator.secret), {
    notification,
    channel: 'ops',
    time: TIME,
  });
}

describe('a webhook channel', () => {
  it('posts a CloudEvent that its receiver can verify', async () => {
    const raised = aNotification({ run: 'run/\u00e9', details: { kind: 'webhook', list: [1, null, '\ud83d\ude00'] } });

    await deliver(raised);

    expect(operator.refused).toEqual([]);
    const { id, class: its, ...rest } = raised;
    expect(operator.received.at(-1)?.event.toJSON()).toEqual({
      specversion: '1.0',
      id,
      source: '/mandate/runs/run%2F%C3%A9',
      type: `mandate.${its}`,
      time: TIME,
      subject: raised.subject,
      datacontenttype: 'application/json',
      data: { class: its, ...rest },
    });
  });

  it('leaves out the steps of a plan that is too large for a receiver, and says how many there are', async () => {
    const steps = Array.from({ length: 500 }, () => ({ title: 'Send', body: 'Dear customer. '.repeat(100) }));
    const action = { kind: 'plan', target: { run: 'r' }, payload: { exact: true, steps, skip: [2] } };
    await deliver(aNotification({ details: { requestId: 'p', action } }));

    expect(operator.received.at(-1)?.event.toJSON()).toHaveProperty('data.details', {
      requestId: 'p',
      action: { ...action, payload: { exact: true, stepCount: 500, skip: [2] } },
    });
  });

  it('uses one id for each delivery, also when it is repeated', async () => {
    const raised = aNotification({ id: 'breaker_opened/a.tool/1' });
    const other = createWebhookChannel({ name: 'pager', url: operator.url }, operator.secret);
    await deliver(raised);
    await deliver(raised);
    await sendOver(other, { notification: raised, channel: 'pager', time: TIME });

    expect(operator.received.slice(-3).map(({ deliveryId }) => deliveryId)).toEqual([
      'breaker_opened/a%2Etool/1/ops',
      'breaker_opened/a%2Etool/1/ops',
      'breaker_opened/a%2Etool/1/pager',
    ]);
  });

  it.each<Answer>([301, 302, 307, 400, 401, 404, 429, 500, 503])(
    'takes %i for a failure, and follows nothing',
    async (status) => {
      operator.answer(status);
      const before = operator.received.length;

      await expect(deliver()).rejects.toThrow(`Channel ops answered ${status}.`);
      expect(operator.received).toHaveLength(before + 1);
    },
  );

  it.each<Answer>([200, 201, 202, 204])('treats status %i as delivered', async (status) => {
    operator.answer(status);

    await expect(deliver()).resolves.toBeUndefined();
  });

  it('hides the address in errors', async () => {
    const url = `http://127.0.0.1:${(await findFreePorts(1))[0]}/services/T0/B0/a-secret-path`;

    await expect(deliver(aNotification(), url)).rejects.toThrow('Channel ops could not be reached: ECONNREFUSED.');
  });

  it('stops at the end of its time', async () => {
    operator.answer('hang');
    const channel = createWebhookChannel({ name: 'ops', url: operator.url }, operator.secret);
    const hurried: Channel = { ...channel, send: (message) => channel.send(message, AbortSignal.timeout(50)) };

    await expect(sendOver(hurried, { notification: aNotification(), channel: 'ops', time: TIME })).rejects.toThrow(
      'Channel ops could not be reached',
    );
  });
});
