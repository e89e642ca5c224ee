import { MandateError } from '../client/error.ts';
import { explainMismatch, PROTOCOL } from '../contract/protocol.ts';

/** Refuses a client of another version. One that names no version, such as `curl`, is served. */
export function requireProtocol(given: unknown): void {
  if (given === undefined) return;
  const version = Number(given);
  if (!Number.isInteger(version))
    throw new MandateError('InvalidInput', `The protocol version must be a whole number, such as ${PROTOCOL}.`);
  const mismatch = explainMismatch(version, PROTOCOL);
  if (mismatch !== undefined) throw new MandateError('VersionMismatch', mismatch);
}
