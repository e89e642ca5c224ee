import { MailParser } from 'mailparser';
import { hashReplyToken } from '../notifications/mail-secret.ts';
import { findFirstDistinctReplyTokens, type MailEvidence } from '../contract/reply.ts';
import { parseMailDecision, type Reply } from '../policy/reply/reply.ts';

/** Evidence from the mail itself. */
type MailContent = Omit<MailEvidence, 'via' | 'id' | 'authservId' | 'receivedAt'>;

/** Answers are short. Of larger mails, only the headers are read. */
export const MAX_MAIL_BYTES = 1_000_000;

/**
 * Extracts evidence from a message. `source` is the message, or its beginning if it exceeds {@link MAX_MAIL_BYTES}. Never
 * throws: an unreadable message contains no decision.
 */
export async function extractMailEvidence(source: Uint8Array, isWhole: boolean): Promise<MailContent> {
  const headers = parseHeaders(source);
  const text = isWhole ? await parseContent(source) : 'too_large';
  const readHeader = (name: string): string | null => headerValue(headers, name);
  return {
    from: readHeader('from'),
    inReplyTo: readHeader('in-reply-to'),
    references: keepNewestReferences(readHeader('references')),
    messageId: readHeader('message-id'),
    autoSubmitted: readHeader('auto-submitted'),
    precedence: readHeader('precedence'),
    returnPath: readHeader('return-path'),
    authenticationResults: getHeaderValues(headers, 'authentication-results')
      .slice(0, MAX_RESULTS)
      .map(truncateAuthenticationResults),
    ...(typeof text === 'string'
      ? { tokenHashes: [], verdict: null, unread: text }
      : { tokenHashes: text.tokens.map(hashReplyToken), ...toStorableReply(text.reply) }),
  };
}

/** Replaces characters that a database cannot store. */
function toStorableText(text: string): string {
  return text.replaceAll(/\p{Surrogate}|\0/gu, '\ufffd');
}

const MAX_RESULTS = 20;
// Longer headers are not trustworthy. This also limits the size of workflow histories.
const MAX_HEADER = 8_000;
const MAX_REASON = 10_000;

interface Header {
  readonly name: string;
  readonly value: string;
}

/** Returns the headers in order, without decoding their values. */
function parseHeaders(source: Uint8Array): Header[] {
  const text = toStorableText(Buffer.from(source).toString('utf8'));
  const end = /\r?\n\r?\n/.exec(text)?.index ?? text.length;
  const headers: { name: string; value: string }[] = [];
  for (const line of text.slice(0, end).split(/\r?\n/)) {
    const last = headers.at(-1);
    if (/^[ \t]/.test(line)) {
      if (last !== undefined) last.value += `\r\n${line}`;
      continue;
    }
    const colon = line.indexOf(':');
    if (colon > 0)
      headers.push({ name: line.slice(0, colon).trim().toLowerCase(), value: line.slice(colon + 1).trim() });
  }
  return headers;
}

function getHeaderValues(headers: readonly Header[], name: string): string[] {
  return headers.filter((header) => header.name === name).map(({ value }) => value);
}

/**
 * Returns the value of a header, or null if it is missing. A duplicate or oversized header counts as empty, except
 * `references`, whose values are joined.
 */
function headerValue(headers: readonly Header[], name: string): string | null {
  const [first, ...more] = getHeaderValues(headers, name);
  if (first === undefined) return null;
  if (name === 'references') return [first, ...more].join(' ');
  return more.length > 0 || first.length > MAX_HEADER ? '' : first;
}

/** Keeps the end, where a long thread has its newest messages. */
function keepNewestReferences(references: string | null): string | null {
  if (references === null || references.length <= MAX_HEADER) return references;
  const end = references.slice(-MAX_HEADER);
  return toStorableText(end.slice(Math.max(end.indexOf('<'), 0)));
}

/** Truncates at a semicolon, because part of a result could read as a different result. */
function truncateAuthenticationResults(value: string): string {
  if (value.length <= MAX_HEADER) return value;
  const begin = value.slice(0, MAX_HEADER);
  return begin.slice(0, Math.max(begin.lastIndexOf(';'), 0));
}

/** An agent may read the reason, and its end can reverse its meaning. So a long one is refused and not cut. */
function toStorableReply(reply: Reply): Pick<MailEvidence, 'verdict' | 'reason' | 'unread'> {
  if (reply.reason === undefined) return reply;
  if (reply.reason.length > MAX_REASON) return { verdict: null, unread: 'too_long' };
  return { ...reply, reason: toStorableText(reply.reason) };
}

interface Text {
  readonly reply: Reply;
  readonly tokens: readonly string[];
}

async function parseContent(source: Uint8Array): Promise<Text | 'broken'> {
  try {
    const { plain, html } = await parseBody(source);
    const reply = plain === undefined ? parseMailDecision(html ?? '', 'text/html') : parseMailDecision(plain);
    // Either part may quote our notification.
    return { reply, tokens: findFirstDistinctReplyTokens(`${plain ?? ''}\n${html ?? ''}`) };
  } catch {
    return 'broken';
  }
}

/**
 * Returns the message's text without attachments. `plain` is undefined if there is no plain part, and may be empty
 * otherwise.
 */
async function parseBody(
  source: Uint8Array,
): Promise<{ readonly plain: string | undefined; readonly html: string | undefined }> {
  const parser = new MailParser({
    skipHtmlToText: true,
    skipTextToHtml: true,
    skipImageLinks: true,
    keepDeliveryStatus: true,
    // Forwarded messages are not the sender's answer.
    ignoreEmbedded: true,
    checksumAlgo: false,
  });
  const ended = new Promise<void>((resolve, reject) => {
    parser.on('data', (part) => {
      if (part.type !== 'attachment') return;
      part.content.on('end', () => part.release?.());
      part.content.resume();
    });
    parser.on('end', resolve);
    parser.on('error', reject);
  });
  parser.end(Buffer.from(source));
  await ended;
  const text = parser.text === false ? undefined : parser.text;
  const html = parser.html === false ? undefined : parser.html;
  return { plain: hasPlainPart(parser) ? (text ?? '') : undefined, html };
}

/** Distinguishes an empty plain part from a missing one. */
function hasPlainPart(parser: MailParser): boolean {
  const { hasText } = parser as unknown as { readonly hasText: unknown };
  if (typeof hasText !== 'boolean')
    throw new Error(
      'The installed mailparser does not report whether a mail has plain text. Install the pinned version with: npm ci',
    );
  return hasText;
}
