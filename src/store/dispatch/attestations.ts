import type { Transaction } from 'kysely';
import { canonicalize } from '../../contract/canonical.ts';
import type { Attestation, NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import { tryParseJson } from '../../contract/json.ts';
import type { LedgerFact } from '../../contract/ledger.ts';
import { ATTESTATION_LIFE_MS } from '../../policy/dispatch/non-delegable.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';

/** An attestation as stored. Its signature is not verified, so the row may have been changed. */
export interface StoredAttestation extends Pick<Tables['attestations'], 'id' | 'signature'> {
  readonly statement: unknown;
  readonly usedBy: string | undefined;
  readonly usedAt: string | undefined;
}

/**
 * Marks attestations as used, in the transaction that claims a draft. Returns false if one is unknown, used or expired
 * at `time`. The caller must then roll back the transaction.
 */
export async function tryMarkingEachAttestationUsed(
  tx: Transaction<Tables>,
  ids: readonly string[],
  draftId: string,
  time: string,
): Promise<boolean> {
  const wanted = [...new Set(ids)];
  if (wanted.length === 0) return true;
  const used = await tx
    .updateTable('attestations')
    .set({ usedBy: draftId, usedAt: time })
    .where('id', 'in', wanted)
    .where('usedBy', 'is', null)
    .where('time', '>', new Date(Date.parse(time) - ATTESTATION_LIFE_MS).toISOString())
    .returning('id')
    .execute();
  return used.length === wanted.length;
}

export function createAttestations(database: Database) {
  return {
    /** Saves an attestation and records it in the ledger. A repeated call changes nothing. */
    async saveAttestation(attestation: Attestation): Promise<void> {
      const { evidence: _evidence, ...named } = attestation.statement;
      const row = { ...named, statement: canonicalize(attestation.statement), signature: attestation.signature };
      await database.write(async (tx) => {
        const inserted = await tx
          .insertInto('attestations')
          .values(row)
          .onConflict((conflict) => conflict.column('id').doNothing())
          .returning('id')
          .execute();
        if (inserted.length > 0) await appendFacts(database, tx, [createAttestationFact(attestation)]);
      });
    },

    /** Returns the attestations of an action and a class since a time, the oldest first, including used ones. */
    async listAttestations({
      digest,
      scope,
      since,
    }: {
      digest: string;
      scope: NonDelegable;
      since: string;
    }): Promise<StoredAttestation[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('attestations')
          .select(['id', 'statement', 'signature', 'usedBy', 'usedAt'])
          .where('digest', '=', digest)
          .where('scope', '=', scope)
          .where('time', '>', since)
          .orderBy('time')
          .orderBy('id')
          .execute(),
      );
      return rows.map(({ statement, usedBy, usedAt, ...row }) => ({
        ...row,
        statement: tryParseJson(statement),
        usedBy: usedBy ?? undefined,
        usedAt: usedAt ?? undefined,
      }));
    },
  };
}

function createAttestationFact({ statement }: Attestation): LedgerFact {
  const { id, founder, scope, digest, time, evidence } = statement;
  const run = `attestation/${id}`;
  const body = { attestation: id, founder, scope, digest, evidence };
  return { entryId: run, run, agent: null, type: 'attestation.given', time, body };
}
