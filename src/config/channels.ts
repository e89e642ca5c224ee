import { z } from 'zod';
import type { NtfySetting } from '../notifications/ntfy-channel.ts';
import { NamedSlackChannels, SlackChannelId } from '../notifications/slack/channel-setting.ts';
import type { SlackSetting } from '../notifications/slack/web-api.ts';
import { AccessToken, BaseUrl } from '../lib/http/setting.ts';

/** Settings of ntfy, Slack and GitHub. */
export const CHANNEL_VARIABLES = {
  MANDATE_NTFY_URL: BaseUrl.optional(),
  MANDATE_NTFY_TOKEN: AccessToken.optional(),
  MANDATE_SLACK_BOT_TOKEN: z.string().startsWith('xoxb-', 'a Slack bot token must begin with xoxb-').optional(),
  MANDATE_SLACK_APP_TOKEN: z.string().startsWith('xapp-', 'a Slack app-level token must begin with xapp-').optional(),
  MANDATE_SLACK_SIGNING_SECRET: z.string().min(16).optional(),
  MANDATE_SLACK_CHANNEL: SlackChannelId.optional(),
  MANDATE_SLACK_CHANNELS: NamedSlackChannels.default([]),
  MANDATE_GITHUB_STATUS_TOKEN: AccessToken.optional(),
  MANDATE_GITHUB_EVENTS_SECRET: z.string().min(16).optional(),
  MANDATE_SLACK_URL: BaseUrl.default('https://slack.com/api'),
};

/** The secrets among these settings, and the worker roles that may read each. */
export const CHANNEL_SECRETS = {
  MANDATE_NTFY_TOKEN: ['worker'],
  // The executor checks channel names when routes change.
  MANDATE_SLACK_BOT_TOKEN: ['worker', 'executor'],
  MANDATE_SLACK_APP_TOKEN: ['worker'],
  // Read only by the page, which is not a worker role.
  MANDATE_SLACK_SIGNING_SECRET: [],
  MANDATE_GITHUB_EVENTS_SECRET: [],
  MANDATE_GITHUB_STATUS_TOKEN: ['worker'],
} as const;

type ChannelVariables = z.infer<z.ZodObject<typeof CHANNEL_VARIABLES>>;

export function toChannelSettings(variables: ChannelVariables): {
  readonly ntfy: NtfySetting | undefined;
  readonly slack: SlackSetting | undefined;
} {
  const { MANDATE_NTFY_URL: ntfyUrl, MANDATE_SLACK_BOT_TOKEN: botToken } = variables;
  return {
    ntfy: ntfyUrl === undefined ? undefined : { url: ntfyUrl, token: variables.MANDATE_NTFY_TOKEN },
    slack:
      botToken === undefined
        ? undefined
        : {
            url: variables.MANDATE_SLACK_URL,
            botToken,
            appToken: variables.MANDATE_SLACK_APP_TOKEN,
            signingSecret: variables.MANDATE_SLACK_SIGNING_SECRET,
            channel: variables.MANDATE_SLACK_CHANNEL,
            namedChannels: variables.MANDATE_SLACK_CHANNELS,
          },
  };
}
