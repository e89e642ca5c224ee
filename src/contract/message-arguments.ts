import { hasFields } from '../values/omit-null-fields.ts';

// Workflows import this file, so it loads no schemas.

/** Stands for arguments that can't be joined into one payload. It fits no schema, so the message is refused. */
interface TooManyArguments {
  readonly tooManyArguments: readonly unknown[];
}

/**
 * Returns the arguments of a signal or an update as one payload. A second argument that is a text becomes the reason,
 * as in `reject('ana', 'too expensive')`. Further arguments that are null or empty were left unset by the sender.
 */
export function joinArguments([first, ...rest]: readonly unknown[]): unknown {
  const extra = rest.filter((each) => each !== null && each !== undefined && each !== '');
  if (extra.length === 0) return first;
  const fields = typeof first === 'string' ? { by: first } : first;
  const [reason] = rest;
  const isReason = extra.length === 1 && extra[0] === reason && typeof reason === 'string';
  if (isReason && hasFields(fields) && (fields['reason'] ?? null) === null) return { ...fields, reason };
  return { tooManyArguments: [first ?? null, ...rest] } satisfies TooManyArguments;
}

/** Returns the arguments that a payload stands for. */
export function listArguments(payload: unknown): readonly unknown[] {
  const listed = hasFields(payload) ? payload['tooManyArguments'] : undefined;
  return Array.isArray(listed) && listed.length > 1 ? listed : [payload];
}

/** Returns why a message with several arguments is refused, or undefined if it has one payload. */
export function explainExtraArguments(payload: unknown): string | undefined {
  const { length } = listArguments(payload);
  if (length === 1) return undefined;
  return `The message has ${length} arguments. Send it again with all its fields in one object.`;
}
