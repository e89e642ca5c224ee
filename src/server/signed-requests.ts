import type { InteractionHandler } from '../notifications/slack/interaction.ts';
import type { Mandate } from '../client.ts';
import type { Config } from '../config/config.ts';
import type { GithubEvent } from '../contract/github-events.ts';

/** Handles button presses that Slack sends to the page. */
export interface SlackRequests extends InteractionHandler {
  readonly signingSecret: string;
}

/** Starts runs for events that GitHub sends to the page. */
export interface GithubEvents {
  /** The secret of the web hook on GitHub. Without it, every event is refused. */
  readonly secret: string | undefined;
  readonly rules: readonly GithubEvent[];
  readonly mandate: Pick<Mandate, 'start'>;
  /** The pipelines of the rules are validated against it. */
  readonly config: Config;
}
