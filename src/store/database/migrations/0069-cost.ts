import { sql, type Kysely, type Migration } from 'kysely';
import { tryParseJson } from '../../../contract/json.ts';
import { readPages } from '../../operations/pages.ts';
import { toAmount, toSlot } from '../../overview/tallies.ts';

interface Row {
  readonly id: string;
  readonly state: string;
  readonly time: string;
}

type StoredAgent = { readonly usage?: { readonly usd?: number; readonly tokens: number } } | null | undefined;

/** Copies each agent's usage out of its large state for reports, and says how many of the tallied tokens have a price. */
export const cost: Migration = {
  async up(db: Kysely<unknown>) {
    await sql`alter table agents add column usage text`.execute(db);
    await sql`alter table tallies add column priced_tokens bigint not null default 0`.execute(db);
    const read = async (last?: Row): Promise<Row[]> => {
      const query = sql<Row>`select id, state, started_at as time from agents
        where id > ${last?.id ?? ''} and state like '%"usage":{%' order by id limit 200`;
      return (await query.execute(db)).rows;
    };
    for await (const page of readPages(read)) for (const row of page) await copyUsage(db, row);
  },
};

/** Nothing says when the tokens were used, so they count at the start of their stage. */
async function copyUsage(db: Kysely<unknown>, { id, state, time }: Row): Promise<void> {
  const usage = (tryParseJson(state) as StoredAgent)?.usage;
  if (usage === undefined) return;
  await sql`update agents set usage = ${JSON.stringify(usage)} where id = ${id}`.execute(db);
  if (usage.usd === undefined) return;
  await sql`insert into tallies (slot, allowed, asked, denied, micro_usd, tokens, priced_tokens)
    values (${toSlot(time)}, 0, 0, 0, 0, 0, ${toAmount(usage.tokens)})
    on conflict (slot) do update set priced_tokens = tallies.priced_tokens + excluded.priced_tokens`.execute(db);
}
