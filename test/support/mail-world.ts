import type { AddressInfo } from 'node:net';
import { createTransport } from 'nodemailer';
import { SMTPServer } from 'smtp-server';
import { startDovecot, type Dovecot } from './dovecot.ts';
import { startSmtpInbox, type SmtpInbox, type TakenMessage } from './smtp-inbox.ts';
import { until } from './until.ts';

/** A mail to the mailbox. Defaults are those of a genuine reply. */
export interface SentReply {
  /** The account that the sender's provider authenticated, or null for none. */
  readonly as: string | null;
  /** The From header. Default: the account. */
  readonly from?: string;
  readonly text?: string;
  readonly html?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Omits the quoted message. */
  readonly bare?: boolean;
  /** Replaces the whole message. */
  readonly raw?: string;
}

/** People, their mail provider and Mandate's mailbox, all on real servers. */
export interface MailWorld {
  readonly dovecot: Dovecot;
  /** Receives Mandate's mails to people. */
  readonly people: SmtpInbox;
  /** The environment for a Mandate that uses these servers. */
  readonly env: Record<string, string>;
  /** Waits for the latest message to a person that matches `fits`. */
  letterTo(address: string, fits?: (message: TakenMessage) => boolean): Promise<TakenMessage>;
  /** Replies to a message like a mail client. */
  answer(letter: TakenMessage, reply: SentReply): Promise<void>;
  /** Sends a mail that is not a reply. */
  send(reply: SentReply & { readonly text: string }): Promise<void>;
  close(): Promise<void>;
}

export const MAIL_SECRET = Buffer.alloc(32, 5).toString('base64');
const MAILBOX = 'approvals@mandate.example';
export const AUTHSERV_ID = 'mx.mandate.example';

export async function startMailWorld(): Promise<MailWorld> {
  const dovecot = await startDovecot();
  const people = await startSmtpInbox();
  const receiving = await startReceivingServer(dovecot);

  const send = async (reply: SentReply, headers: Record<string, string>, quoted: string): Promise<void> => {
    const { as, from = as ?? 'nobody@elsewhere.example' } = reply;
    const envelope = { from: as ?? from.replace(/.*<|>.*/g, ''), to: MAILBOX };
    const transport = createTransport({
      host: '127.0.0.1',
      port: receiving.port,
      ignoreTLS: true,
      ...(as === null ? {} : { auth: { user: as, pass: 'theirs' } }),
    });
    await transport.sendMail({
      envelope,
      raw: reply.raw ?? `From: ${from}\r\n${await composed(reply, headers, quoted)}`,
    });
    transport.close();
  };

  return {
    dovecot,
    people,
    env: {
      MANDATE_SMTP_URL: people.url,
      MANDATE_MAIL_FROM: MAILBOX,
      MANDATE_MAIL_SECRET: MAIL_SECRET,
      MANDATE_IMAP_URL: dovecot.url,
      MANDATE_MAIL_AUTHSERV_ID: AUTHSERV_ID,
    },
    letterTo: (address, fits = () => true) =>
      until(`a message to ${address}`, () =>
        people.messages.findLast((message) => message.to.includes(address) && fits(message)),
      ),
    async answer(letter, reply) {
      const { messageId = '', references } = letter.parsed;
      const thread = [references ?? [], messageId].flat().join(' ');
      const quotation = (letter.parsed.text ?? '').replaceAll(/^/gm, '> ');
      await send(
        reply,
        { 'In-Reply-To': messageId, References: thread },
        reply.bare === true ? '' : `On Monday Mandate wrote:\r\n${quotation}`,
      );
    },
    send: (reply) => send(reply, {}, ''),
    async close() {
      await Promise.all([people.close(), receiving.close(), dovecot.remove()]);
    },
  };
}

/** Composes a message without its From header, which is added unchanged. */
async function composed(
  { text, html, headers: more }: SentReply,
  headers: Record<string, string>,
  quoted: string,
): Promise<string> {
  const { message: buffer } = await createTransport({ streamTransport: true, buffer: true }).sendMail({
    envelope: { from: MAILBOX, to: MAILBOX },
    to: MAILBOX,
    subject: 'Re: a request',
    ...(text === undefined ? {} : { text: `${text}\r\n\r\n${quoted}` }),
    ...(html === undefined ? {} : { html }),
    headers: { ...headers, ...more },
  });
  return Buffer.from(buffer as Uint8Array).toString();
}

/** Starts the server that receives mail for the mailbox. SPF passes for senders who log in and fails for all others. */
async function startReceivingServer(dovecot: Dovecot): Promise<{ port: number; close(): Promise<void> }> {
  const server = new SMTPServer({
    disabledCommands: ['STARTTLS'],
    authOptional: true,
    allowInsecureAuth: true,
    logger: false,
    onAuth: ({ username = '' }, _session, callback) => callback(null, { user: username }),
    onData(stream, session, callback) {
      const chunks: Uint8Array[] = [];
      stream.on('data', (chunk: Uint8Array) => void chunks.push(chunk));
      stream.on('end', () => {
        const { mailFrom } = session.envelope;
        const from = mailFrom === false ? '' : mailFrom.address;
        const result = session.user !== undefined && session.user === from ? 'pass' : 'fail';
        const top = `Return-Path: <${from}>\r\nAuthentication-Results: ${AUTHSERV_ID};\r\n spf=${result} smtp.mailfrom=${from}\r\n`;
        void (async () => {
          try {
            await dovecot.deliver(Buffer.concat([Buffer.from(top), ...chunks]));
            callback();
          } catch (error) {
            callback(error as Error);
          }
        })();
      });
    },
  });
  server.on('error', () => undefined);
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  return {
    port: (server.server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
      }),
  };
}
