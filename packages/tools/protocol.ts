import { AccessError } from './errors.ts';
import { field, type Fields } from './values.ts';

/** The same as in the server's `contract/protocol.ts`. */
const PROTOCOL = 1;
// These say what has already happened, so a server of any version must take them.
const REPORT_PATH = /\/(?:outcome|release)$/;

/** A server without the version check would ignore a header. It refuses an unknown field, before it starts anything. */
export function addVersion(path: string, body: Fields): Fields {
  return REPORT_PATH.test(path) ? body : { ...body, protocol: PROTOCOL };
}

/** Throws if a server of another version has refused a request. The error page of a proxy has neither type. */
export function requireSameVersion(headers: Headers, body: unknown): void {
  const type = field(field(body, 'error'), 'type');
  if (type !== 'VersionMismatch' && type !== 'InvalidInput') return;
  const server = Number(headers.get('mandate-protocol'));
  if (server < PROTOCOL) throw new AccessError('the Mandate server is too old for this library. Upgrade the server.');
  if (server > PROTOCOL) throw new AccessError('this library is too old for the Mandate server. Upgrade the library.');
}
