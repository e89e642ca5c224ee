import { createHmac, timingSafeEqual } from 'node:crypto';
import { canonicalize, sha256Hex } from '../contract/canonical.ts';
import type { Json, JsonObject } from '../contract/json.ts';
import { formatReplyToken } from '../contract/reply.ts';
import { listSecrets } from '../../packages/tools/shared/rotated-secret.ts';

/** The recipient and topic of a message. Equal identities have equal ids and codes. */
export interface MessageIdentity {
  readonly notificationId: string;
  readonly person: string;
  readonly requestId: string;
  readonly digest: string;
}

/** Derives ids, codes and signatures from a secret, with a separate purpose for each. */
export interface MailCodeDeriver {
  /** Returns the Message-ID of a message, with angle brackets. */
  createMessageId(messageIdentity: MessageIdentity): string;
  createReplyToken(messageIdentity: MessageIdentity): string;
  /** Returns the Message-ID of the automatic reply to an answer. */
  createAutoReplyMessageId(evidenceId: string): string;
  /** Returns an id for an answer that is reproducible and cannot be guessed. */
  createEvidenceId(source: Json): string;
  /** Signs the evidence of an answer. */
  signEvidence(evidence: JsonObject): string;
  isSignedEvidence(evidence: JsonObject, signature: string): boolean;
}

/**
 * `secret` has at least 32 bytes in base64, or is several as `new,old`. The domain of the address `from` ends each
 * message id.
 */
export function createMailCodeDeriver(secret: string, from = ''): MailCodeDeriver {
  const domain = from.slice(from.lastIndexOf('@') + 1);
  const secrets = listSecrets(secret);
  const computeMac = (purpose: string, content: object, key = secrets[0] ?? ''): Buffer =>
    createHmac('sha256', Buffer.from(key, 'base64'))
      .update(`${purpose}\n${canonicalize(content)}`)
      .digest();
  // 192 bits cannot be guessed, and need no padding in base64.
  const computeShortMac = (purpose: string, content: object): string =>
    computeMac(purpose, content).subarray(0, 24).toString('base64url');
  return {
    createMessageId: (messageIdentity) => `<${computeShortMac('message-id', messageIdentity)}@${domain}>`,
    createReplyToken: (messageIdentity) => formatReplyToken(computeShortMac('token', messageIdentity)),
    createAutoReplyMessageId: (evidenceId) => `<${computeShortMac('answer-id', { evidenceId })}@${domain}>`,
    createEvidenceId: (source) => computeMac('evidence-id', { of: source }).toString('hex'),
    signEvidence: (evidence) => computeMac('evidence', evidence).toString('base64url'),
    isSignedEvidence(evidence, signature) {
      const given = Buffer.from(signature, 'base64url');
      return secrets
        .map((key) => computeMac('evidence', evidence, key))
        .some((right) => given.length === right.length && timingSafeEqual(given, right));
    },
  };
}

/** Returns the hash of a code. Only the hash is stored. */
export function hashReplyToken(token: string): string {
  return sha256Hex(token);
}
