import { setTimeout as sleep } from 'node:timers/promises';
import { ImapFlow } from 'imapflow';
import { waitAtMost } from '../lib/wait.ts';
import { createAccessTokenProvider, type AccessTokenProvider } from '../notifications/mail-oauth.ts';
import { parseMailServerUrl } from '../notifications/mailer.ts';
import type { IncomingMail } from '../config/mail.ts';
import { MAX_MAIL_BYTES } from './read-message.ts';

export interface StoredMessage {
  /** Unique while the mailbox exists. */
  readonly id: { readonly mailbox: string; readonly uidValidity: string; readonly uid: number };
  /** The whole message, or its beginning if it is too large. */
  readonly source: Uint8Array;
  readonly isWhole: boolean;
  readonly receivedAt: Date;
}

export interface MailboxOptions {
  readonly url: string;
  /** Returns the access token for OAuth 2. Default: the password in the URL. */
  readonly accessToken?: AccessTokenProvider | undefined;
  /**
   * Processes a message, which is then marked as seen. If it throws, the message is retried later and the next ones
   * continue.
   */
  readonly onMessage: (message: StoredMessage) => Promise<void>;
  readonly onTrouble: (trouble: unknown) => void;
  readonly signal: AbortSignal;
}

// Servers announce new mail (IDLE). This interval is for those that do not.
const LOOK_EVERY_MS = 30_000;
const FIRST_WAIT_MS = 1_000;
const LONGEST_WAIT_MS = 60_000;
// For messages that are too large, only the headers matter.
const HEAD_BYTES = 256_000;

/** Processes all unseen messages of a mailbox and waits for more, until aborted. Reconnects with increasing delays. */
export async function watchMailbox(options: MailboxOptions): Promise<void> {
  const { signal, onTrouble } = options;
  let waitMs = FIRST_WAIT_MS;
  while (!signal.aborted) {
    try {
      await serveConnection(options, () => {
        waitMs = FIRST_WAIT_MS;
      });
    } catch (error) {
      if (signal.aborted) return;
      onTrouble(error);
    }
    await sleep(waitMs, undefined, { signal }).catch(() => undefined);
    waitMs = Math.min(waitMs * 2, LONGEST_WAIT_MS);
  }
}

/** Tests the connection: connects, opens the mailbox and disconnects. */
export async function testMailboxConnection({ url, oauth }: Pick<IncomingMail, 'url' | 'oauth'>): Promise<void> {
  const accessToken = oauth && (await createAccessTokenProvider(oauth)());
  const client = new ImapFlow(createConnectionOptions(url, accessToken));
  client.on('error', () => undefined);
  await client.connect();
  try {
    await client.mailboxOpen(getMailboxPath(url), { readOnly: true });
  } finally {
    await client.logout().catch(() => client.close());
  }
}

async function serveConnection(options: MailboxOptions, onAllProcessed: () => void): Promise<void> {
  const { url, onMessage, onTrouble, signal } = options;
  const client = new ImapFlow(createConnectionOptions(url, await options.accessToken?.()));
  const closeMailClient = (): void => client.close();
  let wakeUp: () => void = () => undefined;
  client.on('exists', () => wakeUp());
  const lost = new Promise<never>((_resolve, reject) => {
    client.on('error', reject);
    client.on('close', () => reject(new Error('The connection to the mail server was lost. Mandate will reconnect.')));
  });
  lost.catch(() => undefined);
  signal.addEventListener('abort', closeMailClient, { once: true });
  try {
    await Promise.race([client.connect(), lost]);
    const { uidValidity } = await client.mailboxOpen(getMailboxPath(url));
    const mailbox = getMailboxId(url);
    while (!signal.aborted) {
      const woken = new Promise<void>((resolve) => {
        wakeUp = resolve;
      });
      let untaken = 0;
      for (const uid of await findUnseen(client)) {
        const message = await fetchPossiblyTruncatedMessage(client, uid);
        if (message === undefined) continue;
        try {
          await onMessage({ ...message, id: { mailbox, uidValidity: String(uidValidity), uid } });
        } catch (error) {
          // Reports the first failure immediately, because processing the remaining messages can take long.
          if (untaken === 0) onTrouble(error);
          untaken += 1;
          continue;
        }
        await client.messageFlagsAdd(String(uid), ['\\Seen'], { uid: true });
        if (signal.aborted) return;
      }
      if (untaken > 0)
        throw new Error(
          `Could not process ${untaken === 1 ? 'one mail' : `${untaken} mails`}. Mandate will try again.`,
        );
      onAllProcessed();
      // IDLE ends when the client sends the next command.
      void client.idle().catch(() => undefined);
      await waitAtMost(Promise.race([woken, lost]), LOOK_EVERY_MS, undefined);
    }
  } finally {
    signal.removeEventListener('abort', closeMailClient);
    client.close();
  }
}

async function findUnseen(client: ImapFlow): Promise<number[]> {
  const found = await client.search({ seen: false, deleted: false }, { uid: true });
  return found || [];
}

async function fetchPossiblyTruncatedMessage(
  client: ImapFlow,
  uid: number,
): Promise<Omit<StoredMessage, 'id'> | undefined> {
  const about = await client.fetchOne(String(uid), { size: true, internalDate: true }, { uid: true });
  if (about === false) return undefined;
  const isWhole = (about.size ?? Number.POSITIVE_INFINITY) <= MAX_MAIL_BYTES;
  const maxLength = isWhole ? MAX_MAIL_BYTES : HEAD_BYTES;
  const fetched = await client.fetchOne(String(uid), { source: { start: 0, maxLength } }, { uid: true });
  if (fetched === false || fetched.source === undefined) return undefined;
  return { source: fetched.source, isWhole, receivedAt: new Date(about.internalDate ?? Date.now()) };
}

function createConnectionOptions(
  url: string,
  accessToken: string | undefined,
): ConstructorParameters<typeof ImapFlow>[0] {
  const { user, pass, mayBeOpen, ...server } = parseMailServerUrl(url, { secure: 993, open: 143 });
  return {
    ...server,
    ...(server.secure || mayBeOpen ? {} : { doSTARTTLS: true }),
    auth: accessToken === undefined ? { user, pass } : { user, accessToken },
    logger: false,
    disableAutoIdle: true,
    maxIdleTime: 4 * LOOK_EVERY_MS,
    connectionTimeout: 15_000,
    greetingTimeout: 15_000,
    maxLiteralSize: 2 * MAX_MAIL_BYTES,
  };
}

function getMailboxPath(url: string): string {
  return decodeURIComponent(new URL(url).pathname.slice(1)) || 'INBOX';
}

/** Returns the mailbox's address without the password. */
function getMailboxId(url: string): string {
  const { host, username } = new URL(url);
  return `${username}@${host}/${getMailboxPath(url)}`;
}
