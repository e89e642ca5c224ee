import { z } from 'zod';
import type { JsonObject } from '../../contract/json.ts';
import type { LookUpResult } from '../define-kind.ts';
import { parseSafeUrl } from '../../lib/http/answer.ts';
import type { ProviderApi } from '../../lib/http/api.ts';

interface Post {
  readonly network: string;
  readonly account: string;
  readonly text: string;
  /** The earliest start of the attempt. */
  readonly notBefore: string;
}

const Id = z.string().regex(/^[A-Za-z0-9_-]{1,100}$/);
const Status = z.object({ id: Id, url: z.unknown(), uri: z.unknown() });
const Listed = Status.extend({
  created_at: z.string(),
  application: z.object({ name: z.string() }).nullish(),
});
type Listed = z.infer<typeof Listed>;

// Mastodon's maximum page size. A person searches more posts faster.
const PAGE = 40;

/**
 * Finds the account's status with this text that was created through the executor's application since the attempt
 * started. People who post the same text use another application. Two matches prove nothing.
 */
export async function lookUpUniquePost(mastodon: ProviderApi, post: Post, signal: AbortSignal): Promise<LookUpResult> {
  const me = await requestData(mastodon, '/api/v1/accounts/verify_credentials', z.object({ id: Id }), signal);
  const application = await requestData(
    mastodon,
    '/api/v1/apps/verify_credentials',
    z.object({ name: z.string() }),
    signal,
  );
  const path = `/api/v1/accounts/${me.id}/statuses?limit=${PAGE}&exclude_reblogs=true`;
  const recent = (await requestData(mastodon, path, z.array(Listed), signal)).filter(
    (each) => Date.parse(each.created_at) >= Date.parse(post.notBefore),
  );

  const ours: Listed[] = [];
  for (const status of recent.filter((each) => each.application?.name === application.name)) {
    const source = await requestData(
      mastodon,
      `/api/v1/statuses/${status.id}/source`,
      z.object({ text: z.string() }),
      signal,
    );
    if (normalizeText(source.text) === normalizeText(post.text)) ours.push(status);
  }
  const [found, another] = ours;
  if (found === undefined) {
    return {
      unknown: `None of the newest ${PAGE} posts of ${post.account} has the text of the action. Look for the post yourself.`,
    };
  }
  if (another !== undefined) {
    return {
      unknown: `The account ${post.account} has ${ours.length} posts with the text of the action since ${post.notBefore}. Check which post is from the action.`,
    };
  }
  return { happened: createPostReceipt(post, found, mastodon.token) ?? { statusId: found.id } };
}

/** Returns the receipt for a status from the instance, or undefined if the data is not a status. */
export function createPostReceipt(
  { network, account }: Pick<Post, 'network' | 'account'>,
  data: unknown,
  tokenToExclude: string,
): JsonObject | undefined {
  const status = Status.safeParse(data);
  if (!status.success) return undefined;
  const url = parseSafeUrl(status.data.url, tokenToExclude) ?? parseSafeUrl(status.data.uri, tokenToExclude);
  return url === undefined ? undefined : { network, account, url, statusId: status.data.id };
}

async function requestData<Answer>(
  mastodon: ProviderApi,
  path: string,
  shape: z.ZodType<Answer>,
  signal: AbortSignal,
): Promise<Answer> {
  const answer = await mastodon.request(path, { signal });
  const data = shape.safeParse(answer.data);
  if (answer.status === 200 && data.success) return data.data;
  throw new Error(`Mastodon: ${path.split('?')[0]} answered ${answer.status} ${answer.said}`.trim());
}

/** Normalizes a text for comparison, because Mastodon removes white space around it. */
export function normalizeText(text: string): string {
  return text.replaceAll('\r\n', '\n').trim();
}
