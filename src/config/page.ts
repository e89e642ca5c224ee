import { z } from 'zod';
import { isLoopbackAddress, isCidrNetwork } from '../policy/addresses.ts';
import { parseDurationToSeconds } from '../values/duration.ts';
import { Text, Title } from '../contract/text.ts';
import { isPublicProvider } from './public-providers.ts';

const Claim = Text.min(1).max(200);

const HOUR = 3_600;
const LONGEST_REMEMBERED_SECONDS = 30 * 24 * HOUR;
const REMEMBER_RULE = 'the time to remember a device must be a duration from 1h to 30d, or never';

// A unit is required, because "7" would mean seconds.
const RememberedSeconds = z
  .string(REMEMBER_RULE)
  .transform((text) => (text === 'never' ? 0 : (parseDurationToSeconds(text) ?? -1)))
  .refine((seconds) => seconds === 0 || (seconds >= HOUR && seconds <= LONGEST_REMEMBERED_SECONDS), REMEMBER_RULE);

/** An OpenID Connect provider. Its client secret is in `MANDATE_SIGN_IN_SECRET`. */
const SignIn = z
  .strictObject({
    issuer: z
      .url({
        protocol: /^https?$/,
        abort: true,
        error: 'the issuer must be an https:// URL',
      })
      .refine(isSecureUrl, 'the issuer must begin with https://; http:// is allowed only for this machine'),
    clientId: Text.min(1).max(500),
    /** Label of the button. Default: the host of the issuer. */
    name: Title.optional(),
    scopes: z
      .array(Text.regex(/^[\x21\x23-\x5b\x5d-\x7e]+$/, 'a scope must be one word without spaces, such as openid'))
      .default(['openid', 'email']),
    /** Claim with the person's id. People must not be able to choose its value. */
    idClaim: Claim.default('email'),
    /** Claim with the person's groups. Default: keep the groups in the database. */
    groupsClaim: Claim.optional(),
    /** Claims required for every sign-in, such as `hd: example.org` for a Google Workspace. */
    requiredClaims: z.record(Claim, Text.min(1).max(500)).default({}),
    /** Whether to add unknown people at their first sign-in. */
    newPeople: z.boolean().default(false),
  })
  .refine(
    ({ issuer, newPeople, requiredClaims }) =>
      !newPeople || Object.keys(requiredClaims).length > 0 || !isPublicProvider(issuer),
    {
      path: ['requiredClaims'],
      message:
        'anyone can get an account from this provider, so newPeople needs requiredClaims, such as { hd: example.org } for Google',
    },
  );
export type SignInSettings = z.infer<typeof SignIn>;

export const PageSettings = z
  .strictObject({
    /** Address that people open. With https://, browsers send cookies only over TLS. */
    url: z
      .url({
        protocol: /^https?$/,
        abort: true,
        error: 'the web UI needs an http:// or https:// URL',
      })
      .refine(
        (text) => ['', '/'].includes(text.replace(new URL(text).origin, '')),
        'the URL must only have a scheme, host and port, such as https://mandate.example.org',
      )
      .transform((text) => new URL(text).origin)
      .optional(),
    /** Networks of proxies whose `X-Forwarded-For` header is trusted. */
    proxies: z
      .array(z.string().refine(isCidrNetwork, 'a proxy must be a network like 10.1.0.0/16 or fd00::/8'))
      .default([]),
    signIn: SignIn.optional(),
    /** How long people can stay signed in on a device, in seconds. Also shortens the sessions that are open. */
    rememberDevice: RememberedSeconds.optional(),
  })
  .refine(({ url, signIn }) => signIn === undefined || url !== undefined, {
    path: ['url'],
    message: 'signIn needs page.url, so that the provider can redirect users back to Mandate',
  });
export type PageSettings = z.infer<typeof PageSettings>;

/** Returns for how many seconds a device can be remembered: 0 if that is switched off. */
export function getRememberLimit(page: PageSettings | undefined): number {
  return page?.rememberDevice ?? LONGEST_REMEMBERED_SECONDS;
}

export function isSecureUrl(text: string): boolean {
  const { protocol, hostname } = new URL(text);
  return protocol === 'https:' || hostname === 'localhost' || isLoopbackAddress(hostname.replaceAll(/[[\]]/g, ''));
}
