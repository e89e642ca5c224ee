import type { ActionErrorCode, ErrorCause } from '../contract/dispatch/error-cause.ts';
import { MAX_PROVIDER_TEXT, sanitizeError } from '../lib/without-secrets.ts';

/** An attempt that may have taken effect. Its message is Mandate's `lead`, followed by the other side's `quote`. */
export class UnknownResult extends Error {
  readonly errorCause: ErrorCause;

  constructor(code: ActionErrorCode, lead: string, quote: string) {
    super(lead + quote);
    // The stored message is shortened, and the quote must not reveal more than that.
    const room = Math.max(MAX_PROVIDER_TEXT - lead.length, '...'.length);
    this.errorCause = { code, quote: sanitizeError(quote, room) };
  }
}
