import { isatty } from 'node:tty';
import type { Command } from 'commander';
import { createNtfyChannel } from '../../notifications/ntfy-channel.ts';
import {
  createPhoneAddress,
  isDefaultPublicServer,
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
import type { Readable, Writable } from 'node:stream';
import { askYesOrNo } from '../confirm.ts';

interface Options {
  readonly irreversible?: boolean;
  readonly remove?: boolean;
  readonly as?: string;
  readonly json?: boolean;
}

const ANSWERED_WITHIN_MS = 20_000;

export function addPhoneCommand(people: Command): void {
  people
    .command('phone')
    .description("link a person's phone, so they can decide in the ntfy app")
    .argument('<id>', 'the person')
    .option(
      '--irreversible',
      'also allow decisions on irreversible actions from the phone (default on your own ntfy server)',
    )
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
    const mayDecideIrreversible =
      options.irreversible ?? (!isDefaultPublicServer(phone) || (await confirmIrreversible(options)));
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
    phoneInstructionsText(id, phone, irreversible),
  );
}

/** Returns false without a terminal, so that the phone gets no buttons for irreversible actions. */
async function confirmIrreversible({ json = false }: Options): Promise<boolean> {
  if (json || !isatty(0) || !isatty(2)) return false;
  const answer = await askAboutIrreversible(process.stdin, process.stderr);
  if (answer === undefined) throw usageError('The phone was not linked. Run the command again, and answer y or n.');
  return answer;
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
  { server }: PhoneAddress,
  setting: Parameters<typeof createNtfyChannel>[0],
): Promise<void> {
  const text = `This phone gets the approval requests for ${id}. Approve or reject with the buttons in each message.`;
  try {
    await createNtfyChannel(setting).reply?.(address, text, undefined, AbortSignal.timeout(ANSWERED_WITHIN_MS));
  } catch (error) {
    const why = ensureEndPunctuation(errorMessage(error));
    const message = `The test message could not be sent: ${why} Check MANDATE_NTFY_URL and MANDATE_NTFY_TOKEN.`;
    throw new CommandError('Unavailable', message, {
      given: server,
      hint: 'The phone was not linked. Check the network, and run the command again.',
      cause: error,
    });
  }
}

function phoneInstructionsText(id: string, phone: PhoneAddress, irreversible: boolean): string {
  const link = createSubscriptionLink(phone);
  const code = drawQrCode(link);
  const { server, topic } = phone;
  return [
    `1. Install the ntfy app on the phone used by ${id}.`,
    code === undefined
      ? `2. Open this link on the phone: ${link}`
      : `2. Android: scan this code with the camera.\n\n${code}\n`,
    `   iPhone: tap + in the ntfy app and enter the topic ${topic}${isDefaultPublicServer(phone) ? '' : ` and the server ${server}`}`,
    '3. The ntfy app shows a test message, and later each approval request with buttons.',
    '',
    `A message with an Approve button shows the whole action, without credentials. The operator of ${new URL(server).hostname} can read it.`,
    'Keep the code and the topic secret: anyone who has them can read the requests and decide.',
    irreversible
      ? 'This phone can also approve actions that cannot be undone.'
      : `For actions that cannot be undone, this phone gets no buttons, because the operator of ${new URL(server).hostname} could press them too. Decide in the web UI, or link the phone again with --irreversible.`,
  ].join('\n');
}

const QUESTION =
  'Allow this phone to approve actions that cannot be undone? Its messages go through ntfy.sh, whose operator could then approve them too. [y/N] ';

/**
 * Asks whether a phone may also decide about irreversible actions. Returns undefined if the user leaves without an
 * answer.
 */
export function askAboutIrreversible(input: Readable, output: Writable): Promise<boolean | undefined> {
  return askYesOrNo(QUESTION, false, input, output);
}
