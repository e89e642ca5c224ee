import {
  LOG_CHANNEL,
  MAIL_CHANNEL,
  PHONE_CHANNEL,
  SLACK_CHANNEL,
  type ConfiguredRoutes,
  type Priority,
} from '../contract/notification.ts';
import type { Channel } from './channel.ts';
import { createMailChannel } from './mail-channel.ts';
import type { MailCodeDeriver } from './mail-secret.ts';
import type { MailServer } from './mailer.ts';
import { createNtfyChannel, type NtfySetting } from './ntfy-channel.ts';
import type { SlackSetting } from './slack/web-api.ts';
import { createNamedSlackChannels, createSlackChannel } from './slack/channel.ts';
import { createWebhookChannel } from './webhook-channel.ts';
import type { WebhookSetting } from './webhook-setting.ts';
import { log } from '@temporalio/activity';

export interface ChannelSettings {
  readonly webhooks: readonly WebhookSetting[];
  /** Signs deliveries: `whsec_` and a key in base64. */
  readonly secret?: string | undefined;
  /** The host of the mail server. Undefined without mail. */
  readonly mail?: string | undefined;
  /** The mail server's login, for the role `worker`. */
  readonly mailServer?: MailServer | undefined;
  readonly isMailRead?: Channel['isListening'];
  /** The ntfy server of this deployment. Phones can be linked without one, over the public server. */
  readonly ntfy?: NtfySetting | undefined;
  readonly slack?: SlackSetting | undefined;
  /** Channels that replace those of the same name, so that a test notifies no real person. */
  readonly standIns?: readonly Channel[];
  /** Default channels for notifications to operators. */
  readonly defaults: readonly string[];
  /** Channels that get an outline of the alerts that go to `defaults`. */
  readonly outlinesTo?: readonly string[] | undefined;
  /** Routes of the configuration file, which override the defaults. */
  readonly routes?: ConfiguredRoutes | undefined;
  /** Channels for approvers. The list may be empty, because approvers also find requests in their inbox. */
  readonly approvals: ApprovalChannels;
}

export interface ApprovalChannels {
  readonly notify: readonly string[];
  /** The number of independent channels that a request needs, by priority. */
  readonly requireChannels: { readonly [P in Priority]?: number };
}

/** Settings for answers to messages, and for their links. */
export interface MessageSettings {
  readonly codes?: MailCodeDeriver | undefined;
  /** Signs the answers of all channels except mail. */
  readonly answerKey?: MailCodeDeriver | undefined;
  /** The address of Mandate's page, without a trailing slash. */
  readonly page?: string | undefined;
}

export interface Channels
  extends MessageSettings, Pick<ChannelSettings, 'defaults' | 'outlinesTo' | 'routes' | 'approvals'> {
  readonly byName: ReadonlyMap<string, Channel>;
  /** The host of each channel by name, without the log. */
  readonly hostsByChannel: { readonly [channel: string]: string };
}

/** Returns the host of each channel by name. Processes that send no messages know them too. */
function mapChannelsToHosts(settings: ChannelSettings): Readonly<Record<string, string | undefined>> {
  const { ntfy, slack, webhooks, mail, standIns = [] } = settings;
  return {
    [LOG_CHANNEL]: undefined,
    ...(ntfy && { [PHONE_CHANNEL]: new URL(ntfy.url).hostname }),
    ...(slack && Object.fromEntries(listSlackNames(slack).map((name) => [name, new URL(slack.url).hostname]))),
    ...Object.fromEntries(webhooks.map(({ name, url }) => [name, new URL(url).hostname])),
    ...(mail !== undefined && { [MAIL_CHANNEL]: mail }),
    ...Object.fromEntries(standIns.map(({ name, host }) => [name, host])),
  };
}

function listSlackNames({ namedChannels = [] }: SlackSetting): string[] {
  return [SLACK_CHANNEL, ...namedChannels.map(({ name }) => name)];
}

/**
 * To add a channel, add it here and to {@link mapChannelsToHosts}. If two channels have the same name, the later one
 * counts, because webhooks can have any name.
 */
