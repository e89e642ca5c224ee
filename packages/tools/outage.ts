import { CallError } from './errors.ts';
import { readReason, UNREACHABLE } from './messages.ts';
import { field, toText } from './values.ts';

const LOCAL_HOSTS = new Set(['127.0.0.1', 'localhost', '[::1]']);
const CERTIFICATE_CODE = /CERT|SIGNATURE|ISSUER/;
const UNCONNECTED_CODE = /^(?:ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT|ERR_SSL_WRONG_VERSION_NUMBER)$/;

/** Mandate has not answered. The message is for the model, which may be talking to a customer. */
export class OutageError extends CallError {
  /** The cause and the remedy, for the developer. */
  readonly advice: string;
  override readonly mayHaveArrived: boolean;

  constructor(url: string, cause: unknown, message = UNREACHABLE, mayHaveArrived?: boolean) {
    super('unreachable', message, undefined, cause);
    // `fetch` only says "fetch failed", and keeps the reason in its cause.
    const reason = field(cause, 'cause') ?? cause;
    const code = field(reason, 'code');
    // The error for a host with several addresses has only a code.
    const text = toText(reason) || String(code);
    const remedy =
      field(cause, 'status') === 503 ? 'check Mandate, its database and Temporal' : findRemedy(url, String(code));
    this.advice = `${new URL(url).origin} isn't responding (${text}). To fix it, ${remedy}.`;
    this.mayHaveArrived = mayHaveArrived ?? !hasFailedToConnect(reason);
  }
}

/** Returns the text of an error for the developer, without the words that are meant for the model. */
export function explain(error: unknown): string {
  return error instanceof OutageError ? error.advice : readReason(toText(error));
}

function hasFailedToConnect(reason: unknown): boolean {
  const code = String(field(reason, 'code'));
  return field(reason, 'syscall') === 'connect' || UNCONNECTED_CODE.test(code) || CERTIFICATE_CODE.test(code);
}

function findRemedy(url: string, code: string): string {
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return "set MANDATE_URL to a name in the server's certificate";
  if (code === 'CERT_HAS_EXPIRED') return "renew the server's certificate";
  if (CERTIFICATE_CODE.test(code)) return 'set NODE_EXTRA_CA_CERTS to the CA certificate file';
  if (code === 'ENOTFOUND' || code.startsWith('ERR_SSL_')) return 'check MANDATE_URL';
  if (LOCAL_HOSTS.has(new URL(url).hostname)) return 'start Mandate (mandate dev) or check MANDATE_URL';
  return 'check MANDATE_URL, and that the server is running and reachable';
}
