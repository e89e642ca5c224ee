import { createMailer } from '../../notifications/mailer.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { readIncomingMailSettings, readOutgoingMailSettings, type MailSettings } from '../../config/mail.ts';
import { failureWithFix, passedCheck, unusedFeature, type CheckOutcome } from './diagnosis.ts';

/** Tries the login at the mail server, without sending anything. */
export async function checkSmtpLogin(settings: MailSettings): Promise<CheckOutcome> {
  const outgoing = readOutgoingMailSettings(settings);
  if (outgoing === undefined) return unusedFeature('not configured (MANDATE_SMTP_URL)');
  const { host } = new URL(outgoing.smtpUrl);
  try {
    await createMailer(outgoing).verifyConnection();
  } catch (error) {
    return createMailFailure(`login failed at the mail server ${host}`, error, 'check MANDATE_SMTP_URL');
  }
  return passedCheck(`sends as ${outgoing.from} through ${host}`);
}

/** Opens the mailbox, without reading or marking anything. */
export async function checkImapLogin(settings: MailSettings): Promise<CheckOutcome> {
  const incoming = readIncomingMailSettings(settings);
  if (incoming === undefined) return unusedFeature('not configured (MANDATE_IMAP_URL)');
  const { host } = new URL(incoming.url);
  try {
    // Loaded here, because the library is large.
    const { testMailboxConnection } = await import('../../mailbox/mailbox.ts');
    await testMailboxConnection(incoming);
  } catch (error) {
    return createMailFailure(`cannot open the mailbox at ${host}`, error, 'check MANDATE_IMAP_URL');
  }
  return passedCheck(
    `Mandate reads the mailbox at ${host}; the mail server ${incoming.authservId} authenticates the senders`,
  );
}

function createMailFailure(summary: string, error: unknown, todo: string): CheckOutcome {
  const { responseText, message } = error as { responseText?: string; message?: string };
  return failureWithFix(`${summary}: ${sanitizeError(responseText ?? message ?? String(error))}`, todo);
}
