import { z } from 'zod';
import { Name } from '../../contract/text.ts';
import { AccessToken, BaseUrl, Listed } from '../../lib/http/setting.ts';

// Mastodon's default limit. Instances can raise it.
const MAX_CHARACTERS = 500;

/** An account that the executor posts as. */
const SocialAccount = z.strictObject({
  network: z.literal('mastodon', { error: 'must be mastodon' }),
  account: Name,
  /** The address of the instance. */
  url: BaseUrl,
  token: AccessToken,
  maxCharacters: z.coerce.number().int().min(1).max(100_000).default(MAX_CHARACTERS),
});
export type SocialAccount = Readonly<z.infer<typeof SocialAccount>>;

/** `mastodon ACCOUNT URL TOKEN [MAX_CHARACTERS]`, separated by commas or line breaks. */
export const SocialAccounts = Listed.transform((entries) => entries.map(splitAccountEntry))
  .pipe(z.array(SocialAccount))
  .refine(
    (entries) => new Set(entries.map(({ account }) => account)).size === entries.length,
    'must name each social account only once',
  );

function splitAccountEntry(entry: string): z.input<typeof SocialAccount> {
  const [network, account, url, token, maxCharacters, ...more] = entry.split(/\s+/);
  // The schema validates the parts, including surplus ones.
  return { network, account, url, token, maxCharacters, ...(more.length === 0 ? {} : { more }) } as z.input<
    typeof SocialAccount
  >;
}
