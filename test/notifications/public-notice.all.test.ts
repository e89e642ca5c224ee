import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Notification } from '../../src/contract/notification.ts';
import { prepareDeliveryMessage } from '../../src/notifications/compose-message.ts';
import { createMailCodeDeriver } from '../../src/notifications/mail-secret.ts';
import { createNtfyChannel } from '../../src/notifications/ntfy-channel.ts';
import { createPhoneAddress, formatPhoneAddress } from '../../src/notifications/phone-address.ts';
import { lookUpRequest } from '../../src/client/approval/look-up-request.ts';
import { requestIdOf } from '../../src/contract/ids.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { ask } from '../support/ask.ts';
import { startFakeNtfy } from '../support/fake-ntfy.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aNotification, NO_FILES } from '../support/notifications.ts';

const CHANGER = { by: 'gus', time: '2026-01-01T00:00:00.000Z' };
const PAGE = 'https://mandate.example.org';

let mandate: Mandate;
let ntfy: Awaited<ReturnType<typeof startFakeNtfy>>;
let request: Notification;
beforeAll(async () => {
  ntfy = await startFakeNtfy();
  mandate = await startMandate({ roles: ['worker'] });
  const { workflowId } = await ask(mandate.client, { title: 'Pay Okafor' });
  const item = await lookUpRequest(mandate.client, requestIdOf(workflowId));
  request = aNotification({
    class: 'approval_required',
    subject: item.requestId,
    details: item as unknown as JsonObject,
  });
  // No worker may be left to connect to the phones that the tests link.
  await mandate.rest();
  await mandate.store.principals.add({ id: 'ana', kind: 'person', groups: [], email: null }, CHANGER);
});
afterAll(() => Promise.all([mandate.stop(), ntfy.close()]));

/** Composes the message for a phone on `server`, and publishes it on the stand-in instead. */
async function publish(notification: Notification, server: string | undefined, page?: string) {
  const { store } = mandate;
  const address = formatPhoneAddress(createPhoneAddress(server));
  const linked = { channel: 'ntfy', person: 'ana', address, mayDecideIrreversible: true };
  await store.addresses.setForActivePerson(linked, CHANGER);
  const channel = createNtfyChannel(undefined);
  const channels = { page, codes: createMailCodeDeriver(await store.addresses.ensureSigningSecret()) };
  const delivery = { notification, channel: 'ntfy', to: 'ana', time: CHANGER.time, runTitle: 'For Okafor' };
  const message = await prepareDeliveryMessage(delivery, channel, { store, channels, artifacts: NO_FILES });
  const to = [{ person: 'ana', address: formatPhoneAddress(createPhoneAddress(ntfy.url)) }];
  await channel.send({ ...message, to }, AbortSignal.timeout(30_000));
  return ntfy.messages.at(-1)!;
}

it.each([undefined, 'https://ntfy.sh', 'https://NTFY.sh.:443'])(
  'gives the public server %s a notice and a link, and no buttons to decide with',
  async (server) => {
    const link = `${PAGE}/requests/${request.subject}`;

    expect(await publish(request, server, PAGE)).toEqual({
      topic: expect.any(String),
      sequence_id: expect.any(String),
      title: 'Mandate',
      message: 'A request needs your decision. Tap this message to open the web UI.',
      priority: 3,
      actions: [{ action: 'view', label: 'Open', url: link }],
      click: link,
    });
  },
);

it('names a command if there is no web UI to link to', async () => {
  expect(await publish(request, undefined)).toMatchObject({ message: expect.stringContaining('mandate inbox') });
});

it.each(['approval_ended', 'run_failed', 'effect_unknown'] as const)('tells it nothing in %s', async (its) => {
  const notification = { ...request, class: its, run: 'pay-Okafor', message: 'Okafor was not paid.' };

  expect(JSON.stringify(await publish(notification, undefined, PAGE))).not.toContain('Okafor');
});

it('keeps the content and the buttons on your own server', async () => {
  const { title, actions } = await publish(request, ntfy.url, PAGE);

  expect(title).toBe('Pay Okafor');
  expect(actions?.map(({ label }) => label)).toEqual(['Approve', 'Reject', 'Open']);
});
