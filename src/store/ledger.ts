import { randomBytes } from 'node:crypto';
import { sql, type Kysely, type RawBuilder, type Transaction } from 'kysely';
import pLimit from 'p-limit';
import { canonicalize } from '../contract/canonical.ts';
import { summarizeIssues } from '../contract/issues.ts';
import { tryParseJson, type JsonObject } from '../contract/json.ts';
import {
  LEDGER_START,
  type LedgerEntry,
  type LedgerEntryType,
  LedgerFact,
  computeLedgerHash,
} from '../contract/ledger.ts';
import { splitFact, toShownEntry, type SplitFact } from '../policy/ledger-content.ts';
import { redactSecretsIn } from '../values/secrets.ts';
import { stringifyWellFormed } from '../values/recordable-json.ts';
import { sqlContains } from './database/contains.ts';
import { DatabaseSetBack, type Database, type LedgerPlace } from './database/database.ts';
import { send } from './database/pipeline.ts';
import type { Tables } from './database/tables.ts';
import { addContents, saveContents } from './ledger-contents.ts';
import { splitLedger } from './ledger-windows.ts';

export interface EntriesQuery {
  readonly run?: string | undefined;
  readonly agent?: string | undefined;
  readonly type?: LedgerEntryType | undefined;
  /** Texts that the body has as top-level metadata, because content isn't searched. Use it within a run, because bodies have no index. */
  readonly fields?: Readonly<Record<string, string>> | undefined;
  readonly afterPosition?: number | undefined;
  readonly beforePosition?: number | undefined;
  readonly limit?: number | undefined;
}

// Keeps one statement within SQLite's limits (500 parts of a union, 32,766 parameters).
const BATCH = 100;
const PAGE = 500;
const SALT_BYTES = 16;

// Repeats the condition of the index `ledger_clarified_plans`.
const IS_CLARIFIED_PLAN = sql<boolean>`type || '' = 'plan.clarified'`;

/** Thrown if a fact does not match its schema, or if its entry id belongs to another fact. */
export class InvalidFact extends Error {
  override readonly name = 'InvalidFact';
}

export type Ledger = ReturnType<typeof createLedger>;

