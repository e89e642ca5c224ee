import { handleInteraction } from '../notifications/slack/interaction.ts';
import { tryParseJson } from '../contract/json.ts';
import type { Page } from './routes.ts';
import { isSignedWith } from './is-same-secret.ts';
import type { SlackRequests } from './signed-requests.ts';

// Slack recommends refusing older requests, which may be replayed.
const MAX_AGE_SECONDS = 300;

/** Adds the route for signed button presses from Slack. Without a public address, Socket Mode replaces it. */
export function addSlackRoute(app: Page, slack: SlackRequests | undefined): void {
  if (slack === undefined) return;
  app.post('/channels/slack', async (context) => {
    const body = await context.req.text();
    const timestamp = context.req.header('x-slack-request-timestamp') ?? '';
    const signature = context.req.header('x-slack-signature') ?? '';
    if (!isSignedBySlack(slack.signingSecret, { timestamp, signature, body }, Date.now()))
      return context.body(null, 401);
    await handleInteraction(tryParseJson(new URLSearchParams(body).get('payload') ?? ''), slack);
    return context.body(null, 200);
  });
}

interface SignedRequest {
  readonly timestamp: string;
  readonly signature: string;
  readonly body: string;
}

export function isSignedBySlack(secret: string, { timestamp, signature, body }: SignedRequest, nowMs: number): boolean {
  const ageSeconds = Math.abs(nowMs / 1_000 - Number(timestamp));
  if (!/^\d+$/.test(timestamp) || ageSeconds > MAX_AGE_SECONDS) return false;
  return isSignedWith(secret, 'v0=', `v0:${timestamp}:${body}`, signature);
}
