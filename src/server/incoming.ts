import type { Client } from '@temporalio/client';
import { createMailCodeDeriver } from '../notifications/mail-secret.ts';
import { createSlackApi } from '../notifications/slack/web-api.ts';
import { startReplyWorkflowForAnswer } from '../activities/reply/take-answer.ts';
import type { Mandate } from '../client.ts';
import type { Config } from '../config/config.ts';
import { SLACK_CHANNEL } from '../contract/notification.ts';
import { readEventPipeline } from '../pipeline/event-pipeline.ts';
import type { Store } from '../store/open.ts';
import type { ServerOptions } from './routes.ts';

interface Opened {
  readonly client: Client;
  readonly mandate: Mandate;
  readonly store: Store;
}

/** Returns the configured handlers of signed requests from other services. Throws if an event could not start its run. */
export async function createIncomingOptions(
  config: Config,
  { client, mandate, store }: Opened,
): Promise<Pick<ServerOptions, 'slack' | 'github'>> {
  const { slack } = config.notifications;
  const { githubSecret: secret, github: rules } = config.events;
  if (secret !== undefined && rules.length > 0) {
    const saved = await store.accessSettings.listEventPipelines();
    for (const rule of rules) await readEventPipeline(rule, config, saved);
  }
  const github = secret === undefined && rules.length === 0 ? undefined : { secret, rules, mandate, config };
  if (slack?.signingSecret === undefined) return { github };
  const answerKey = createMailCodeDeriver(await store.addresses.ensureSigningSecret());
  return {
    github,
    slack: {
      signingSecret: slack.signingSecret,
      call: createSlackApi(slack.url, slack.botToken),
      async onAnswer(answer) {
        await startReplyWorkflowForAnswer(SLACK_CHANNEL, answer, { client, store, answerKey });
      },
    },
  };
}
