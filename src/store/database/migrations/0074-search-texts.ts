import { SqliteAdapter, sql, type Kysely, type Migration } from 'kysely';
import type { EntryContent } from '../../../contract/ledger.ts';
import type { RequestState } from '../../../policy/approval/request-state.ts';
import type { LoggedCall } from '../../../policy/call/logged-call.ts';
import { toStorableName } from '../../approval/request-keys.ts';
import { toTextRow } from '../../ledger-contents.ts';
import { toLedgerEntry } from '../../ledger.ts';
import { readPages } from '../../operations/pages.ts';
import { toContentText, toLoggedCallText } from '../../search/entry-text.ts';
import { toRequestSearchColumn } from '../../search/request-text.ts';
import { parseSearchedRun, toRunSearchColumn } from '../../search/run-text.ts';
import type { Tables } from '../tables.ts';

const PAGE = 200;

/** Stores the words that find each request, run and ledger entry, including the existing ones. */
export const searchTexts: Migration = {
  async up(db: Kysely<Tables>) {
    for (const table of ['requests', 'runs', 'ledger_contents', 'call_log'])
      await sql`alter table ${sql.table(table)} add column search_text text`.execute(db);
    await sql`alter table runs add column requester text`.execute(db);
    const storage = sql.raw(db.getExecutor().adapter instanceof SqliteAdapter ? 'without rowid' : '');
    await sql`create table ledger_texts (
      position bigint not null primary key, request_id text, search_text text not null
    ) ${storage}`.execute(db);

    await fillColumns<'state'>(db, { table: 'requests', from: ['state'] }, ({ state }) => [
      toRequestSearchColumn(JSON.parse(state) as RequestState).searchText,
    ]);
    const runs = { table: 'runs', from: ['id', 'request', 'state'], to: ['search_text', 'requester'] } as const;
    await fillColumns(db, runs, (row) => {
      const run = parseSearchedRun(row);
      return [toRunSearchColumn(run).searchText, toStorableName(run.request.requester)];
    });
    await fillColumns<'content'>(
      db,
      { table: 'ledger_contents', key: 'position', from: ['content'] },
      ({ content }) => [toContentText((JSON.parse(content) as EntryContent).values)],
    );
    const denied = { table: 'call_log', from: ['content'], where: "request_id is null and content <> ''" } as const;
    await fillColumns(db, denied, ({ content }) => [toLoggedCallText(JSON.parse(content) as LoggedCall)]);
    await fillLedgerTexts(db);
  },
};

interface Filling<Source extends string> {
  readonly table: keyof Tables;
  readonly key?: 'id' | 'position';
  readonly from: readonly Source[];
  readonly to?: readonly string[];
  readonly where?: string;
}

async function fillColumns<Source extends string>(
  db: Kysely<Tables>,
  { table, key = 'id', from, to = ['search_text'], where = 'true' }: Filling<Source>,
  compute: (row: Record<Source, string>) => (string | null | undefined)[],
): Promise<void> {
  type Row = Record<Source, string> & { readonly place: string | number };
  const read = async (last?: Row): Promise<Row[]> => {
    const isLater = last === undefined ? sql`true` : sql`${sql.ref(key)} > ${last.place}`;
    const query = sql<Row>`select ${sql.ref(key)} as place, ${sql.raw(from.join(', '))} from ${sql.table(table)}
      where ${isLater} and ${sql.raw(where)} order by 1 limit ${PAGE}`;
    return (await query.execute(db)).rows;
  };
  const type = sql.raw(key === 'id' ? 'text' : 'bigint');
  const changes = sql.raw(to.map((column, index) => `${column} = filled.column${index + 2}`).join(', '));
  for await (const page of readPages(read)) {
    const rows = page.flatMap((row) =>
      skipDamaged(() => sql`(cast(${row.place} as ${type}), ${sql.join(compute(row))})`),
    );
    if (rows.length === 0) continue;
    await sql`update ${sql.table(table)} set ${changes} from (values ${sql.join(rows)}) as filled
      where ${sql.ref(key)} = filled.column1`.execute(db);
  }
}

async function fillLedgerTexts(db: Kysely<Tables>): Promise<void> {
  const entries = db.selectFrom('ledger').selectAll().orderBy('position').limit(PAGE);
  const read = (last?: Tables['ledger']) => entries.where('position', '>', last?.position ?? 0).execute();
  for await (const page of readPages(read)) {
    const rows = page.flatMap((row) => skipDamaged(() => toTextRow(toLedgerEntry(row))));
    if (rows.length > 0) await db.insertInto('ledger_texts').values(rows).execute();
  }
}

/** A damaged row must not stop the upgrade. `ledger verify` reports it. */
function skipDamaged<Row>(create: () => Row): Row[] {
  try {
    return [create()];
  } catch {
    return [];
  }
}
