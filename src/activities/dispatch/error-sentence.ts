import { errorMessage } from '../../contract/text.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';

/**
 * Returns the message of an error for the record: redacted, and ending with a full stop, since more text follows it.
 */
export function toShortRedactedErrorSentence(error: unknown): string {
  return ensureEndPunctuation(sanitizeError(errorMessage(error)));
}