export function createLedger(database: Database) {
  const listEntries = async (wanted: EntriesQuery = {}): Promise<LedgerEntry[]> => {
    const { run, afterPosition: after, beforePosition: before, limit } = wanted;
    if (database.filter === undefined || run !== undefined || wanted.fields !== undefined) return selectEntries(wanted);
    // No index has the entries that a person may see.
    const found: LedgerEntry[] = [];
    for await (const window of splitLedger(database, { after, before, order: before === undefined ? 'asc' : 'desc' })) {
      found.push(...(await selectEntries({ ...wanted, limit: limit && limit - found.length }, window)));
      if (found.length === limit) break;
    }
    return found;
  };

  const selectEntries = async (wanted: EntriesQuery, window?: RawBuilder<boolean>): Promise<LedgerEntry[]> => {
    const { run, agent, type, fields = {}, afterPosition = 0, beforePosition, limit } = wanted;
    const rows = await database.read(async (db) => {
      let query = db
        .selectFrom('ledger')
        .selectAll()
        .orderBy('position', beforePosition === undefined ? 'asc' : 'desc');
      // A window is within the bounds. Given both, SQLite might search from a bound.
      query = query.where(window ?? sql<boolean>`position > ${afterPosition}`);
      if (window === undefined && beforePosition !== undefined) query = query.where('position', '<', beforePosition);
      if (run !== undefined) query = query.where('run', '=', run);
      // `coalesce` keeps SQLite from using the indexes of agents and types. Within a run, the index of runs is faster.
      const inRun = run !== undefined;
      if (agent !== undefined) query = query.where(inRun ? sql`coalesce(agent, '')` : 'agent', '=', agent);
      if (inRun && type === 'plan.clarified') query = query.where(IS_CLARIFIED_PLAN);
      else if (type !== undefined) query = query.where(inRun ? sql`coalesce(type, '')` : 'type', '=', type);
      for (const [name, value] of Object.entries(fields))
        query = query.where(sqlContains(sql`body`, canonicalize({ [name]: value }).slice(1, -1)));
      if (limit !== undefined) query = query.limit(limit);
      return addContents(db, (await query.execute()).map(toLedgerEntry));
    });
    // The search in the text also finds the fields of nested objects.
    const entries = rows.filter(({ body }) => Object.entries(fields).every(([name, value]) => body[name] === value));
    if (rows.length !== limit || entries.length === limit) return entries;
    const rest = { [beforePosition === undefined ? 'afterPosition' : 'beforePosition']: rows.at(-1)?.position };
    return [...entries, ...(await listEntries({ ...wanted, ...rest, limit: limit - entries.length }))];
  };

  // Appends wait for each other anyway. Waiting here keeps them from occupying connections.
  const limitToOne = pLimit(1);
  return {
    /** Calls `listener` with the ledger entries of this process after their commit. Replaces one of the same name. */
    setLocalEntryListener(listener: (entries: readonly LedgerEntry[]) => void, name = 'log'): void {
      database.setLocalEntryListener(listener, name);
    },
    /**
     * Appends facts in order, all or none, and returns their entries. Returns the existing entry of a fact that was
     * appended before, without its erasable content.
     * @throws InvalidFact if a fact does not match its schema, or has the entry id of another type or run.
     */
    async append(facts: readonly LedgerFact[]): Promise<LedgerEntry[]> {
      const valid = facts.map(toValidFact);
      return (await limitToOne(() => database.write((tx) => appendValidFacts(database, tx, valid)))).map(toShownEntry);
    },
    /**
     * Returns entries in order, of one run, agent or type or of all, after a position (default: 0), at most `limit`
     * (default: no limit). With `beforePosition`, returns the last entries before it, the latest first.
     */
    listEntries,
    /** Returns all entries in order, of one run or of all, and reads them page by page. */
    async *streamEntries(run?: string, afterPosition?: number): AsyncIterable<LedgerEntry> {
      for (let page = await listEntries({ run, limit: PAGE, afterPosition }); page.length > 0;) {
        yield* page;
        page = await listEntries({ run, limit: PAGE, afterPosition: page.at(-1)?.position });
      }
    },
    /** Returns the first entry, whose hash identifies a database and its backups. */
    getFirstEntry: (): Promise<Pick<LedgerEntry, 'hash' | 'time'> | undefined> =>
      database.read((db) =>
        db.selectFrom('ledger').select(['hash', 'time']).orderBy('position').limit(1).executeTakeFirst(),
      ),
    /** Returns the entry `run.started` of a run, with only its metadata. */
    async findRunStart(run: string): Promise<LedgerEntry | undefined> {
      // It's one of the run's first entries, so the search ends early.
      const { rows } = await database.read((db) =>
        sql<Tables['ledger']>`
          select * from ledger where run = ${run} and coalesce(type, '') = 'run.started'
          order by position limit 1`.execute(db),
      );
      return rows.map(toLedgerEntry)[0];
    },
    /** Returns the entries `run.started` after a position whose run continues another, with only their metadata. */
    async listContinuingStarts(afterPosition: number, limit: number): Promise<LedgerEntry[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('ledger')
          .selectAll()
          .where('type', '=', 'run.started')
          .where('position', '>', afterPosition)
          .where('body', 'like', '%"continues":%')
          .orderBy('position')
          .limit(limit)
          .execute(),
      );
      return rows.map(toLedgerEntry);
    },
    /** Returns the last entry, or undefined if the ledger is empty. */
    async getLastEntry(): Promise<LedgerEntry | undefined> {
      return (await listEntries({ beforePosition: Number.MAX_SAFE_INTEGER, limit: 1 }))[0];
    },
  };
}

