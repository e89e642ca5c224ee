import { z } from 'zod';
import type { MailOauth } from '../notifications/mail-oauth.ts';
import { EmailAddress } from '../contract/approval/principal.ts';
import { BadConfiguration } from './configuration-errors.ts';

/** Settings for sending mail. */
export interface OutgoingMail {
  readonly smtpUrl: string;
  readonly from: string;
  readonly secret: string;
  readonly oauth: MailOauth | undefined;
}

/** Settings for reading answers by mail. */
export interface IncomingMail {
  /** Address of the mailbox, with its user and password. */
  readonly url: string;
  readonly authservId: string;
  readonly secret: string;
  readonly oauth: MailOauth | undefined;
}

/**
 * Returns the settings for sending mail, or undefined if none is set. Throws {@link BadConfiguration} if some are
 * missing.
 */
export function readOutgoingMailSettings({ smtpUrl, from, secret, oauth }: MailSettings): OutgoingMail | undefined {
  if (smtpUrl === undefined && from === undefined) return undefined;
  if (smtpUrl !== undefined && from !== undefined && secret !== undefined) return { smtpUrl, from, secret, oauth };
  throw incompleteMailError('Outgoing email', {
    MANDATE_SMTP_URL: smtpUrl,
    MANDATE_MAIL_FROM: from,
    MANDATE_MAIL_SECRET: secret,
  });
}

/**
 * Returns the settings for reading mail, or undefined if none is set. Throws {@link BadConfiguration} if some are
 * missing.
 */
export function readIncomingMailSettings({
  imapUrl: url,
  authservId,
  secret,
  oauth,
}: MailSettings): IncomingMail | undefined {
  if (url === undefined && authservId === undefined) return undefined;
  if (url !== undefined && authservId !== undefined && secret !== undefined) return { url, authservId, secret, oauth };
  throw incompleteMailError('Incoming email', {
    MANDATE_IMAP_URL: url,
    MANDATE_MAIL_AUTHSERV_ID: authservId,
    MANDATE_MAIL_SECRET: secret,
  });
}

const Secret = z
  .string()
  .regex(
    /^[A-Za-z0-9+/]{43,}={0,2}(?:, *[A-Za-z0-9+/]{43,}={0,2})*$/,
    'the mail secret must be at least 32 bytes in base64; create a secret with: openssl rand -base64 32',
  );

const Oauth = z
  .string()
  .regex(/^\s*https?:\/\/\S+(?:\s+\S+){2,3}\s*$/, 'the value must be TOKEN_URL CLIENT_ID REFRESH_TOKEN [CLIENT_SECRET]')
  .transform((text): MailOauth => {
    const [tokenUrl = '', clientId = '', refreshToken = '', clientSecret] = text.trim().split(/\s+/);
    return { tokenUrl, clientId, refreshToken, clientSecret };
  });

/** Environment variables for mail. The functions above check which of them are required together. */
export const MAIL_VARIABLES = {
  MANDATE_SMTP_URL: z
    .url({ protocol: /^smtps?$/, error: 'the mail server URL must be smtp://... or smtps://...' })
    .optional(),
  MANDATE_MAIL_FROM: EmailAddress.optional(),
  MANDATE_MAIL_SECRET: Secret.optional(),
  MANDATE_IMAP_URL: z
    .url({
      protocol: /^imaps?$/,
      error: 'the mailbox URL must be imap://user:password@host:port/MAILBOX, or imaps://...',
    })
    .optional(),
  MANDATE_MAIL_OAUTH: Oauth.optional(),
  MANDATE_MAIL_AUTHSERV_ID: z
    .string()
    .regex(/^[^\s;"()]+$/, 'the value must be the name of the mail server that checks senders, such as mx.example.org')
    .optional(),
};

/** Mail settings, of which some may be missing. */
export interface MailSettings {
  readonly smtpUrl: string | undefined;
  readonly from: string | undefined;
  readonly secret: string | undefined;
  readonly imapUrl: string | undefined;
  readonly authservId: string | undefined;
  readonly oauth: MailOauth | undefined;
}

function incompleteMailError(feature: string, needed: Readonly<Record<string, string | undefined>>): BadConfiguration {
  const missing = Object.entries(needed).flatMap(([name, value]) => (value === undefined ? [name] : []));
  return new BadConfiguration(
    `${feature} is only partly configured; missing: ${missing.join(', ')}. Set all of ${Object.keys(needed).join(', ')}, or none; see docs/guides/notifications.md.`,
  );
}
