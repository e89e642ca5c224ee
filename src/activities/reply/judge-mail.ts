import { MAIL_ID_PREFIX } from '../../contract/approval/decision.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { MailEvidence, ReplyRefusal } from '../../contract/reply.ts';
import { lowerCaseAsciiLetters, parseSenderAddress } from '../../policy/reply/headers.ts';
import {
  isSenderDomainAuthenticated,
  isAutomaticMail,
  checkReplySender,
  mayAutoReplyToMail,
  parseMessageIds,
} from '../../policy/reply/sender.ts';
import type { FoundMail } from '../../store/notification/mails.ts';
import type { Store } from '../../store/open.ts';
import { findActivePersonEmail } from '../../store/approval/principals.ts';
import type { ReplyJudgement } from './reply-source.ts';
import { wasShownWhole } from './shown-whole.ts';

/** The recipient of an automatic reply, and the message that it refers to. */
interface Correspondent {
  readonly address: string;
  /** The message that the mail replies to, or null if none was found. */
  readonly messageId: string | null;
  readonly subject: string;
  /** Whether the message was sent to this person. Anyone else learns nothing about its request. */
  readonly isRecipient: boolean;
}

/** `sender` is the recipient of an automatic reply, or null if none is sent. */
export type MailJudgement = ReplyJudgement & { readonly sender: Correspondent | null };

interface Around {
  readonly store: Pick<Store, 'mails' | 'principals' | 'requests'>;
  readonly now: string;
  /** Mandate's mail address. */
  readonly ours: string | undefined;
}

// A mail that names more messages than a thread contains is not a reply.
const MAX_IDS = 200;

/**
 * Finds the message that a mail replies to, checks whether the sender may decide, and reads the decision. Stores the
 * decision and uses up the message's code in one transaction.
 */
export async function judgeMail(evidence: MailEvidence, { store, now, ours }: Around): Promise<MailJudgement> {
  const decisionId = `${MAIL_ID_PREFIX}${evidence.id}`;
  const named = parseMessageIds(evidence.inReplyTo ?? undefined).concat(
    parseMessageIds(evidence.references ?? undefined).toReversed(),
  );
  const { tokenHashes } = evidence;
  const found = await store.mails.findMails([...new Set(named)].slice(0, MAX_IDS), tokenHashes.slice(0, MAX_IDS));
  const sent = findAnsweredMail(found, named, tokenHashes);
  const from = parseSenderAddress(evidence.from ?? '') ?? null;
  const recipients = sent === undefined ? [] : await listRecipientAddress(store, sent);
  const sender = findAnswerableSender(evidence, from, sent, { ours, recipients });
  const createRefusal = (why: ReplyRefusal): MailJudgement => ({
    kind: 'refused',
    why,
    run: sent?.run ?? 'mail',
    requestId: sent?.requestId ?? null,
    messageId: sent?.messageId ?? null,
    from,
    sender,
  });
  if (sent === undefined) return createRefusal('not_a_reply');

  const isUsed = sent.usedBy !== null && sent.usedBy !== decisionId;
  const judged = checkReplySender(
    {
      from: evidence.from ?? '',
      // The code identifies the message; mail servers may have changed its id.
      inReplyTo: sent.messageId,
      token: evidence.tokenHashes.includes(sent.tokenHash) ? sent.tokenHash : evidence.tokenHashes[0],
      authenticationResults: evidence.authenticationResults,
    },
    {
      messageId: sent.messageId,
      token: sent.tokenHash,
      tokenUsed: isUsed,
      approvers: recipients,
      trustedAuthservId: evidence.authservId,
    },
  );
  if (judged === 'bad_token' && isUsed && evidence.tokenHashes.includes(sent.tokenHash))
    return createRefusal('used_token');
  if (judged !== 'accepted') return createRefusal(judged);
  if (isAutomaticMail(evidence)) return createRefusal('automatic');
  if (evidence.verdict === null) return createRefusal('no_decision');
  const { verdict, reason, receivedAt } = evidence;
  if (verdict === 'approve' && !(await wasShownWhole(sent, store))) return createRefusal('not_shown');
  const { messageId, requestId, principal, digest, run } = sent;
  const kept = {
    decisionId,
    messageId,
    requestId,
    principal,
    verdict,
    digest,
    ...omitUndefined({ reason }),
    receivedAt,
  };
  if ((await store.mails.saveDecision(kept, now)) === 'used') return createRefusal('used_token');
  return { kind: 'decision', run, sender, ...kept };
}

/** Returns the message whose code the mail contains, or else the first message that the mail names. */
function findAnsweredMail(
  candidates: readonly FoundMail[],
  messageIds: readonly string[],
  tokenHashes: readonly string[],
): FoundMail | undefined {
  const findIndexOrMaximum = (list: readonly string[], value: string): number =>
    list.includes(value) ? list.indexOf(value) : MAX_IDS;
  const inOrder = candidates.toSorted(
    (a, b) =>
      findIndexOrMaximum(messageIds, a.messageId) - findIndexOrMaximum(messageIds, b.messageId) ||
      findIndexOrMaximum(tokenHashes, a.tokenHash) - findIndexOrMaximum(tokenHashes, b.tokenHash),
  );
  return inOrder.find(({ tokenHash }) => tokenHashes.includes(tokenHash)) ?? inOrder[0];
}

/** Returns the address that a message was sent to, or an empty list if it is no longer the recipient's address. */
async function listRecipientAddress(
  { principals }: Around['store'],
  { principal, address }: FoundMail,
): Promise<string[]> {
  const current = await findActivePersonEmail(principals, principal);
  return current !== undefined && lowerCaseAsciiLetters(current) === lowerCaseAsciiLetters(address) ? [address] : [];
}

/**
 * Returns the address for a reply, or null for automatic senders, for Mandate's address and for senders that could be
 * forged.
 */
function findAnswerableSender(
  evidence: MailEvidence,
  from: string | null,
  sent: FoundMail | undefined,
  { ours, recipients }: { readonly ours: string | undefined; readonly recipients: readonly string[] },
): Correspondent | null {
  if (from === null || !mayAutoReplyToMail(evidence)) return null;
  const address = lowerCaseAsciiLetters(from);
  if (ours !== undefined && lowerCaseAsciiLetters(ours) === address) return null;
  const isTheirs = sent !== undefined && lowerCaseAsciiLetters(sent.address) === address;
  const { authenticationResults, authservId } = evidence;
  if (!isTheirs && !isSenderDomainAuthenticated({ from, authenticationResults }, authservId)) return null;
  const isRecipient = isTheirs && recipients.length > 0;
  const subject = isRecipient ? sent.subject : '[Mandate approval]';
  return { address, messageId: sent?.messageId ?? null, subject, isRecipient };
}
