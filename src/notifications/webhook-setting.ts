import { z } from 'zod';
import { Listed } from '../lib/http/setting.ts';
import { ChannelName, LOG_CHANNEL, MAIL_CHANNEL } from '../contract/notification.ts';
import { discordWebhook } from './discord-webhook.ts';
import { slackWebhook } from './slack-webhook.ts';
import { teamsWebhook } from './teams-webhook.ts';
import type { WebhookFormat } from './webhook-format.ts';

/** Chat services with their own format. All other addresses receive signed CloudEvents. */
const FORMATS: readonly WebhookFormat[] = [slackWebhook, teamsWebhook, discordWebhook];

export interface WebhookSetting {
  readonly name: string;
  readonly url: string;
  readonly format?: WebhookFormat | undefined;
}

const PREFIX = new RegExp(`^(${FORMATS.map(({ name }) => name).join('|')})\\+(?=https?:)`);
const URL_FORM = z.url({ protocol: /^https?$/ });

const Address = z
  .string()
  .refine(
    (text) => URL_FORM.safeParse(text.replace(PREFIX, '')).success,
    'must be the address of a webhook and begin with http:// or https://',
  );

const Entry = z.tuple(
  [
    ChannelName.refine(
      (name) => name !== LOG_CHANNEL && name !== MAIL_CHANNEL,
      `must be a channel name other than ${LOG_CHANNEL} and ${MAIL_CHANNEL}, which are built-in channels`,
    ),
    Address,
  ],
  'must be the name of a channel and its address, separated by a space',
);

/** The setting of the webhook channels: `NAME URL,NAME URL`. */
export const WebhookChannels = Listed.transform((entries) => entries.map((entry) => entry.split(/\s+/)))
  .pipe(z.array(Entry))
  .transform((entries) => entries.map(([name, address]) => toWebhookSetting(name, address)))
  .refine(
    (channels) => new Set(channels.map(({ name }) => name)).size === channels.length,
    'names a channel twice; remove one of the entries',
  );

function toWebhookSetting(name: string, address: string): WebhookSetting {
  const prefix = PREFIX.exec(address)?.[1];
  const url = address.replace(PREFIX, '');
  const format = FORMATS.find((each) =>
    prefix === undefined ? each.isServiceUrl(new URL(url)) : each.name === prefix,
  );
  return { name, url, ...(format === undefined ? {} : { format }) };
}
