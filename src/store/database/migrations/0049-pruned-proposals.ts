import type { Kysely, Migration } from 'kysely';

/** Removes the texts that earlier versions left in the answers to the proposals of pruned runs. */
export const prunedProposals: Migration = {
  async up(db: Kysely<Tables>) {
    const pruned = db.selectFrom('runs').select('id').where('prunedAt', 'is not', null);
    const agents = db.selectFrom('agents').select('id').where('run', 'in', pruned);
    const proposals = db.updateTable('proposals').where('agentId', 'in', agents);
    await proposals.set({ answer: REFUSED }).where('draftId', 'is', null).execute();
    const withTexts = await db
      .selectFrom('proposals')
      .select('draftId')
      .where('agentId', 'in', agents)
      .where((eb) => eb.or([eb('answer', 'like', '%"note":%'), eb('answer', 'like', '%"correction":%')]))
      .execute();
    for (const { draftId } of withTexts) {
      const answer = JSON.stringify({ outcome: 'accepted', draftId });
      await db.updateTable('proposals').set({ answer }).where('draftId', '=', draftId).execute();
    }
  },
};

const REFUSED = '{"outcome":"refused","reason":"Removed by retention"}';

interface Tables {
  runs: { id: string; prunedAt: string | null };
  agents: { id: string; run: string };
  proposals: { agentId: string; answer: string; draftId: string | null };
}
