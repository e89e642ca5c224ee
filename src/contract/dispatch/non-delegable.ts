import { z } from 'zod';
import { Digest, isWellFormedUnicode } from '../canonical.ts';
import { Instant } from './draft.ts';

/**
 * Restricted effects, which neither approvals nor standing approvals cover. Each kind's classifier detects them in
 * the target and payload. Only a founder's new attestation allows one of them, once.
 */
export const NonDelegable = z.enum([
  'force_push_shared',
  'ruleset_disable',
  'account_switch',
  'cross_account_ops',
  'irreversible_capital_commit',
  'constitutional_rewrite',
  'authority_class_expansion',
  'venture_kill',
  'permission_escalation',
  'public_truth_claim',
]);
export type NonDelegable = z.infer<typeof NonDelegable>;

/** The id of a founder whose key may sign attestations. Colons and commas separate entries in the list of keys. */
export const Founder = z
  .string()
  .max(200)
  .regex(/^[^\s:,\p{C}](?:[^:,\p{C}]*[^\s:,\p{C}])?$/u, 'a founder name must be one line without colons or commas');
export type Founder = z.infer<typeof Founder>;

/** A founder's statement that allows one restricted effect of one action. */
export const AttestationStatement = z.strictObject({
  id: z
    .string()
    .regex(/^[A-Za-z0-9_-]{22,100}$/, 'an attestation ID must be 22 to 100 letters, digits, hyphens or underscores'),
  founder: Founder,
  /** The restricted effect that it allows. */
  scope: NonDelegable,
  /** Digest of the action. */
  digest: Digest,
  time: Instant,
  /** Where the reason is documented, such as a ticket, minutes or a recording. */
  evidence: z
    .string()
    .max(2_000)
    .refine(
      (text) => text.trim() !== '' && isWellFormedUnicode(text) && !/\p{Cc}/u.test(text),
      'the evidence must be one line of text',
    ),
});
export type AttestationStatement = z.infer<typeof AttestationStatement>;

/** A statement with an Ed25519 signature over its canonical JSON, in base64. */
export const Attestation = z.strictObject({
  statement: AttestationStatement,
  signature: z
    .string()
    .regex(/^[A-Za-z0-9+/]{86}==$/, 'the signature must be the 64 bytes of an Ed25519 signature in base64'),
});
export type Attestation = z.infer<typeof Attestation>;
