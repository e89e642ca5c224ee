import { createMailChannel } from '../../src/notifications/mail-channel.ts';
import { createMailCodeDeriver } from '../../src/notifications/mail-secret.ts';
import { lookUpRequest } from '../../src/client/approval/look-up-request.ts';
import { readOutgoingMailSettings } from '../../src/config/mail.ts';
import type { ApprovalRequestInput, InboxItem } from '../../src/contract/approval/request.ts';
import { requestIdOf } from '../../src/contract/ids.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { ask } from './ask.ts';
import type { MailWorld } from './mail-world.ts';
import type { Mandate } from './mandate.ts';
import { aNotification, sendOver } from './notifications.ts';
import type { TakenMessage } from './smtp-inbox.ts';

/** A request about which ana received a mail. */
export interface MailedRequest {
  readonly requestId: string;
  readonly item: InboxItem;
  readonly letter: TakenMessage;
  status(): Promise<string>;
}

let count = 0;

/** Starts a request and sends a mail about it to ana. */
export async function askByMail(
  mandate: Mandate,
  world: MailWorld,
  overrides: Partial<ApprovalRequestInput> = {},
): Promise<MailedRequest> {
  const handle = await ask(mandate.client, { channels: ['log'], ...overrides });
  const look = (): Promise<InboxItem> => lookUpRequest(mandate.client, requestIdOf(handle.workflowId));
  const item = await look();
  const letter = await writeTo(mandate, world, item);
  return {
    requestId: item.requestId,
    item,
    letter,
    status: async () => (await look()).status,
  };
}

/** Sends a mail about the current state of a request. */
export async function writeTo(mandate: Mandate, world: MailWorld, item: InboxItem, to = 'ana'): Promise<TakenMessage> {
  const outgoing = readOutgoingMailSettings(mandate.config.mail);
  if (outgoing === undefined) throw new Error('This Mandate has no outgoing mail.');
  const notification = aNotification({
    id: `approval_required/${item.requestId}/${(count += 1)}`,
    class: 'approval_required',
    run: `approval/${item.requestId}`,
    details: { ...item } as unknown as JsonObject,
  });
  const before = world.people.messages.length;
  const time = new Date().toISOString();
  const { store } = mandate;
  await sendOver(
    createMailChannel(outgoing),
    { notification, channel: 'mail', to, time },
    { store, codes: createMailCodeDeriver(outgoing.secret, outgoing.from) },
  );
  // An answer to an earlier reply may arrive in between.
  const letter = world.people.messages
    .slice(before)
    .find(({ parsed }) => parsed.headers.get('auto-submitted') !== 'auto-replied');
  if (letter === undefined) throw new Error('No message was sent.');
  return letter;
}
