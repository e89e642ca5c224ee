import { sql, type Kysely, type Transaction } from 'kysely';
import { digestOf } from '../contract/canonical.ts';
import type { Json } from '../contract/json.ts';
import type { RecordedRestriction, RestrictionChange, RestrictionSubject } from '../policy/restriction.ts';
import type { Database } from './database/database.ts';
import type { Tables } from './database/tables.ts';

// Each restriction is saved here in the transaction that makes it, and its writer then waits for the copy in Temporal.
// If the process dies in between, or Temporal is away, a worker finds the row and makes the copy.

const PAGE = 500;

export function createRestrictionQueue(database: Database) {
  let copy: (change: RestrictionChange) => Promise<void> = () => Promise.resolve();
  database.setRestrictionHook(async (tx, restriction) => {
    await database.lockLedger(tx);
    const key = toSubjectKey(restriction.subject);
    const before = (await readChangeTimes(tx, [key])).get(key);
    const changedAt = new Date(Math.max(Date.now(), before === undefined ? 0 : Date.parse(before) + 1)).toISOString();
    const change = { key, changedAt, restriction };
    await saveChange(tx, change, false);
    // The restriction holds without its copy.
    database.runAfterCommit(tx, () => copy(change).catch(() => undefined));
  });

  return {
    /** Sets the function that copies each restriction of this process before its write returns. */
    setRestrictionCopier(copier: typeof copy): void {
      copy = copier;
    },

    /** Returns some of the changes that no worker has found in Temporal yet. */
    async listUncopied(): Promise<RestrictionChange[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('restrictions')
          .selectAll()
          // A literal condition, because databases do not use a partial index for parameters.
          .where(sql<boolean>`is_copied = 0`)
          .orderBy('changedAt')
          .limit(PAGE)
          .execute(),
      );
      return rows.map(({ subject: key, changedAt, restriction }) => {
        return { key, changedAt, restriction: JSON.parse(restriction) as RecordedRestriction };
      });
    },

    async markCopied({ key, changedAt }: RestrictionChange): Promise<void> {
      await database.write((tx) =>
        tx
          .updateTable('restrictions')
          .set({ isCopied: 1 })
          .where('subject', '=', key)
          .where('changedAt', '=', changedAt)
          .execute(),
      );
    },

    /** Returns when any of these subjects was last changed. */
    async findLatestChange(subjects: readonly RestrictionSubject[]): Promise<string | undefined> {
      const times = await database.read((db) => readChangeTimes(db, subjects.map(toSubjectKey)));
      return [...times.values()].sort().at(-1);
    },

    /** Returns when these subjects were last changed, by their keys. */
    mapChangeTimes: (keys: readonly string[]): Promise<Map<string, string>> =>
      database.read((db) => readChangeTimes(db, keys)),
  };
}

/** Returns the same database for changes that Temporal needs no copy of. */
export function withoutCopies(database: Database): Database {
  return { ...database, recordRestriction: () => Promise.resolve() };
}

export async function findRestriction(
  db: Kysely<Tables>,
  subject: RestrictionSubject,
): Promise<RecordedRestriction | undefined> {
  const row = await db
    .selectFrom('restrictions')
    .select('restriction')
    .where('subject', '=', toSubjectKey(subject))
    .executeTakeFirst();
  return row && (JSON.parse(row.restriction) as RecordedRestriction);
}

export async function readChangeTimes(db: Kysely<Tables>, keys: readonly string[]): Promise<Map<string, string>> {
  const times = new Map<string, string>();
  for (let start = 0; start < keys.length; start += PAGE) {
    const rows = await db
      .selectFrom('restrictions')
      .select(['subject', 'changedAt'])
      .where('subject', 'in', keys.slice(start, start + PAGE))
      .execute();
    for (const { subject, changedAt } of rows) times.set(subject, changedAt);
  }
  return times;
}

export async function saveChange(
  tx: Transaction<Tables>,
  { key, changedAt, restriction }: RestrictionChange,
  isCopied: boolean,
): Promise<void> {
  const columns = { changedAt, restriction: JSON.stringify(restriction), isCopied: Number(isCopied) };
  await tx
    .insertInto('restrictions')
    .values({ subject: key, ...columns })
    .onConflict((conflict) => conflict.column('subject').doUpdateSet(columns))
    .execute();
}

function toSubjectKey(subject: RestrictionSubject): string {
  // JSON has no undefined members.
  return digestOf(JSON.parse(JSON.stringify(subject)) as Json).slice(-32);
}