/**
 * Appends facts in the transaction of the change that they record. `check` reads under the ledger's lock, in the same
 * round trip as the ledger's own read, and can reject the transaction before anything is appended.
 */
export async function appendFacts(
  database: Database,
  tx: Transaction<Tables>,
  facts: readonly LedgerFact[],
  check?: () => Promise<void>,
): Promise<void> {
  await appendValidFacts(database, tx, facts.map(toValidFact), check);
}

/**
 * Checks that the ledger still has the last entry that this process has seen, and remembers the new last entry.
 * Appending facts includes this check.
 * @throws DatabaseSetBack if the entry is missing.
 */
export async function checkLastSeen(database: Database, tx: Transaction<Tables>): Promise<void> {
  const seen = database.getLastSeenEntry();
  const places = tx.selectFrom('ledger').select(['position', 'hash']);
  if (seen !== undefined) {
    const there = await places.where('position', '=', seen.position).executeTakeFirst();
    if (there?.hash !== seen.hash) throw new DatabaseSetBack(seen);
  }
  const last = await places.orderBy('position', 'desc').limit(1).executeTakeFirst();
  if (last !== undefined) database.rememberEntry(last);
}

/** Returns whether an entry exists. Repeated work uses this to detect that it was already done. */
export async function isRecorded(db: Kysely<Tables>, entryId: string): Promise<boolean> {
  const row = await db.selectFrom('ledger').select('position').where('entryId', '=', entryId).executeTakeFirst();
  return row !== undefined;
}

// Workers apply orders within seconds. Such orders are not compared, because the clocks of operators may differ.
const APPLIED_WITHIN_MS = 5_000;

/** Returns whether an order waited for a worker while its run got an entry of this type, such as a later stop. */
export async function isOverruled(
  tx: Transaction<Tables>,
  { run, type, time }: Pick<LedgerFact, 'run' | 'type' | 'time'>,
): Promise<boolean> {
  if (Date.now() < Date.parse(time) + APPLIED_WITHIN_MS) return false;
  const row = await tx
    .selectFrom('ledger')
    .select('position')
    .where('run', '=', run)
    .where('type', '=', type)
    .where('time', '>', time)
    .limit(1)
    .executeTakeFirst();
  return row !== undefined;
}

function toValidFact(input: LedgerFact): SplitFact {
  // Signals may contain lone surrogates, which UTF-8 can't encode.
  const fact = JSON.parse(stringifyWellFormed(input)) as LedgerFact;
  const { error } = LedgerFact.safeParse(fact);
  if (error !== undefined)
    throw new InvalidFact(`Invalid ledger entry ${fact.entryId}: ${summarizeIssues(error, fact)}`);
  // Redacted, because entries can't be changed, and contain text of other people and programs.
  return splitFact({ ...fact, body: redactSecretsIn(fact.body) }, () => randomBytes(SALT_BYTES).toString('hex'));
}

async function appendValidFacts(
  database: Database,
  tx: Transaction<Tables>,
  facts: readonly SplitFact[],
  check?: () => Promise<void>,
): Promise<LedgerEntry[]> {
  if (facts.length === 0 && check === undefined) return [];
  // A rehearsal doesn't take the ledger's lock, so its entries would collide with real ones.
  if (database.isRehearsal) {
    await check?.();
    return [];
  }
  const [batch, rest] = [facts.slice(0, BATCH), facts.slice(BATCH)];
  const seen = database.getLastSeenEntry();
  const [, known] = await Promise.all([
    database.lockLedger(tx),
    batch.length === 0 ? undefined : readEntriesNeededToAppend(tx, batch, seen),
    check?.(),
  ]);
  if (known === undefined) return [];
  const entries = await appendBatch(database, tx, batch, { seen, known });
  return [...entries, ...(await appendValidFacts(database, tx, rest))];
}