export function openChannels(settings: ChannelSettings): Channels['byName'] {
  const { ntfy, slack, webhooks, secret, mailServer, isMailRead, standIns = [] } = settings;
  const channels = [
    logChannel,
    createNtfyChannel(ntfy),
    ...(slack === undefined ? [] : [createSlackChannel(slack), ...createNamedSlackChannels(slack)]),
    ...webhooks.map((webhook) => createWebhookChannel(webhook, secret)),
    ...(mailServer === undefined ? [] : [createMailChannel(mailServer, isMailRead)]),
    ...standIns,
  ];
  return new Map(channels.map((channel) => [channel.name, channel]));
}

/** Returns the names of the configured channels, including the log. */
export function listChannelNames(settings: ChannelSettings): readonly string[] {
  return Object.keys(mapChannelsToHosts(settings));
}

/** Returns undefined if all of these channels are configured. */
export function explainUnknownChannels(names: readonly string[], settings: ChannelSettings): string | undefined {
  const known = listChannelNames(settings);
  const unknown = [...new Set(names)].filter((name) => !known.includes(name));
  if (unknown.length === 0) return undefined;
  const advice = unknown.includes(MAIL_CHANNEL)
    ? 'For mail, set MANDATE_SMTP_URL'
    : 'Add it to MANDATE_NOTIFY_WEBHOOKS or MANDATE_SLACK_CHANNELS';
  return `The notification channel ${unknown.join(', ')} is not configured; configured: ${known.join(', ')}. ${advice}, or use another channel.`;
}

/** Otherwise one department's messages would silently go to the other channel of that name. */
function requireDistinctNames({ slack, webhooks }: ChannelSettings): void {
  const names = [...(slack?.namedChannels ?? []), ...webhooks].map(({ name }) => name);
  const repeated = names.find((name, index) => names.indexOf(name) !== index);
  if (repeated === undefined) return;
  throw new Error(
    `Two channels are named ${repeated}. Rename one in MANDATE_SLACK_CHANNELS or MANDATE_NOTIFY_WEBHOOKS.`,
  );
}

/** Creates the configured channels. Throws if the settings are invalid, so that a mistake is noticed at the start. */
export function createChannels(settings: ChannelSettings, messages: MessageSettings = {}): Channels {
  const { webhooks, secret, defaults, outlinesTo, approvals, routes = {} } = settings;
  requireDistinctNames(settings);
  const hosts = mapChannelsToHosts(settings);
  const known = Object.keys(hosts);
  const unknown = explainUnknownChannels([...defaults, ...approvals.notify, ...Object.values(routes).flat()], settings);
  if (unknown !== undefined) throw new Error(unknown);
  if (defaults.length === 0)
    throw new Error(`No channel is set in "alerts". Name at least one of: ${known.join(', ')}.`);
  if (secret === undefined && webhooks.some(({ format }) => format === undefined)) {
    throw new Error(
      'MANDATE_NOTIFY_WEBHOOKS needs MANDATE_NOTIFY_SECRET to sign messages; create the secret with: echo whsec_$(openssl rand -base64 32)',
    );
  }
  const knownHosts = Object.fromEntries(
    Object.entries(hosts).filter(([, host]) => host !== undefined),
  ) as Channels['hostsByChannel'];
  requireEnoughChannels(approvals, knownHosts);
  return {
    ...messages,
    byName: openChannels(settings),
    defaults,
    outlinesTo,
    routes,
    approvals,
    hostsByChannel: knownHosts,
  };
}

export function countIndependentChannels(channels: readonly string[], hosts: Channels['hostsByChannel']): number {
  return new Set(channels.flatMap((name) => hosts[name] ?? [])).size;
}

function requireEnoughChannels({ requireChannels }: ApprovalChannels, hosts: Channels['hostsByChannel']): void {
  const available = countIndependentChannels(Object.keys(hosts), hosts);
  for (const [priority, required] of Object.entries(requireChannels)) {
    if (required <= available) continue;
    throw new Error(
      `approvals.requireChannels: requests with priority ${priority} need ${required} independent channels, but only ${available} ${available === 1 ? 'is' : 'are'} configured. Configure more channels, or lower the number.`,
    );
  }
}

/** Writes each notification as one structured line to the worker's log, on standard error. */
export const logChannel: Channel = {
  name: LOG_CHANNEL,
  shared: true,
  async send({ notification: { message, ...rest }, time }) {
    // Nested in one field, so that a notification cannot overwrite other fields of the log.
    log.warn(message, { notification: { ...rest, time } });
    return undefined;
  },
};
