import { z } from 'zod';
import { tryParseJson } from '../../contract/json.ts';
import { parseRetryAfterSeconds } from '../../lib/http/retry-after.ts';
import { sendHttpRequest } from '../../lib/http/api.ts';
import { TryLater, Undeliverable } from '../channel.ts';
import type { NamedSlackChannel } from './channel-setting.ts';

export interface SlackSetting {
  /** Without a trailing slash. */
  readonly url: string;
  readonly botToken: string;
  /** For Socket Mode, which needs no public address. */
  readonly appToken?: string | undefined;
  /** Verifies requests that Slack sends to the page if Socket Mode is not used. */
  readonly signingSecret?: string | undefined;
  /** The id of a channel for all requests. Default: direct messages. */
  readonly channel?: string | undefined;
  /** Further shared channels, which routes and pipelines refer to by name. */
  readonly namedChannels?: readonly NamedSlackChannel[];
}

/** Calls a method of Slack's Web API. Lists and objects are sent as JSON. */
export type SlackCall = (
  method: string,
  args: Readonly<Record<string, unknown>>,
  signal: AbortSignal,
) => Promise<SlackAnswer>;

const SlackAnswer = z.looseObject({
  ok: z.boolean(),
  error: z.string().optional(),
  channel: z.unknown().optional(),
  ts: z.string().optional(),
  url: z.string().optional(),
  team: z.string().optional(),
  user: z.unknown().optional(),
});
export type SlackAnswer = z.infer<typeof SlackAnswer>;

/** Thrown if Slack refuses a call. `code` is Slack's name for the reason. */
export class SlackRefusal extends Error {
  override readonly name = 'SlackRefusal';
  readonly code: string;

  constructor(method: string, code: string) {
    super(`Slack refused ${method}: ${code}.`);
    this.code = code;
  }
}

// Errors that no retry can fix. Others, such as a removed app, can be corrected while a request is open.
const FINAL = new Set([
  'invalid_blocks',
  'invalid_blocks_format',
  'msg_blocks_too_long',
  'msg_too_long',
  'user_not_found',
]);

export function createSlackApi(url: string, token: string): SlackCall {
  return async (method, args, signal) => {
    const body = new URLSearchParams();
    for (const [name, value] of Object.entries(args)) {
      if (value !== undefined) body.set(name, typeof value === 'string' ? value : JSON.stringify(value));
    }
    const headers = {
      authorization: `Bearer ${token}`,
      'content-type': 'application/x-www-form-urlencoded; charset=utf-8',
      'user-agent': 'mandate',
    };
    const { status, header, text } = await sendHttpRequest(`${url}/${method}`, {
      method: 'POST',
      headers,
      body: body.toString(),
      signal,
    });
    if (status === 429)
      throw new TryLater(
        `Slack is rate limiting ${method}. Mandate will try again later.`,
        parseRetryAfterSeconds(header('retry-after'), Date.now()) ?? 1,
      );
    const answer = SlackAnswer.safeParse(tryParseJson(text)).data;
    if (answer === undefined) throw new Error(`Slack answered ${method} with ${status}.`);
    if (answer.ok) return answer;
    const refusal = new SlackRefusal(method, answer.error ?? 'unknown_error');
    throw FINAL.has(refusal.code) ? new Undeliverable(refusal.message, { cause: refusal }) : refusal;
  };
}