async function appendBatch(
  database: Database,
  tx: Transaction<Tables>,
  facts: readonly SplitFact[],
  { seen, known }: { readonly seen: LedgerPlace | undefined; readonly known: readonly LedgerEntry[] },
): Promise<LedgerEntry[]> {
  if (seen !== undefined && !known.some(({ hash }) => hash === seen.hash)) throw new DatabaseSetBack(seen);
  const byId = new Map(known.map((entry) => [entry.entryId, entry]));
  const runHeads = new Map(known.map((entry) => [entry.run, entry]));
  let head = known.at(-1);

  const added: LedgerEntry[] = [];
  const entries = facts.map((fact) => {
    const existing = byId.get(fact.entryId);
    if (existing !== undefined) {
      if (existing.type === fact.type && existing.run === fact.run) return existing;
      const { entryId, type, run } = fact;
      throw new InvalidFact(
        `Ledger entry ID ${entryId} is already used by ${existing.type} in run ${existing.run}. Use a new ID for ${type} in run ${run}.`,
      );
    }
    const entry = createLinkedEntry(fact, head, runHeads.get(fact.run));
    head = entry;
    runHeads.set(entry.run, entry);
    byId.set(entry.entryId, entry);
    added.push(entry);
    return entry;
  });

  const rows = added.map(({ content: _content, ...entry }) => ({ ...entry, body: canonicalize(entry.body) }));
  if (rows.length > 0) {
    await send(tx, tx.insertInto('ledger').values(rows));
    await saveContents(tx, added);
    const shown = added.map(toShownEntry);
    await database.runAppendHook(tx, shown);
    database.runAfterCommit(tx, () => database.notifyEntryListener(shown));
  }
  const last = head;
  if (last !== undefined) database.runAfterCommit(tx, () => database.rememberEntry(last));
  return entries;
}

/**
 * Returns, in one statement and in order of position: the entries with the facts' ids, the last entry of each of their
 * runs, the last entry of the ledger, and the last entry that this process has seen.
 */
async function readEntriesNeededToAppend(
  tx: Transaction<Tables>,
  facts: readonly LedgerFact[],
  lastSeen: LedgerPlace | undefined,
): Promise<LedgerEntry[]> {
  const ids = facts.map((fact) => fact.entryId);
  const runs = [...new Set(facts.map((fact) => fact.run))];
  const lastOfRuns = runs.map(
    (run) => sql`union all select * from ledger where position = (select max(position) from ledger where run = ${run})`,
  );
  // Written as SQL, because each commit needs this query, and building it would take longer than executing it.
  const { rows } = await sql<Tables['ledger']>`
    select * from ledger where entry_id in (${sql.join(ids)})
    union all select * from ledger where position = (select max(position) from ledger)
    union all select * from ledger where position = ${lastSeen?.position ?? 0}
    ${sql.join(lastOfRuns, sql` `)}`.execute(tx);
  return rows.map(toLedgerEntry).sort((a, b) => a.position - b.position);
}

function createLinkedEntry(
  fact: SplitFact,
  head: LedgerEntry | undefined,
  runHead: LedgerEntry | undefined,
): LedgerEntry {
  const { entryId, run, agent, type, time, body, content } = fact;
  const entry = {
    position: (head?.position ?? 0) + 1,
    sequence: (runHead?.sequence ?? 0) + 1,
    entryId,
    run,
    agent,
    type,
    time,
    body,
    runPrevious: runHead?.hash ?? LEDGER_START,
    previous: head?.hash ?? LEDGER_START,
  };
  return { ...entry, hash: computeLedgerHash(entry), ...(content && { content }) };
}

/** Returns an entry without its content. Returns a damaged body as `unreadable`, which fails verification. */
export function toLedgerEntry(row: Tables['ledger']): LedgerEntry {
  return { ...row, body: (tryParseJson(row.body) as JsonObject | undefined) ?? { unreadable: row.body } };
}
