import { z } from 'zod';
import { BUILT_IN_UNDO } from '../contract/dispatch/kinds.ts';
import { canonicalize, canCanonicalize } from '../contract/canonical.ts';
import { JsonValue, tryParseJson } from '../contract/json.ts';
import { classifyHttp } from '../policy/classify/http.ts';
import { normalizeUrl } from '../policy/standing-approval/target-pattern.ts';
import type { BuiltInDefinition } from './kind.ts';
import { requireCertainRefusal, sendEffect } from './refusal.ts';
import { sendHttpRequest } from '../lib/http/api.ts';
import { signWebhook } from '../lib/sign-webhook.ts';

// Many receivers limit the size of a request, and Standard Webhooks recommends small ones.
const MAX_BODY_BYTES = 256 * 1024;

const Target = z.strictObject({
  url: z
    .string()
    .max(2_000)
    // URL parsers drop tabs and line breaks, so approvers would see another address than the one used.
    .regex(/^[^\s\p{Cc}\p{Cf}]*$/u, 'the address must not contain spaces, control or format characters')
    .pipe(z.url({ protocol: /^https?$/ }))
    .refine(isUrlWithoutCredentials, 'the address must not contain a user name or password')
    .refine((url) => normalizeUrl(url) === url, {
      error: ({ input }) => `the address must be written in its normalized form, ${normalizeUrl(String(input))}`,
    }),
});
const Payload = z.strictObject({
  body: JsonValue.refine(
    (body) => canCanonicalize(body) && Buffer.byteLength(canonicalize(body)) <= MAX_BODY_BYTES,
    `the body must have at most ${MAX_BODY_BYTES} bytes as canonical JSON`,
  ),
});

// Receivers of forms redirect after success, so these statuses do not mean that nothing happened.
const ANSWERS_TO_FORMS = new Set([302, 303, 304]);

/**
 * A signed POST (Standard Webhooks 1.0.0) to an address that the executor allows. Its delivery id is the draft's id.
 */
export const webhook: BuiltInDefinition<z.infer<typeof Target>, z.infer<typeof Payload>> = {
  description: 'Sends JSON to a URL in a signed POST request.',
  undo: BUILT_IN_UNDO.webhook,
  target: Target,
  payload: Payload,
  summarize: ({ url }) => `POST to ${url}`,
  provider: ({ url }) => new URL(url).origin,
  nonDelegable: ({ url }, { body }) => classifyHttp({ method: 'POST', url, body }),
  async check({ target: { url }, settings: { webhookUrls, webhookSecret } }) {
    if (!webhookUrls.some((allowed) => isUrlCoveredBy(allowed, url))) {
      // The path of a webhook can be secret.
      const listed = new Set(webhookUrls.map((allowed) => `${new URL(allowed).origin}/...`));
      return `The executor may not send to ${url}. Add it to MANDATE_WEBHOOK_URLS (now: ${[...listed].join(', ') || 'none'}).`;
    }
    return webhookSecret === undefined
      ? 'The executor cannot sign webhooks. Set MANDATE_WEBHOOK_SECRET in its environment to whsec_ and at least 24 bytes in base64.'
      : undefined;
  },
  async execute({ draft, target: { url }, payload, settings, signal }) {
    const body = canonicalize(payload.body);
    const headers = {
      'content-type': 'application/json',
      ...signWebhook(settings.webhookSecret ?? '', draft.id, body),
    };
    const what = `POST to ${url}`;
    const sent = await sendEffect(what, () =>
      sendHttpRequest(url, { method: 'POST', headers, body, signal, isBodyIgnored: true }),
    );
    if ('failed' in sent) return sent;
    const { status, header } = sent.answer;
    if (status >= 200 && status < 300) return { happened: { url, deliveryId: draft.id, status } };
    if (ANSWERS_TO_FORMS.has(status)) {
      throw new Error(
        `${what}: the server answered ${status} (the effect may have happened). Check at the server whether it happened.`,
      );
    }
    return requireCertainRefusal(what, { status, header, data: undefined, said: '' });
  },
  async lookUp(context) {
    // The allowed addresses may have changed since the delivery.
    const obstacle = await webhook.check(context);
    if (obstacle !== undefined) return { unknown: obstacle };
    const { draft, target, settings, signal } = context;
    const { url } = target;
    // A separate id, so that a receiver that drops duplicates does not confuse the query with the delivery.
    const headers = {
      ...signWebhook(settings.webhookSecret ?? '', `lookup_${draft.id}`, ''),
      'webhook-lookup': draft.id,
    };
    const { status, header, text } = await sendHttpRequest(url, { method: 'GET', headers, signal });
    // Required in a header and in the body, because some receivers give every request the same answer, or echo it.
    const yes = z.object({ delivery: z.literal(draft.id), delivered: z.literal(true) }).safeParse(tryParseJson(text));
    if (status === 200 && header('webhook-lookup') === draft.id && yes.success) {
      return { happened: { url, deliveryId: draft.id } };
    }
    return {
      unknown: `The receiver did not confirm delivery ${draft.id}: it answered ${status}. Check at the receiver whether the delivery arrived.`,
    };
  },
};

/** Returns whether an address has the same origin as an allowed one, and the same path or one below it. */
function isUrlCoveredBy(allowed: string, url: string): boolean {
  const [list, given] = [new URL(allowed), new URL(url)];
  if (list.origin !== given.origin) return false;
  if (given.pathname === list.pathname) return true;
  const folder = list.pathname.endsWith('/') ? list.pathname : `${list.pathname}/`;
  return given.pathname.startsWith(folder) && hasNoPathTraversal(given.pathname.slice(folder.length));
}

/**
 * Returns whether no receiver can read the path as one to a folder above. Many decode a path first, and some cut it at
 * `;`.
 */
function hasNoPathTraversal(path: string): boolean {
  try {
    return path
      .split('/')
      .map(decodeURIComponent)
      .every((segment) => !/[/\\]|^\.\.?(;|$)/.test(segment));
  } catch {
    return false;
  }
}

function isUrlWithoutCredentials(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { username, password } = new URL(text);
  return username === '' && password === '';
}
