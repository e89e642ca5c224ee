import { z } from 'zod';
import type { DecisionAnswer } from './approval/request.ts';
import { Verdict } from './approval/terms.ts';
import { Text } from './text.ts';

const HeaderValue = Text.max(20_000).nullable();

/** What the mail reader extracts from a message. It contains neither the body nor the codes, only hashes of them. */
export const MailEvidence = z.strictObject({
  via: z.literal('mail'),
  /** Identifies the mail, so that it is counted once even if it is read again. */
  id: z.string().regex(/^[a-f0-9]{64}$/, 'an email ID must be 64 lower-case hex digits'),
  /** Raw header values; null if missing. */
  from: HeaderValue,
  inReplyTo: HeaderValue,
  references: HeaderValue,
  messageId: HeaderValue,
  autoSubmitted: HeaderValue,
  precedence: HeaderValue,
  returnPath: HeaderValue,
  /** Topmost first. */
  authenticationResults: z.array(Text.max(20_000)).max(50),
  /** The receiving server's id. */
  authservId: z.string().min(1),
  /** SHA-256 of each code in the mail. */
  tokenHashes: z.array(z.string().regex(/^[a-f0-9]{64}$/)).max(50),
  /** Null if the text contains no decision. */
  verdict: Verdict.nullable(),
  reason: Text.max(10_000).exactOptional(),
  /** Why the text could not be read. */
  unread: z.enum(['too_large', 'too_long', 'broken']).exactOptional(),
  /** When the receiving server accepted the mail. */
  receivedAt: z.iso.datetime({ precision: 3 }),
});
export type MailEvidence = z.infer<typeof MailEvidence>;

export const ReplyInput = z.strictObject({
  evidence: MailEvidence,
  /** Made with the secret that the mail reader and the worker share. */
  signature: z.string().max(100),
});
export type ReplyInput = z.infer<typeof ReplyInput>;

export const ReplyRefusal = z.enum([
  'forged',
  'not_a_reply',
  'bad_token',
  'used_token',
  'not_an_approver',
  'unauthenticated',
  'automatic',
  'no_decision',
  'not_shown',
]);
export type ReplyRefusal = z.infer<typeof ReplyRefusal>;

/** What a reply led to: the result of its workflow. */
export type ReplyOutcome =
  | { readonly outcome: 'decided'; readonly requestId: string; readonly answer: DecisionAnswer }
  | { readonly outcome: 'refused'; readonly why: ReplyRefusal };

/** Mandate's answer to the sender of a mail. */
export interface AnswerToSender {
  readonly evidenceId: string;
  readonly to: string;
  readonly subject: string;
  readonly text: string;
  /** Ids of the messages in the thread, the latest last. */
  readonly thread: readonly string[];
  /** The notification that was answered. Each address receives this kind of answer only once per notification. */
  readonly onceFor?: string;
}

export interface JudgedReply {
  readonly outcome: ReplyOutcome;
  readonly toSender?: AnswerToSender;
}

/** Marks a one-time code, so that it is found anywhere in a reply. */
const PREFIX = 'mdt_';

const TOKEN = /mdt_[A-Za-z0-9_-]{32}(?![A-Za-z0-9_-])/g;

/** More codes than this cannot belong to one reply. */
const MAX_FOUND = 50;

/** Formats a code from 24 bytes in base64url. */
export function formatReplyToken(encoded: string): string {
  return `${PREFIX}${encoded}`;
}

/** Finds the different codes in a text, in order, at most 50. */
export function findFirstDistinctReplyTokens(text: string): string[] {
  const found = new Set<string>();
  for (const [token] of text.matchAll(TOKEN)) {
    found.add(token);
    if (found.size === MAX_FOUND) break;
  }
  return [...found];
}
