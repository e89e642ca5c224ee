import { z } from 'zod';
import { ChannelName, LOG_CHANNEL, MAIL_CHANNEL, PHONE_CHANNEL, SLACK_CHANNEL } from '../../contract/notification.ts';
import { Listed } from '../../lib/http/setting.ts';

export const SlackChannelId = z
  .string()
  .regex(
    /^[CG][A-Z0-9]{2,}$/,
    'the channel must be the id that Slack shows in the channel details, such as C0123456789',
  );

export interface NamedSlackChannel {
  readonly name: string;
  readonly id: string;
}

const BUILT_IN: readonly string[] = [LOG_CHANNEL, MAIL_CHANNEL, PHONE_CHANNEL, SLACK_CHANNEL];

const Entry = z.tuple(
  [
    ChannelName.refine((name) => !BUILT_IN.includes(name), `must be a channel name other than ${BUILT_IN.join(', ')}`),
    SlackChannelId,
  ],
  'must be a name and the ID of a Slack channel, separated by a space',
);

/** The setting of further Slack channels: `NAME ID,NAME ID`. */
export const NamedSlackChannels = Listed.transform((entries) => entries.map((entry) => entry.split(/\s+/)))
  .pipe(z.array(Entry))
  .transform((entries) => entries.map(([name, id]): NamedSlackChannel => ({ name, id })));
