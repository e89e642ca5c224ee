import { sql, type RawBuilder } from 'kysely';
import type { InboxRow } from '../contract/approval/inbox-row.ts';
import { IdKind, MAX_FOUND_IDS, type FoundId, type IdQuery } from '../contract/found-id.ts';
import type { Database, DatabaseKind } from './database/database.ts';

interface Row extends Omit<FoundId, 'kind'> {
  readonly summary?: string | null;
}

const SELECTS: Readonly<Record<IdKind, string>> = {
  run: 'select id, pipeline as about, started_at as time from runs',
  request: "select id, coalesce(agent, '') as about, created_at as time, summary from requests",
  session: 'select id, folder as about, started_at as time from agent_sessions',
  standingApproval: 'select id, reason as about, granted_at as time from mandates',
};

// The id of a session without its agent, exactly as in the index.
const SESSION_NAME: Readonly<Record<DatabaseKind, string>> = {
  sqlite: "substr(id, instr(id, '/') + 1)",
  postgresql: "substr(id, strpos(id, '/') + 1)",
};

/** Returns the ids that start with a prefix, newest first. If the prefix is a whole id, returns only that. */
export async function findIds(database: Database, { prefix, kind: only }: IdQuery): Promise<FoundId[]> {
  if (prefix === '') return [];
  const wanted = only === undefined ? IdKind.options : [only];
  const select = async (
    kinds: readonly IdKind[],
    condition: (kind: IdKind) => RawBuilder<boolean>,
  ): Promise<FoundId[]> => {
    const found: FoundId[] = [];
    for (const kind of kinds) {
      const query = sql<Row>`${sql.raw(SELECTS[kind])} where ${condition(kind)} limit ${MAX_FOUND_IDS}`;
      const { rows } = await database.read((db) => query.execute(db));
      found.push(...rows.map((row) => toFoundId(kind, row)));
    }
    return found;
  };
  const search = async (
    kinds: readonly IdKind[],
    match: (column: string, text: string) => RawBuilder<boolean>,
  ): Promise<FoundId[]> =>
    select(kinds, (kind) => {
      if (kind !== 'session') return match('id', prefix);
      const name = match(SESSION_NAME[database.kind], prefix);
      // Otherwise, the name of an agent would be a prefix of all its sessions.
      const whole = [prefix, prefix.replace(' ', '/')].filter((text) => /\/./s.test(text));
      return sql<boolean>`(${sql.join([name, ...whole.map((text) => match('id', text))], sql` or `)})`;
    });

  const exact = await select(wanted, () => sql<boolean>`id = ${prefix}`);
  if (exact.length > 0) return exact;
  // Only a session has other spellings of its id.
  const sessions = wanted.filter((kind) => kind === 'session');
  const spelled = await search(sessions, (column, text) => sql<boolean>`${sql.raw(column)} = ${text}`);
  const started = await search(wanted, (column, text) => sqlStartsWith(database.kind, column, text));
  // `claude s1` is the whole id of a session too, but does not hide a run whose id starts with `s1`.
  const found = spelled.length === 0 ? started : [...spelled, ...started.filter(({ kind }) => kind !== 'session')];
  return found.sort((a, b) => b.time.localeCompare(a.time));
}

/** SQLite's `like` ignores case and indexes, and PostgreSQL's ranges depend on the language of the database. */
function sqlStartsWith(kind: DatabaseKind, column: string, text: string): RawBuilder<boolean> {
  const value = sql.raw(column);
  if (kind === 'sqlite') return sql<boolean>`(${value} >= ${text} and ${value} < ${`${text}\u{10FFFF}`})`;
  return sql<boolean>`${value} like ${`${text.replaceAll(/[\\%_]/g, String.raw`\$&`)}%`}`;
}

function toFoundId(kind: IdKind, { id, about, time, summary }: Row): FoundId {
  const title = typeof summary === 'string' ? (JSON.parse(summary) as Partial<InboxRow>).title : undefined;
  return { kind, id, about: title ?? about, time };
}
