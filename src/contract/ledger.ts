import { z } from 'zod';
import { Digest, digestOf } from './canonical.ts';
import { JsonRecord } from './json.ts';
import { Line } from './text.ts';

/** All types of ledger entries. */
export const LedgerEntryType = z.enum([
  'run.started',
  'run.ended',
  'run.refused',
  'run.paused',
  'run.resumed',
  'run.revoked',
  'run.cancelled',
  'stage.started',
  'stage.ended',
  'phase.entered',
  'preflight.checked',
  'plan.accepted',
  'plan.refused',
  'plan.clarified',
  'plan.acknowledged',
  'output.recorded',
  'check.ran',
  'package.made',
  'agent.event',
  'agent.paused',
  'agent.recovering',
  'agent.waits',
  'agent.ended',
  'agent.revoked',
  'agent.reinstated',
  'agent.promoted',
  'proposal.judged',
  'proposal.accepted',
  'proposal.refused',
  'violation',
  'approval.requested',
  'approval.decision',
  'approval.refused',
  'approval.edited',
  'approval.escalated',
  'approval.joined',
  'approval.left',
  'approval.suspended',
  'approval.superseded',
  'approval.ended',
  'approval.allowed_again',
  'approval.vote_removed',
  'approval.taken_back',
  'draft.created',
  'draft.judged',
  'draft.edited',
  'draft.deferred',
  'draft.confirmed',
  'draft.ended',
  'attestation.given',
  'attestation.used',
  'effect.claimed',
  'effect.settled',
  'effect.unknown',
  'effect.reconciled',
  'effect.late_truth',
  'effect.corrected',
  'executor.stopped',
  'executor.started',
  'executor.missing',
  'executor.returned',
  'everything.stopped',
  'everything.started',
  'gap.opened',
  'gap.closed',
  'restriction.restored',
  'restrictions.unknown',
  'limits.paused',
  'limits.resumed',
  'limits.reset',
  'item.opened',
  'item.closed',
  'notification.sent',
  'notification.failed',
  'approval.undelivered',
  'route.changed',
  'principal.changed',
  'token.issued',
  'token.recovered',
  'token.revoked',
  'mandate.granted',
  'mandate.used',
  'mandate.withdrawn',
  'call.allowed',
  'call.denied',
  'call.asked',
  'call.approved',
  'call.answered',
  'call.withdrawn',
  'rules.stored',
  'rules.removed',
  'mail.refused',
  'message.refused',
  'data.pruned',
  'data.exported',
  'rules.changed',
  'proofs.required',
  'proofs.waived',
  'pipeline.stored',
  'pipeline.invalid',
  'limit.near',
  'limit.eased',
  'pause.lasting',
  'worker.unhandled_rejection',
  'worker.refused',
  'tool.changed',
]);
export type LedgerEntryType = z.infer<typeof LedgerEntryType>;

const Id = Line.min(1).max(1_000);

/** An event to record. Appending the same `entryId` again has no effect. */
export const LedgerFact = z.strictObject({
  entryId: Id,
  run: Id,
  agent: Id.nullable(),
  type: LedgerEntryType,
  /** UTC time, such as `2026-01-31T12:00:00.000Z`. */
  time: z.iso.datetime({ precision: 3 }),
  body: JsonRecord,
});
export type LedgerFact = z.infer<typeof LedgerFact>;

/** The erasable fields of an entry's body by their names. The hashed body has only the digest of this object. */
export const EntryContent = z.strictObject({ salt: z.string(), values: JsonRecord });
export type EntryContent = z.infer<typeof EntryContent>;

/** A recorded event with its position in two hash chains: that of its run and that of the whole ledger. */
export const LedgerEntry = LedgerFact.extend({
  /** Position in the whole ledger, from 1 without gaps. */
  position: z.int().min(1),
  /** Position in its run, from 1 without gaps. */
  sequence: z.int().min(1),
  /** Hash of the run's previous entry, or {@link LEDGER_START}. */
  runPrevious: Digest,
  /** Hash of the ledger's previous entry, or {@link LEDGER_START}. */
  previous: Digest,
  /** Digest of the fields above. */
  hash: Digest,
  /** Set for an entry that has more than metadata, until retention erases it. */
  content: EntryContent.exactOptional(),
  /** Set if `body` includes the content, or placeholders for it. Exports have this as their `body`. */
  hashedBody: JsonRecord.exactOptional(),
});
export type LedgerEntry = z.infer<typeof LedgerEntry>;

/** The previous hash of the first entry. */
export const LEDGER_START: Digest = `sha256:${'0'.repeat(64)}`;

export function computeLedgerHash(entry: Omit<LedgerEntry, 'hash'>): Digest {
  const { entryId, run, agent, type, time, position, sequence, runPrevious, previous } = entry;
  const body = entry.hashedBody ?? entry.body;
  return digestOf({ entryId, run, agent, type, time, body, position, sequence, runPrevious, previous });
}
