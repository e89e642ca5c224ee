import { z } from 'zod';
import { sha256Hex } from '../../contract/canonical.ts';
import { BUILT_IN_UNDO } from '../../contract/dispatch/kinds.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import { Name, Text } from '../../contract/text.ts';
import type { ExecutorSettings, BuiltInDefinition } from '../kind.ts';
import { requireCertainRefusal, sendEffect } from '../refusal.ts';
import { createProviderApi } from '../../lib/http/api.ts';
import type { SocialAccount } from './accounts.ts';
import { countMastodonCharacters } from './countable-text.ts';
import { normalizeText, lookUpUniquePost, createPostReceipt } from './lookup.ts';

const Target = z.strictObject({ network: z.enum(['mastodon']), account: Name });
type Target = z.infer<typeof Target>;

const Payload = z.strictObject({
  // The limit of an instance is a setting of its account. No instance allows more than this.
  text: Text.max(100_000).refine((text) => /\S/.test(text), 'the text of the post must not be blank'),
});

// The maximum difference between the clocks of the executor and the instance.
const SKEW_MS = 300_000;

/** A post from one of the executor's accounts. */
export const socialPost: BuiltInDefinition<Target, z.infer<typeof Payload>> = {
  description: 'Publishes a post from a social media account.',
  undo: BUILT_IN_UNDO.social_post,
  target: Target,
  payload: Payload,
  summarize: ({ network, account }) => `Post as ${account} on ${network}`,
  risk: ({ account }) => `Everybody can read the post, in the name of ${account}.`,
  provider: ({ network, account }) => `${network} ${account}`,
  async check({ target, payload, settings }) {
    const account = findSocialAccount(target, settings);
    if (account === undefined) return explainMissingAccount(target, settings);
    const length = countMastodonCharacters(payload.text);
    if (length <= account.maxCharacters) return undefined;
    return `The text has ${length} characters; ${target.account} allows ${account.maxCharacters}. Shorten the text, or raise the limit in MANDATE_SOCIAL_ACCOUNTS if the instance allows more.`;
  },
  async execute({ draft, target, payload, settings, signal }) {
    const account = findSocialAccount(target, settings);
    if (account === undefined) return { failed: explainMissingAccount(target, settings) };
    const mastodon = createProviderApi(account);
    const what = `Post as ${target.account} on ${target.network}`;
    // For one hour, the instance returns the same status for the same key. This adds to the protection by the claim.
    const key = sha256Hex(`mandate:draft:${draft.id}`);
    const headers = { 'idempotency-key': key };
    const sent = await sendEffect(what, () =>
      mastodon.request('/api/v1/statuses', { method: 'POST', body: { status: payload.text }, headers, signal }),
    );
    if ('failed' in sent) return sent;
    if (sent.answer.status !== 200) return requireCertainRefusal(what, sent.answer);
    const receipt = createPostReceipt(target, sent.answer.data, account.token);
    // Any web server can answer 200, so only the status in the response proves that the post exists.
    if (receipt === undefined)
      throw new Error(
        `${what}: the server answered 200 without the new post. Check the URL of the account in MANDATE_SOCIAL_ACCOUNTS.`,
      );
    return { happened: receipt };
  },
  async lookUp({ draft, target, payload, settings, signal, store }) {
    const account = findSocialAccount(target, settings);
    if (account === undefined) return { unknown: explainMissingAccount(target, settings) };
    const began = (await store.claims.get(draft.id))?.time ?? draft.createdAt;
    const getTimeBeforeExecution = (ms: number): string => new Date(Date.parse(began) - ms).toISOString();
    const post = { ...target, text: payload.text, notBefore: getTimeBeforeExecution(SKEW_MS) };
    const seen = await lookUpUniquePost(createProviderApi(account), post, signal);
    if ('unknown' in seen) return seen;
    // Queried after the status was found, so the claim of the attempt that created it exists. Claims use the executor's
    // clock, and the status uses the clock of the instance, which may be ahead.
    const others = await store.claims.listRecent({
      kind: draft.kind,
      since: getTimeBeforeExecution(2 * SKEW_MS),
    });
    const twin = others.find(
      ({ draftId, signed, settlement }) =>
        draftId !== draft.id && settlement?.outcome !== 'completed_with_error' && mayBeSamePost(post, signed?.draft),
    );
    if (twin === undefined) return seen;
    return {
      unknown: `Another action, which started at ${twin.time}, has the same text, and the post of ${target.account} may be from either action. Check the posts of this account.`,
    };
  },
};

/** Returns whether another draft may have created the same post. An unreadable draft may have. */
function mayBeSamePost(
  { network, account, text }: Target & { readonly text: string },
  other: Draft | undefined,
): boolean {
  const { data: target = { network, account } } = Target.safeParse(other?.target);
  const { data: payload = { text } } = Payload.safeParse(other?.payload);
  return (
    target.network === network && target.account === account && normalizeText(payload.text) === normalizeText(text)
  );
}

function findSocialAccount(target: Target, { socialAccounts = [] }: ExecutorSettings): SocialAccount | undefined {
  return socialAccounts.find(({ network, account }) => network === target.network && account === target.account);
}

function explainMissingAccount({ network, account }: Target, { socialAccounts = [] }: ExecutorSettings): string {
  const held = socialAccounts.map((each) => each.account).join(', ') || 'none';
  return `The executor has no account ${account} on ${network}. Add it to MANDATE_SOCIAL_ACCOUNTS (now: ${held}) as: ${network} ${account} URL TOKEN`;
}
