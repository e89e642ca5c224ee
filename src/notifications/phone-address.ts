import { randomBytes } from 'node:crypto';

/** The topics of a phone: one for its messages, and one for the answers from its buttons. */
export interface PhoneAddress {
  /** The ntfy server, without a trailing slash. */
  readonly server: string;
  /** Secret, because everybody who knows the topic can read the messages. */
  readonly topic: string;
  readonly answers: string;
}

const PUBLIC_SERVER = 'https://ntfy.sh';

/** Creates an address for a new phone. All phones of a server share one topic for answers. */
export function createPhoneAddress(server = PUBLIC_SERVER, others: readonly string[] = []): PhoneAddress {
  const answers = others.map(parsePhoneAddress).find((each) => each.server === server)?.answers;
  return { server, topic: `mdt-${randomName()}`, answers: answers ?? `answers-${randomName()}` };
}

/** Returns whether a phone uses ntfy.sh, even if that's configured as the server, as for a paid account. */
export function usesPublicServer({ server }: Pick<PhoneAddress, 'server'>): boolean {
  return /(?:^|\.)ntfy\.sh\.?$/.test(new URL(server).hostname);
}

export function formatPhoneAddress({ server, topic, answers }: PhoneAddress): string {
  return `${server}/${topic}?answers=${answers}`;
}

/** Returns the link that subscribes the ntfy app to the phone's messages. It is shown as a QR code. */
export function createSubscriptionLink({ server, topic }: PhoneAddress): string {
  const { protocol, host, pathname } = new URL(server);
  const folder = pathname === '/' ? '' : pathname;
  return `ntfy://${host}${folder}/${topic}${protocol === 'http:' ? '?secure=false' : ''}`;
}

export function parsePhoneAddress(address: string): PhoneAddress {
  const { origin, pathname, searchParams } = new URL(address);
  const slash = pathname.lastIndexOf('/');
  return {
    server: `${origin}${pathname.slice(0, slash)}`,
    topic: pathname.slice(slash + 1),
    answers: searchParams.get('answers') ?? '',
  };
}

// Some people have to type the name, so it has no characters that are easily confused. It has 80 bits.
const LETTERS = 'abcdefghijkmnpqrstuvwxyz23456789';

function randomName(): string {
  return [...randomBytes(16)].map((byte) => LETTERS[byte % LETTERS.length]).join('');
}
