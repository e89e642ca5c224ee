import { randomBytes } from 'node:crypto';

/**
 * Returns a random id of 144 bits. It never starts with a hyphen, which would look like an option on the command
 * line.
 */
export function newId(): string {
  for (;;) {
    const id = randomBytes(18).toString('base64url');
    if (!id.startsWith('-')) return id;
  }
}

/** Returns a random id for a run. It need not be secret. */
export function newRunId(): string {
  return randomBytes(8).toString('hex');
}
