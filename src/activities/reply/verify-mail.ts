import { MAIL_PROOF_PREFIX } from '../../contract/approval/decision.ts';
import type { AuthorVerification, VerifyInput } from '../../contract/approval/proof.ts';
import { canonicalize } from '../../contract/canonical.ts';
import { SLACK_MS } from '../../policy/approval/token.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

/**
 * Returns who answered a message, from a proof of the form `mail.<decisionId>`. The proof only names a stored
 * decision, which must match this decision and this request.
 */
export async function verifyAuthorOfMessageReply(
  { requestId, createdAt, decision }: VerifyInput,
  store: Pick<Store, 'mails' | 'principals'>,
): Promise<AuthorVerification> {
  const { proof = '', verdict, reason, by, edits, group, despite } = decision;
  const decisionId = proof.startsWith(MAIL_PROOF_PREFIX) ? proof.slice(MAIL_PROOF_PREFIX.length) : '';
  // The id is untrusted, and databases reject some characters.
  const found = DECISION_ID.test(decisionId) ? await store.mails.getDecision(decisionId) : undefined;
  if (found === undefined) {
    const message = `The decision on request ${requestId} refers to an approver's reply that Mandate does not know, so it wasn't accepted. Decide with: mandate approve ${requestId}`;
    return createRefusal('NotAnApprover', message);
  }
  const isSame =
    found.requestId === requestId &&
    found.verdict === verdict &&
    found.reason === reason &&
    (by === undefined || by === found.principal) &&
    (decision.decisionId === undefined || decision.decisionId === decisionId) &&
    canonicalize(found.edits ?? null) === canonicalize(edits ?? null) &&
    group === undefined &&
    despite === undefined;
  if (!isSame) {
    const message = `The decision on request ${requestId} differs from the approver's reply that it refers to, so it wasn't accepted. Decide with: mandate approve ${requestId}`;
    return createRefusal('NotAnApprover', message);
  }
  if (Date.parse(found.receivedAt) < Date.parse(createdAt) - SLACK_MS) {
    return createRefusal(
      'Invalid',
      `The answer was received at ${found.receivedAt}, before request ${requestId} was made at ${createdAt}. Reply to the latest message about this request instead.`,
    );
  }
  const { messageId, principal } = found;
  const [message] = await store.mails.findMails([messageId]);
  const channel = message?.channel ?? null;
  const person = await store.principals.get(principal);
  const isActive = person?.kind === 'person' && person.disabledAt === null;
  if (!isActive || (channel === null && person.email === null)) {
    const message = `${principal} is deactivated, or has no email address in Mandate. An operator can check with: mandate people`;
    return { ...createRefusal('NotAnApprover', message), genuine: true };
  }
  return {
    ok: true,
    genuine: true,
    by: principal,
    provenBy:
      channel === null
        ? { kind: 'mail', messageId }
        : { kind: 'channel', channel, account: message?.address ?? '', messageId },
    decisionId,
    digest: found.digest,
    ...omitUndefined({ despite: message?.duplicates?.split(' ') }),
    attestedAt: found.receivedAt,
  };
}

const DECISION_ID = /^mail-[0-9a-f]{64}$/;

function createRefusal(outcome: 'NotAnApprover' | 'Invalid', message: string): AuthorVerification {
  return { ok: false, outcome, message };
}
