import type { Command } from 'commander';
import { createNtfyChannel } from '../../notifications/ntfy-channel.ts';
import {
  createPhoneAddress,
  usesPublicServer,
  formatPhoneAddress,
  createSubscriptionLink,
  type PhoneAddress,
} from '../../notifications/phone-address.ts';
import { readConfig } from '../../config/config.ts';
import { PHONE_CHANNEL } from '../../contract/notification.ts';
import { errorMessage } from '../../contract/text.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { requireChanger } from '../access/operator.ts';
import { withStore } from '../access/store.ts';
import { createAsOption } from '../access/current-user.ts';
import { CommandError, usageError } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { createDeactivatedPersonError, createNotAPersonError, createUnknownPrincipalError } from './people.ts';
import { drawQrCode } from './qr-code.ts';

interface Options {
  readonly remove?: boolean;
  readonly as?: string;
  readonly json?: boolean;
}

const ANSWERED_WITHIN_MS = 20_000;

export function addPhoneCommand(people: Command): void {
  people
    .command('phone')
    .description("link a person's phone, so they get requests in the ntfy app")
    .argument('<id>', 'the person')
    .option('--remove', 'unlink the phone, and disable the buttons in its messages')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document: {outcome, id, server, topic, link, irreversible}')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate people phone ada\n  mandate people phone ada --remove\n\nPhones use ntfy.sh, or the server in MANDATE_NTFY_URL.',
    )
    .action((id: string, options: Options) =>
      options.remove === true ? unlinkPhone(id, options) : linkPhone(id, options),
    );
}

async function linkPhone(id: string, options: Options): Promise<void> {
  const { ntfy, webhooks } = readConfig(process.env).notifications;
  if (webhooks.some(({ name }) => name === PHONE_CHANNEL)) {
    throw usageError(
      `The channel name ${PHONE_CHANNEL} is reserved for phones. Rename the channel in MANDATE_NOTIFY_WEBHOOKS.`,
    );
  }
  const { phone, irreversible } = await withStore(async (store) => {
    const changer = await requireChanger(options.as, 'people phone', store);
    const principal = await store.principals.get(id);
    if (principal === undefined) throw createUnknownPrincipalError(id);
    if (principal.kind !== 'person') throw createNotAPersonError(id, 'phones');
    if (principal.disabledAt !== null) throw createDeactivatedPersonError(id, 'a phone');
    const others = await store.addresses.listForActivePeople(PHONE_CHANNEL);
    const phone = createPhoneAddress(
      ntfy?.url,
      others.map(({ address }) => address),
    );
    const address = formatPhoneAddress(phone);
    // Sent before the phone is linked, so that an unreachable phone changes nothing.
    await sendTestNotification(address, id, phone, ntfy);
    const mayDecideIrreversible = !usesPublicServer(phone);
    const linked = await store.addresses.setForActivePerson(
      { channel: PHONE_CHANNEL, person: id, address, mayDecideIrreversible },
      changer,
    );
    if (linked === 'unknown_person') throw createUnknownPrincipalError(id);
    return { phone, irreversible: mayDecideIrreversible };
  });
  const { server, topic } = phone;
  const link = createSubscriptionLink(phone);
  printAnswer(options.json ?? false, { outcome: 'linked', id, server, topic, link, irreversible }, () =>
    phoneInstructionsText(id, phone),
  );
}

async function unlinkPhone(id: string, options: Options): Promise<void> {
  const isRemoved = await withStore(async (store) => {
    const changer = await requireChanger(options.as, 'people phone', store);
    return store.addresses.unlinkAddress(PHONE_CHANNEL, id, changer);
  });
  const outcome = isRemoved ? 'unlinked' : 'unchanged';
  printAnswer(options.json ?? false, { outcome, id }, () =>
    isRemoved ? `Unlinked the phone of ${id}` : `${id} has no linked phone. Check the id with: mandate people`,
  );
}

async function sendTestNotification(
  address: string,
  id: string,
  phone: PhoneAddress,
  setting: Parameters<typeof createNtfyChannel>[0],
): Promise<void> {
  const text = usesPublicServer(phone)
    ? 'This phone gets a notice when a request needs your decision.'
    : `This phone gets the approval requests for ${id}. Approve or reject with the buttons in each message.`;
  try {
    await createNtfyChannel(setting).reply?.(address, text, undefined, AbortSignal.timeout(ANSWERED_WITHIN_MS));
  } catch (error) {
    const why = ensureEndPunctuation(errorMessage(error));
    const message = `The test message could not be sent: ${why} Check MANDATE_NTFY_URL and MANDATE_NTFY_TOKEN.`;
    throw new CommandError('Unavailable', message, {
      given: phone.server,
      hint: 'The phone was not linked. Check the network, and run the command again.',
      cause: error,
    });
  }
}

function phoneInstructionsText(id: string, phone: PhoneAddress): string {
  const link = createSubscriptionLink(phone);
  const code = drawQrCode(link);
  const { server, topic } = phone;
  return [
    `1. Install the ntfy app on the phone used by ${id}.`,
    code === undefined
      ? `2. Open this link on the phone: ${link}`
      : `2. Android: scan this code with the camera.\n\n${code}\n`,
    `   iPhone: tap + in the ntfy app and enter the topic ${topic}${usesPublicServer(phone) ? '' : ` and the server ${server}`}`,
    ...(usesPublicServer(phone) ? PUBLIC_NOTES : OWN_SERVER_NOTES),
  ].join('\n');
}

const PUBLIC_NOTES = [
  '3. The ntfy app shows a test message, and later a notice for each approval request.',
  '',
  'ntfy.sh is a public server, so notices have no content and no buttons. They link to the web UI if page.url is set.',
  'To read and decide requests in the app, run your own server and set MANDATE_NTFY_URL.',
];

const OWN_SERVER_NOTES = [
  '3. The ntfy app shows a test message, and later each approval request with buttons.',
  '',
  'A message with an Approve button shows the whole action, without credentials. Whoever runs the server can read it.',
  'Keep the code and the topic secret: anyone who has them can read the requests and decide.',
  'This phone can also approve actions that cannot be undone.',
];
