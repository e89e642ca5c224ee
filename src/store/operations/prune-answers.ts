import { sql, type Kysely, type Transaction } from 'kysely';
import { digestOf } from '../../contract/canonical.ts';
import type { ProposalAnswer } from '../../policy/agent/proposal.ts';
import { emptyProofAnswer, emptyProposalAnswer } from '../../policy/erasure/answers.ts';
import { REMOVED, type RetentionPeriod } from '../../policy/retention.ts';
import type { Tables } from '../database/tables.ts';
import { PAGE } from './pages.ts';

// Saved answers quote content: taking back an approval names the call, and a refusal names the edits. Their rows stay,
// because they prevent that a proof is used again, and link a proposal to its action.

export type ProofRow = Pick<Tables['used_proofs'], 'proof' | 'answer'>;

// In JSON, no text can imitate a field.
const HAS_MESSAGE = sql<boolean>`answer like '%"message":"%' and answer not like ${`%"message":"${REMOVED}"%`}`;

/** Empties the answers to the proofs that were used for these requests. */
export async function emptyAnswersAbout(tx: Transaction<Tables>, requestIds: readonly string[]): Promise<void> {
  await emptyProofAnswers(tx, await selectAnswers(tx).where('requestId', 'in', requestIds).execute());
}

/**
 * Returns the due answers that no request takes with it: those about runs, and those to orders,
 * which version 0.3.0 saved without their request.
 */
export function listDueAnswers(
  db: Kysely<Tables>,
  { from, before }: RetentionPeriod,
  after?: ProofRow,
): Promise<ProofRow[]> {
  return selectAnswers(db)
    .where('usedAt', '>=', from)
    .where('usedAt', '<', before)
    .where('proof', '>', after?.proof ?? '')
    .orderBy('proof')
    .limit(PAGE)
    .execute();
}

export async function emptyProofAnswers(tx: Transaction<Tables>, rows: readonly ProofRow[]): Promise<void> {
  for (const { proof, answer } of rows) {
    const emptied = JSON.stringify(emptyProofAnswer(JSON.parse(answer) as object));
    await tx.updateTable('used_proofs').set({ answer: emptied }).where('proof', '=', proof).execute();
  }
}

/** Removes the actions that the agents of these runs have proposed, and the texts of their IDs and answers. */
export async function emptyProposals(tx: Transaction<Tables>, runs: readonly string[]): Promise<void> {
  const agents = tx.selectFrom('agents').select('id').where('run', 'in', runs);
  const rows = await tx
    .selectFrom('proposals')
    .select(['agentId', 'name', 'answer'])
    .where('agentId', 'in', agents)
    .execute();
  for (const { agentId, name, answer } of rows) {
    const emptied = JSON.stringify(emptyProposalAnswer(JSON.parse(answer) as ProposalAnswer));
    await tx
      .updateTable('proposals')
      .set({ name: digestOf(name), request: null, answer: emptied })
      .where('agentId', '=', agentId)
      .where('name', '=', name)
      .execute();
  }
}

function selectAnswers(db: Kysely<Tables>) {
  return db.selectFrom('used_proofs').select(['proof', 'answer']).where(HAS_MESSAGE);
}
