import { sql, type Kysely, type Migration } from 'kysely';

/**
 * Makes it possible to list, filter and search decided requests, including older ones, and to find undelivered
 * requests.
 */
export const decidedRequests: Migration = {
  async up(db: Kysely<Tables>) {
    await db.schema.alterTable('requests').addColumn('decided_at', 'text').execute();
    for (let after = ''; ;) {
      const rows = await db
        .selectFrom('requests')
        .select(['id', 'agent', 'state'])
        .where('summary', 'is', null)
        .where('id', '>', after)
        .orderBy('id')
        .limit(PAGE)
        .execute();
      for (const { id, agent, state } of rows) {
        const { question } = JSON.parse(state) as OldState;
        const { endedAtMs } = question?.approval ?? {};
        if (question === undefined || endedAtMs === undefined) continue;
        const { subject, approval } = question;
        // Only searched: the page shows the request itself.
        const { title, context } = subject ?? {};
        const summary = JSON.stringify({
          title,
          agent,
          summary: context?.summary,
          requester: approval.terms?.requester,
        });
        const decidedAt = new Date(endedAtMs).toISOString();
        await db.updateTable('requests').set({ decidedAt, summary }).where('id', '=', id).execute();
      }
      const last = rows.at(-1);
      if (last === undefined || rows.length < PAGE) break;
      after = last.id;
    }
    // The second is for the tabs of one result.
    await db.schema.createIndex('requests_decided').on('requests').columns(['decided_at', 'id']).execute();
    await db.schema
      .createIndex('requests_decided_by_status')
      .on('requests')
      .columns(['status', 'decided_at', 'id'])
      .execute();
    await sql`create index notices_failed on notices (subject) where over like '%"failed"%'`.execute(db);
  },
};

const PAGE = 200;

interface OldState {
  readonly question?: {
    readonly subject?: { readonly title: string; readonly context?: { readonly summary?: unknown } };
    readonly approval: { readonly endedAtMs?: number; readonly terms?: { readonly requester: string } };
  };
}

interface Tables {
  requests: { id: string; agent: string | null; state: string; summary: string | null; decidedAt: string | null };
}
