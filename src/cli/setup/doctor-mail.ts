import { createMailer } from '../../notifications/mailer.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { readIncomingMailSettings, readOutgoingMailSettings, type MailSettings } from '../../config/mail.ts';
import { trustsExchangeOnline } from '../../policy/reply/sender.ts';
import { failureWithFix, passedCheck, unusedFeature, warningWithFix, type CheckOutcome } from './diagnosis.ts';

/** A limit that a successful login doesn't reveal. */
interface Caveat {
  readonly detail: string;
  readonly todo: string;
}

const UNSIGNED_MAIL: Caveat = {
  detail:
    "Microsoft 365 doesn't sign email within an organization, so replies from the mailbox's own organization are refused",
  todo: "use a mailbox outside your approvers' organization, or have them decide in the web UI",
};

const EXPIRING_TOKEN: Caveat = {
  detail:
    "renewed refresh tokens are only kept in memory, so a restart loses the login once Microsoft's original token is 90 days old",
  todo: 'replace the refresh token in MANDATE_MAIL_OAUTH before it is 90 days old',
};

/** Tries the login at the mail server, without sending anything. */
export async function checkSmtpLogin(settings: MailSettings): Promise<CheckOutcome> {
  const outgoing = readOutgoingMailSettings(settings);
  if (outgoing === undefined) return unusedFeature('not configured (MANDATE_SMTP_URL)');
  const { host } = new URL(outgoing.smtpUrl);
  try {
    await createMailer(outgoing).verifyConnection();
  } catch (error) {
    return createMailFailure(
      `can't log in to the mail server ${host}`,
      error,
      adviseOnLogin('MANDATE_SMTP_URL', settings),
    );
  }
  return reportLogin(`sends as ${outgoing.from} through ${host}`, hasMicrosoftToken(settings) ? [EXPIRING_TOKEN] : []);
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
    return createMailFailure(`cannot open the mailbox at ${host}`, error, adviseOnLogin('MANDATE_IMAP_URL', settings));
  }
  const caveats: Caveat[] = [];
  if (trustsExchangeOnline(incoming.authservId)) caveats.push(UNSIGNED_MAIL);
  // With outgoing mail, its check has already said so.
  if (hasMicrosoftToken(settings) && settings.smtpUrl === undefined) caveats.push(EXPIRING_TOKEN);
  return reportLogin(`reads replies from ${host}, and trusts ${incoming.authservId} to authenticate senders`, caveats);
}

function hasMicrosoftToken({ oauth, authservId }: MailSettings): boolean {
  if (oauth === undefined) return false;
  if (oauth.tokenUrl.startsWith('https://login.microsoftonline.')) return true;
  return authservId !== undefined && trustsExchangeOnline(authservId);
}

function reportLogin(summary: string, caveats: readonly Caveat[]): CheckOutcome {
  if (caveats.length === 0) return passedCheck(summary);
  const details = [summary, ...caveats.map(({ detail }) => detail)];
  return warningWithFix(details.join('; '), caveats.map(({ todo }) => todo).join('; '));
}

function createMailFailure(summary: string, error: unknown, todo: string): CheckOutcome {
  const { responseText, message } = error as { responseText?: string; message?: string };
  return failureWithFix(`${summary}: ${sanitizeError(responseText ?? message ?? String(error))}`, todo);
}

function adviseOnLogin(variable: string, { oauth }: MailSettings): string {
  return oauth === undefined ? `check ${variable}` : `check MANDATE_MAIL_OAUTH and ${variable}`;
}
