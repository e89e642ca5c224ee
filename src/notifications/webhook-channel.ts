import { Action } from '../contract/action.ts';
import type { JsonObject } from '../contract/json.ts';
import { isLongPlan, outlinePlan } from '../policy/plan/long-plan.ts';
import { parseRetryAfterSeconds } from '../lib/http/retry-after.ts';
import { sendHttpRequest } from '../lib/http/api.ts';
import { TryLater, Undeliverable, type Channel, type Message } from './channel.ts';
import type { WebhookSetting } from './webhook-setting.ts';
import { signWebhook } from '../lib/sign-webhook.ts';

// Chat services use these statuses for deleted addresses and invalid messages.
const FINAL_IN_CHATS = [400, 404, 410, 413];
// In Standard Webhooks, 410 means that the receiver wants no more messages. Other failures can be corrected.
const FINAL = [410];

/**
 * Creates a channel that posts to an address, in the format of its chat service or as a CloudEvent signed with Standard
 * Webhooks.
 */
export function createWebhookChannel({ name, url, format }: WebhookSetting, secret: string | undefined): Channel {
  const address = new URL(url);
  for (const [parameter, value] of Object.entries(format?.query ?? {})) address.searchParams.set(parameter, value);
  return {
    name,
    host: address.hostname,
    shared: true,
    async send(message, signal) {
      const request =
        format === undefined
          ? createSignedRequest(message, secret ?? '')
          : createJsonRequest(format.createBody(message));
      // The body is read only if it contains the status.
      const isBodyIgnored = format?.findHttpStatus === undefined;
      const headers = { ...request.headers, 'user-agent': format?.userAgent ?? 'mandate' };
      const answer = await sendToChannel(name, address.href, {
        method: 'POST',
        ...request,
        headers,
        signal,
        isBodyIgnored,
      });
      const status = format?.findHttpStatus?.(answer.text) ?? answer.status;
      if (status >= 200 && status < 300) return undefined;
      const refusal = `Channel ${name} answered ${status}.`;
      if ((format === undefined ? FINAL : FINAL_IN_CHATS).includes(status)) throw new Undeliverable(refusal);
      const seconds = parseRetryAfterSeconds(answer.header('retry-after'), Date.now());
      throw seconds === undefined ? new Error(refusal) : new TryLater(refusal, seconds);
    },
  };
}

interface Request {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

function createJsonRequest(body: object): Request {
  return { headers: { 'content-type': 'application/json; charset=utf-8' }, body: JSON.stringify(body) };
}

function createSignedRequest(message: Message, secret: string): Request {
  const body = createCloudEvent(message);
  return {
    headers: {
      'content-type': 'application/cloudevents+json; charset=utf-8',
      ...signWebhook(secret, message.id, body),
    },
    body,
  };
}

/** Returns a notification as a CloudEvents 1.0 event in structured JSON. */
function createCloudEvent({ notification, time }: Message): string {
  const { id, class: its, run, subject, agent, message, severity, priority, to } = notification;
  const details = outlineLongPlan(notification.details);
  return JSON.stringify({
    specversion: '1.0',
    id,
    source: `/mandate/runs/${encodeURIComponent(run)}`,
    type: `mandate.${its}`,
    time,
    subject,
    datacontenttype: 'application/json',
    data: { class: its, run, agent, subject, message, details, severity, priority, to },
  });
}

/** Many receivers refuse a body of several megabytes. */
function outlineLongPlan(details: JsonObject): JsonObject {
  const { data: action } = Action.safeParse(details['action']);
  return action !== undefined && isLongPlan(action) ? { ...details, action: outlinePlan(action) } : details;
}

async function sendToChannel(
  name: string,
  url: string,
  request: Parameters<typeof sendHttpRequest>[1],
): ReturnType<typeof sendHttpRequest> {
  try {
    return await sendHttpRequest(url, request);
  } catch (error) {
    // The error's message may contain the address, which can be secret.
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'no answer';
    throw new Error(
      `Channel ${name} could not be reached: ${code}. Check the address of the channel in MANDATE_NOTIFY_WEBHOOKS.`,
      { cause: error },
    );
  }
}
