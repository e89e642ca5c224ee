import { findSlackAccount, findSlackWorkspaceName } from '../../notifications/slack/channel.ts';
import { parsePhoneAddress } from '../../notifications/phone-address.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import type { Config } from '../../config/config.ts';
import { PHONE_CHANNEL } from '../../contract/notification.ts';
import { errorMessage } from '../../contract/text.ts';
import type { Store } from '../../store/open.ts';
import { withOptionalStore } from '../access/store.ts';
import { abbreviateNameList } from '../output.ts';
import { failureWithFix, passedCheck, unusedFeature, warningWithFix, type CheckOutcome } from './diagnosis.ts';
import { limitList } from '../../values/limit-list.ts';

export async function listLinkedPhones(config: Config): Promise<CheckOutcome> {
  const linked =
    (await withOptionalStore(config, ({ addresses }) => addresses.listForActivePeople(PHONE_CHANNEL))) ?? [];
  if (linked.length === 0) return unusedFeature('no phones are linked; link one with: mandate people phone PERSON');
  const servers = new Set(linked.map(({ address }) => new URL(parsePhoneAddress(address).server).hostname));
  return passedCheck(`${abbreviateNameList(linked.map(({ person }) => person))} via ${[...servers].join(', ')}`);
}

/** Checks the bot token, and finds the accounts of people. */
export async function checkSlack(config: Config): Promise<CheckOutcome> {
  const { slack } = config.notifications;
  if (slack === undefined) return unusedFeature('not configured (MANDATE_SLACK_BOT_TOKEN)');
  let workspace: string;
  try {
    workspace = await findSlackWorkspaceName(slack);
  } catch (error) {
    return failureWithFix(
      sanitizeError(errorMessage(error)),
      'check MANDATE_SLACK_BOT_TOKEN, and install the app in the workspace',
    );
  }
  const people = (await withOptionalStore(config, listActivePeople)) ?? [];
  const found: string[] = [];
  const missing: string[] = [];
  for (const { id, email } of people) {
    const account = email === null ? undefined : await findSlackAccount(slack, email);
    (account === undefined ? missing : found).push(id);
  }
  const detail = `workspace ${workspace}; found ${abbreviateNameList(found) || 'no accounts'}`;
  if (slack.appToken === undefined && slack.signingSecret === undefined) {
    return warningWithFix(
      `${detail}; the buttons in Slack messages do nothing`,
      'set MANDATE_SLACK_APP_TOKEN, or MANDATE_SLACK_SIGNING_SECRET if Slack sends button presses to mandate serve',
    );
  }
  if (missing.length === 0) return passedCheck(detail);
  const todo = 'set the email address that each person uses in Slack: mandate people change PERSON --email ADDRESS';
  return warningWithFix(`${detail}; no account for ${abbreviateNameList(missing)}`, todo);
}

/** Warns about failed deliveries that will be retried. */
export async function checkPendingRetries(config: Config): Promise<CheckOutcome> {
  const failing =
    (await withOptionalStore(config, ({ notifications }) => notifications.listDeliveriesAwaitingRetry())) ?? [];
  if (failing.length === 0) return passedCheck('no notifications are waiting to be retried');
  const reasons = [...new Set(failing.map(({ channel, error }) => `${channel}: ${error}`))];
  const detail = `${failing.length} failed ${failing.length === 1 ? 'delivery' : 'deliveries'} will be retried: ${limitList(reasons, 3).join(' ')}`;
  return warningWithFix(detail, 'check the channel, and see the failed attempts with: mandate calls');
}

async function listActivePeople({
  principals,
}: Store): Promise<{ readonly id: string; readonly email: string | null }[]> {
  return (await principals.list()).filter(({ kind, disabledAt }) => kind === 'person' && disabledAt === null);
}
