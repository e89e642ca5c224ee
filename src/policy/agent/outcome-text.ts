// What a model reads about an outcome whose stored form is meant for operators.
import type { ActionErrorCode, ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { JsonObject } from '../../contract/json.ts';

/** Describes the receipt of an action whose unknown outcome a person has reconciled. Undefined for a tool's own. */
export function describeConfirmation({ settledBy, url, reason, ...others }: JsonObject = {}): string | undefined {
  if (typeof settledBy !== 'string' || Object.keys(others).length > 0) return undefined;
  return [
    `Mandate got no usable result for this call, but a person (${settledBy}) has confirmed that it took effect.`,
    reason !== undefined && `They wrote: ${JSON.stringify(reason)}.`,
    url !== undefined && `They gave this link: ${JSON.stringify(url)}.`,
    "If you need a value that it would have returned, look it up, and don't guess it.",
  ]
    .filter(Boolean)
    .join(' ');
}

// The stored errors with these codes tell an operator which command to run.
const PLAIN_ERRORS: Readonly<Partial<Record<ActionErrorCode, string>>> = {
  superseded: 'Another request replaced this one.',
  start_overdue: 'It expired before Mandate could start it.',
  unattested: 'It is restricted, and has no valid attestation from a founder.',
};

/** Returns what a model reads instead of an action's stored error, or undefined if that is fit for it. */
export function findPlainError(cause: ErrorCause | undefined): string | undefined {
  return cause && PLAIN_ERRORS[cause.code];
}
