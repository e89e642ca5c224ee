import type { Transaction } from 'kysely';
import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

/** Used proofs of orders, settlements and refused decisions. A repeated proof gets its first answer again. */
export function createUsedProofs(database: Database) {
  return {
    /** Returns the saved answers by proof. Unused proofs are missing. */
    async findAnswers(proofKeys: readonly string[]): Promise<Map<string, DecisionAnswer>> {
      if (proofKeys.length === 0) return new Map();
      const rows = await database.read((db) =>
        db.selectFrom('used_proofs').select(['proof', 'answer']).where('proof', 'in', proofKeys).execute(),
      );
      return new Map(rows.map(({ proof, answer }) => [proof, JSON.parse(answer) as DecisionAnswer]));
    },

    /**
     * Returns the saved answer to a proof, or calls `createAnswer` and saves its result. Saves nothing without a proof.
     */
    async answerOnce<Answer extends object>(
      proof: string | undefined,
      requestId: string,
      createAnswer: () => Promise<Answer>,
    ): Promise<Answer> {
      if (proof === undefined) return createAnswer();
      const before = (await this.findAnswers([proof])).get(proof) as object | undefined;
      if (before !== undefined) return before as Answer;
      const answered = await createAnswer();
      await database.write((tx) => saveUsedProofs(tx, [{ proof, answer: answered }], requestId, Date.now()));
      return answered;
    },
  };
}

export async function saveUsedProofs(
  tx: Transaction<Tables>,
  usedProofs: readonly { readonly proof: string; readonly answer: object }[],
  requestId: string,
  usedAtMs: number,
): Promise<void> {
  const rows = new Map(usedProofs.map(({ proof, answer }) => [proof, JSON.stringify(answer)]));
  if (rows.size === 0) return;
  const usedAt = new Date(usedAtMs).toISOString();
  await tx
    .insertInto('used_proofs')
    .values(Array.from(rows, ([proof, answer]) => ({ proof, requestId, answer, usedAt })))
    .onConflict((conflict) => conflict.column('proof').doNothing())
    .execute();
}
