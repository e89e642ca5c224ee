import { lowerCaseAsciiLetters, parseSenderAddress, sanitizeMailHeader } from './headers.ts';

/** The parts of a message that identify its sender: raw header values, and the token. */
export interface ReceivedMessage {
  readonly from: string;
  readonly inReplyTo?: string | undefined;
  readonly references?: string | undefined;
  readonly token?: string | undefined;
  /** Topmost first. */
  readonly authenticationResults?: readonly string[] | undefined;
}

export interface SentMessage {
  /** With its angle brackets. */
  readonly messageId: string;
  readonly token: string;
  readonly tokenUsed?: boolean | undefined;
  readonly approvers: readonly string[];
  readonly trustedAuthservId: string;
}

export type SenderJudgement = 'accepted' | 'not_a_reply' | 'bad_token' | 'not_an_approver' | 'unauthenticated';

/** Returns `accepted` if a message may decide, and otherwise the first check that failed. */
export function checkReplySender(message: ReceivedMessage, sent: SentMessage): SenderJudgement {
  const { inReplyTo, references, token, from } = message;
  if (![...parseMessageIds(inReplyTo), ...parseMessageIds(references)].includes(sent.messageId)) return 'not_a_reply';
  if (token === undefined || token === '' || token !== sent.token || sent.tokenUsed === true) return 'bad_token';
  const sender = parseSenderAddress(from);
  if (
    sender === undefined ||
    !sent.approvers.some((each) => lowerCaseAsciiLetters(each) === lowerCaseAsciiLetters(sender))
  ) {
    return 'not_an_approver';
  }
  return isSenderDomainAuthenticated(message, sent.trustedAuthservId) ? 'accepted' : 'unauthenticated';
}

/** Returns whether the trusted server has authenticated the domain of the message's only sender. */
export function isSenderDomainAuthenticated(
  { from, authenticationResults = [] }: Pick<ReceivedMessage, 'from' | 'authenticationResults'>,
  trustedAuthservId: string,
): boolean {
  const sender = parseSenderAddress(from);
  if (sender === undefined) return false;
  const domain = sender.slice(sender.lastIndexOf('@') + 1);
  return listAuthenticatedDomains(authenticationResults, trustedAuthservId).some((each) => coversDomain(each, domain));
}

/** Returns the message ids in a raw In-Reply-To or References header, in order and with their angle brackets. */
export function parseMessageIds(value = ''): string[] {
  return value.match(/<[^<>]+>/g) ?? [];
}

/** Raw values of the headers that mark automatic mail. */
export interface MailMarks {
  readonly autoSubmitted: string | null;
  readonly precedence: string | null;
  readonly returnPath: string | null;
}

/** Returns whether a program sent the message (RFC 3834). Automatic messages are never decisions. */
export function isAutomaticMail({ autoSubmitted }: Pick<MailMarks, 'autoSubmitted'>): boolean {
  return autoSubmitted !== null && !/^\s*no\s*(?:[;(]|$)/i.test(autoSubmitted);
}

/**
 * Returns whether Mandate may answer a message automatically. Two programs could otherwise answer each other endlessly.
 */
export function mayAutoReplyToMail(marks: MailMarks): boolean {
  if (isAutomaticMail(marks)) return false;
  if (/^\s*(?:bulk|list|junk)\b/i.test(marks.precedence ?? '')) return false;
  return !/^\s*<\s*>/.test(marks.returnPath ?? '');
}

/**
 * Returns whether an authenticated domain covers another one: itself and its subdomains, if it has at least two
 * labels.
 */
function coversDomain(authenticated: string, senderDomain: string): boolean {
  const [theirs, ours] = [lowerCaseAsciiLetters(authenticated), lowerCaseAsciiLetters(senderDomain)];
  const labels = theirs.split('.');
  if (labels.length < 2 || labels.includes('')) return false;
  return ours === theirs || ours.endsWith(`.${theirs}`);
}

// Exchange Online leaves its name out of the results. The name appears in its ARC headers.
const UNNAMED_SERVER = 'mx.microsoft.com';
const STARTS_WITH_RESULT = /^\s*(?:spf|dkim|dmarc|compauth)\s*=/i;

/** Returns whether the trusted server is Microsoft 365, which doesn't sign or verify mail within an organization. */
export function trustsExchangeOnline(trustedId: string): boolean {
  return isTrustedServer(UNNAMED_SERVER, trustedId);
}

/** Returns whether a server is the trusted one. `*.example.org` trusts all servers of a provider. */
function isTrustedServer(id: string, trustedId: string): boolean {
  const [theirs, ours] = [lowerCaseAsciiLetters(id), lowerCaseAsciiLetters(trustedId)];
  return ours.startsWith('*.') ? theirs.endsWith(ours.slice(1)) : theirs === ours;
}

/**
 * Returns the domains that passed DKIM or SPF according to the trusted server. Reads only the topmost header, because
 * a server adds its own on top and the sender can have written the others.
 */
function listAuthenticatedDomains(headers: readonly string[], trustedId: string): string[] {
  for (const header of headers) {
    const text = sanitizeMailHeader(header)?.replaceAll('(', ' ');
    // This unreadable header may be the trusted server's, so the headers below it are not trusted.
    if (text === undefined) return [];
    const [server = '', ...results] = text.split(';');
    if (STARTS_WITH_RESULT.test(server)) {
      if (!trustsExchangeOnline(trustedId)) continue;
      return [server, ...results].flatMap((result) => findPassedDomain(result) ?? []);
    }
    const [, id = '', rest] = /^\s*"?([^\s"]*)"?([^]*)$/.exec(server) ?? [];
    if (!isTrustedServer(id, trustedId)) continue;
    // A version may follow the id.
    return /^(?:\s+\d+)?\s*$/.test(rest ?? '') ? results.flatMap((result) => findPassedDomain(result) ?? []) : [];
  }
  return [];
}

// `name = value`. A name may contain spaces (`dkim / 1`, `header . d`), and a value may end in `=`, like base64.
const PAIRS = /\s*([a-z][\w-]*(?:\s*[./]\s*[\w-]+)*)\s*=\s*("[^"]*"(?:@[^\s"=]+)?|[^\s"=]+=*)(?=\s|$)/giy;

/**
 * Returns the domain that a result of the form `method[/version]=pass name=value ...` authenticates. Returns undefined
 * for other results.
 */
function findPassedDomain(result: string): string | undefined {
  const text = result.trimEnd();
  const pairs = [...text.matchAll(PAIRS)];
  const named = pairs.map(
    ([, name = '', value = '']) => [lowerCaseAsciiLetters(name.replaceAll(/\s/g, '')), value] as const,
  );
  const properties = new Map(named);
  // Contradicting or partly unreadable results are not trusted.
  if (properties.size < pairs.length || pairs.map(([whole]) => whole).join('') !== text) return undefined;
  const [method = '', outcome = ''] = named[0] ?? [];
  if (lowerCaseAsciiLetters(outcome) !== 'pass') return undefined;
  const getPropertyValue = (name: string): string | undefined => properties.get(name)?.replaceAll('"', '');
  if (/^spf(\/\d+)?$/.test(method)) return getPropertyValue('smtp.mailfrom')?.replace(/^.*@/, '');
  if (!/^dkim(\/\d+)?$/.test(method)) return undefined;
  return getPropertyValue('header.d') ?? /@([^@]*)$/.exec(getPropertyValue('header.i') ?? '')?.[1];
}
