import { z } from 'zod';

/** The address of an API. Trailing slashes are removed, so that a path can be appended. */
export const BaseUrl = z
  .url({ protocol: /^https?$/ })
  .refine(isPlainUrl, 'must be an address without user name, query and fragment')
  .transform((url) => url.replace(/\/+$/, ''));

/** An access token that is valid in a header (RFC 6750). */
export const AccessToken = z.string().regex(/^[A-Za-z0-9._~+/=-]+$/, 'must be a single access token without spaces');

function isPlainUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { username, password, search, hash } = new URL(text);
  return username === '' && password === '' && search === '' && hash === '';
}

/** A setting with several entries, separated by commas or line breaks. */
export const Listed = z.string().transform((text) =>
  text
    .split(/[,\n]/)
    .map((entry) => entry.trim())
    .filter((entry) => entry !== ''),
);
