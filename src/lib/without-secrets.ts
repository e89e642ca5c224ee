import { truncate } from '../contract/text.ts';
import { redactSecrets } from '../values/secrets.ts';

// The specification limits a provider's error text to 300 characters.
export const MAX_PROVIDER_TEXT = 300;

/** Prepares a provider's error for a record: one line, truncated, with credentials redacted. */
export function sanitizeError(text: string, maxLength = MAX_PROVIDER_TEXT): string {
  // PostgreSQL can't store NUL, and UTF-8 can't encode half a character.
  const line = redactSecrets(text)
    .replaceAll(/[\s\0]+/g, ' ')
    .trim()
    .toWellFormed();
  return line.length > maxLength ? `${truncate(line, maxLength - 3)}...` : line;
}
