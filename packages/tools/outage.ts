import { CallError } from './errors.ts';
import { readReason } from './messages.ts';
import { field, toText } from './values.ts';

const REMEDY = 'start Mandate (mandate dev) or check MANDATE_URL';
const FOR_MODEL =
  'Not done: the service that must permit this call is unavailable. Tell the user to try again later. Do not try it in another way.';
const CERTIFICATE_CODE = /CERT|SIGNATURE|ISSUER/;

/** Mandate has not answered. The message is for the model, which may be talking to a customer. */
export class OutageError extends CallError {
  /** The cause and the remedy, for the developer. */
  readonly advice: string;

  constructor(url: string, cause: unknown, message = FOR_MODEL) {
    super('unreachable', message, undefined, cause);
    // `fetch` only says "fetch failed", and keeps the reason in its cause.
    const reason = field(cause, 'cause') ?? cause;
    const code = field(reason, 'code');
    // The error for a host with several addresses has only a code.
    const text = toText(reason) || String(code);
    this.advice = `${new URL(url).origin} does not answer (${text}). To fix it, ${findRemedy(code)}.`;
  }
}

/** Returns the text of an error for the developer, without the words that are meant for the model. */
export function explain(error: unknown): string {
  return error instanceof OutageError ? error.advice : readReason(toText(error));
}

function findRemedy(code: unknown): string {
  if (typeof code !== 'string') return REMEDY;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return "set MANDATE_URL to a name in the server's certificate";
  if (code === 'CERT_HAS_EXPIRED') return "renew the server's certificate";
  if (CERTIFICATE_CODE.test(code)) return "set NODE_EXTRA_CA_CERTS to the file of the certificate's authority";
  if (code === 'ENOTFOUND' || code.startsWith('ERR_SSL_')) return 'check MANDATE_URL';
  return REMEDY;
}
