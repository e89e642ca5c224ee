import { sql, type RawBuilder, type Transaction } from 'kysely';
import { ATTESTATION_LIFE_MS } from '../../policy/dispatch/non-delegable.ts';
import { REMOVED, type RetentionPeriod } from '../../policy/retention.ts';
import { OFFERED_AT } from '../call/call-log.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { PAGE, readPages } from './pages.ts';
import { emptyProofAnswers, listDueAnswers, type ProofRow } from './prune-answers.ts';
import { findNeededRuns } from './prune-chains.ts';
import { eraseContents, HAS_NO_ACTION, listDueContents, type ContentPlace } from './prune-copies.ts';
import {
  emptyRequests,
  emptyRuns,
  findPlansInUse,
  findUnfinishedRuns,
  listDueRequests,
  listDueRuns,
  listOwnArtifacts,
  type DueRequest,
  type PruneCursor,
} from './prune-content.ts';
import { emptyRestrictions, emptyStandingApprovals, HAS_REASON } from './prune-orders.ts';

export interface PruneOptions {
  readonly isDryRun: boolean;
  readonly nowMs: number;
  /** Ends the work after the current page. */
  readonly signal?: AbortSignal | undefined;
}

/** `kept`: the run is due, but has an open request, an unknown outcome or undelivered work. */
export type RunRetention = 'due' | 'kept' | 'recent';

interface DueRows {
  readonly table: string;
  /** Default: `id`. */
  readonly key?: string;
  readonly due: RawBuilder<unknown>;
  /** Reads in the order of an index on `time`. In the order of the key, each pruning would read the whole table. */
  readonly isByTime?: true;
}

// A proof is valid for a day. Removing a used proof earlier would allow it again.
const CREDENTIALS_MS = 2 * 86_400_000;

export type Pruning = ReturnType<typeof createPruning>;

/**
 * Lets the default retention cover all data of a new database. Hooks judge calls before Mandate's first start, and those
 * would otherwise count as data of an earlier release.
 */
export async function applyDefaultsToAll(database: Database): Promise<void> {
  await database.write((tx) => tx.updateTable('retention').set({ since: '' }).execute());
}

/** Removes ended things in short transactions, which several processes can repeat. */
export function createPruning(database: Database) {
  const deleteRows = (rows: DueRows, options: PruneOptions) =>
    changeRows(sql`delete from ${sql.table(rows.table)}`, rows, options);

  const changeRows = (change: RawBuilder<unknown>, rows: DueRows, options: PruneOptions) =>
    visitRows(rows, options, (tx, ids) =>
      sql`${change} where ${sql.ref(rows.key ?? 'id')} in (${sql.join(ids)}) and ${rows.due}`.execute(tx),
    );

  const visitRows = async (
    rows: DueRows,
    options: PruneOptions,
    change: (tx: Transaction<Tables>, ids: string[]) => Promise<unknown>,
  ) => {
    let count = 0;
    for await (const page of readPages<PruneCursor>((last) =>
      database.read(async (db) => (await selectDueRows(rows, last).execute(db)).rows),
    )) {
      options.signal?.throwIfAborted();
      const ids = page.map(({ id }) => id);
      if (!options.isDryRun) await database.write((tx) => change(tx, ids));
      count += page.length;
    }
    return count;
  };

  /** Erases what saved answers and the errors of attempts quote. Both tables usually have only the last 30 days. */
  const eraseQuotes = async (period: RetentionPeriod, options: PruneOptions): Promise<void> => {
    if (options.isDryRun) return;
    for await (const page of readPages<ProofRow>((last) => database.read((db) => listDueAnswers(db, period, last)))) {
      options.signal?.throwIfAborted();
      await database.write((tx) => emptyProofAnswers(tx, page));
    }
    const due = sql`time >= ${period.from} and time < ${period.before} and error <> ${REMOVED}`;
    await changeRows(sql`update calls set error = ${REMOVED}`, { table: 'calls', due, isByTime: true }, options);
  };

  /** Erases the reasons for restrictions, and the texts of standing approvals and attestations that have ended. */
  const eraseOrders = async ({ from, before }: RetentionPeriod, options: PruneOptions): Promise<void> => {
    const hasReason = sql`changed_at >= ${from} and changed_at < ${before} and ${HAS_REASON}`;
    await visitRows({ table: 'restrictions', key: 'subject', due: hasReason }, options, emptyRestrictions);
    const hasEnded = sql`granted_at >= ${from} and (expires_at < ${before} or withdrawn_at < ${before})
      and (reason <> ${REMOVED} or withdrawn_because <> ${REMOVED})`;
    await visitRows({ table: 'mandates', due: hasEnded }, options, emptyStandingApprovals);
    const expired = new Date(options.nowMs - ATTESTATION_LIFE_MS).toISOString();
    const due = sql`time >= ${from} and time < ${before} and time < ${expired} and statement <> '{}'`;
    await changeRows(sql`update attestations set statement = '{}'`, { table: 'attestations', due }, options);
  };

  return {
    /** Returns the time of the upgrade since which the defaults apply. Empty if they have always applied. */
    async getDefaultsSince(): Promise<string> {
      return (await database.read((db) => db.selectFrom('retention').select('since').executeTakeFirstOrThrow())).since;
    },

    /** Counts what began before a time and still has its content. */
    async countBefore(time: string): Promise<Record<'runs' | 'requests' | 'sessions' | 'notifications', number>> {
      const count = async (rows: RawBuilder<unknown>): Promise<number> =>
        Number(
          (await database.read((db) => sql<{ n: number }>`select count(*) as n from ${rows}`.execute(db))).rows[0]?.n,
        );
      return {
        runs: await count(sql`runs where ended_at is not null and pruned_at is null and started_at < ${time}`),
        requests: await count(sql`requests where ended = 1 and pruned_at is null and created_at < ${time}`),
        sessions: await count(sql`agent_sessions where started_at < ${time}`),
        notifications: await count(sql`notices where told_at is not null and created_at < ${time}`),
      };
    },

    /** Omits ids that are not runs. */
    classifyRuns(ids: readonly string[], { from, before }: RetentionPeriod): Promise<Map<string, RunRetention>> {
      return database.read(async (db) => {
        const runs = await db
          .selectFrom('runs')
          .select(['id', 'startedAt', 'endedAt'])
          .where('id', 'in', ids)
          .execute();
        const due = runs.filter(({ startedAt, endedAt }) => startedAt >= from && (endedAt ?? before) < before);
        const kept = await findUnfinishedRuns(
          db,
          due.map(({ id }) => id),
        );
        return new Map(runs.map((run) => [run.id, kept.has(run.id) ? 'kept' : due.includes(run) ? 'due' : 'recent']));
      });
    },

    async pruneSessions({ from, before }: RetentionPeriod, options: PruneOptions) {
      const expired = [before, new Date(options.nowMs - CREDENTIALS_MS).toISOString()].sort()[0];
      const used = sql`used_at >= ${from} and used_at < ${expired}`;
      // A remembered device can be unused for weeks. Without its row, its token would count as a personal token.
      const signedOut = sql`${used} and not exists (select 1 from tokens where tokens.id = sessions.token
        and revoked_at is null and expires_at > ${new Date(options.nowMs).toISOString()})`;
      const idle = sql`started_at >= ${from} and last_call_at < ${before}
        and not exists (select 1 from requests where run = 'session/' || agent_sessions.id and ended = 0)`;
      const unseen = sql`seen_at >= ${from} and seen_at < ${before}`;
      await deleteRows({ table: 'laptops', key: 'agent', due: unseen }, options);
      return {
        sessions:
          (await deleteRows({ table: 'agent_sessions', due: idle }, options)) +
          (await deleteRows({ table: 'sessions', key: 'token', due: signedOut }, options)),
        proofs: await deleteRows({ table: 'used_proofs', key: 'proof', due: used }, options),
      };
    },

    /** Removes the delivered notifications that are due in any of the periods. */
    pruneNotifications(periods: readonly RetentionPeriod[], options: PruneOptions): Promise<number> {
      const sent = periods.map(({ from, before }) => sql`created_at >= ${from} and told_at < ${before}`);
      const due = sql`(${sql.join([sql`1 = 0`, ...sent], sql` or `)})
        and not exists (select 1 from requests where requests.id = notices.subject and ended = 0)`;
      return deleteRows({ table: 'notices', due }, options);
    },

    /** Erases the contents of ledger entries that no request or run takes with it, and denied and watched calls. */
    async pruneEntries(period: RetentionPeriod, options: PruneOptions): Promise<number> {
      const { isDryRun, signal } = options;
      const due = sql`time >= ${period.from} and time < ${period.before}`;
      // Literal conditions, because databases do not use a partial index for parameters.
      const isLogged = sql`${due} and request_id is null and content <> ''`;
      const logged: DueRows = { table: 'call_log', due: isLogged, isByTime: true };
      await changeRows(sql`update call_log set content = '', series = null, search_text = null`, logged, options);
      await eraseQuotes(period, options);
      await eraseOrders(period, options);
      // If such an action is just being opened, its facts are looked up again.
      const isUnused = sql`time = ${sql.lit(OFFERED_AT)}
        and not exists (select 1 from requests where id = call_facts.request_id and pruned_at is null)`;
      await deleteRows({ table: 'call_facts', key: 'request_id', due: isUnused }, options);
      const isOver = sql`changed_at >= ${period.from} and changed_at < ${period.before} and ${HAS_NO_ACTION}`;
      await deleteRows({ table: 'mcp_calls', due: isOver }, options);
      // Notifications of denials quote them, and belong to no request. Delivered ones are pruned like all others.
      const isUnsent = sql`id like '%-calls_denied' and told_at is null
        and created_at >= ${period.from} and created_at < ${period.before}`;
      const isIncluded = sql`told_with in (select id from notices where ${isUnsent})`;
      await changeRows(sql`update notices set told_with = null`, { table: 'notices', due: isIncluded }, options);
      await deleteRows({ table: 'notices', due: isUnsent }, options);
      // A denied call counts by its entry in the ledger.
      let count = await deleteRows({ table: 'watched_calls', due, isByTime: true }, options);
      for await (const page of readPages<ContentPlace>((last) =>
        database.read((db) => listDueContents(db, period, last)),
      )) {
        signal?.throwIfAborted();
        if (!isDryRun) await database.write((tx) => eraseContents(tx, page));
        count += page.length;
      }
      return count;
    },

    emptyLog: (): Promise<void> => database.emptyLog(),

    async pruneRequests(period: RetentionPeriod, { isDryRun, nowMs, signal }: PruneOptions): Promise<number> {
      let count = 0;
      for await (const page of readPages<DueRequest>((last) =>
        database.read((db) => listDueRequests(db, period, last)),
      )) {
        signal?.throwIfAborted();
        const runs = page.flatMap(({ run }) => (run === null ? [] : [run]));
        const kept = await database.read((db) => findNeededRuns(db, runs, period));
        const due = page.filter(({ run }) => run === null || !kept.has(run)).map(({ id }) => id);
        if (due.length === 0) continue;
        const inUse = await database.read((db) => findPlansInUse(db, due, period));
        const ids = due.filter((id) => !inUse.has(id));
        if (ids.length === 0) continue;
        if (!isDryRun) await database.write((tx) => emptyRequests(tx, ids, new Date(nowMs).toISOString()));
        count += ids.length;
      }
      return count;
    },

    /** In a dry run, `onArtifacts` receives the artifacts that would be released. */
    async pruneRuns(
      period: RetentionPeriod,
      { isDryRun, nowMs, signal }: PruneOptions,
      onArtifacts?: (digests: string[]) => Promise<void>,
    ): Promise<number> {
      let count = 0;
      for await (const page of readPages<PruneCursor>((last) => database.read((db) => listDueRuns(db, period, last)))) {
        signal?.throwIfAborted();
        const all = page.map(({ id }) => id);
        const kept = await database.read((db) => findNeededRuns(db, all, period));
        const ids = all.filter((id) => !kept.has(id));
        if (ids.length === 0) continue;
        if (isDryRun) await onArtifacts?.(await database.read((db) => listOwnArtifacts(db, ids, period)));
        else await database.write((tx) => emptyRuns(tx, ids, new Date(nowMs).toISOString()));
        count += ids.length;
      }
      return count;
    },

    /** Yields the artifacts of pruned runs. `isUsed`: another run has the same file. */
    listReleasedArtifacts(): AsyncGenerator<{ digest: string; isUsed: number }[], void> {
      return readPages((last) =>
        database.read(async (db) => {
          const { rows } = await sql<{ digest: string; isUsed: number }>`
            select digest, coalesce((select 1 from outputs where artifact_digest = digest limit 1), 0) as is_used
            from released_artifacts where digest > ${last?.digest ?? ''} order by digest limit ${PAGE}`.execute(db);
          return rows;
        }),
      );
    },

    async forgetArtifacts(digests: readonly string[]): Promise<void> {
      if (digests.length === 0) return;
      await database.write((tx) => tx.deleteFrom('released_artifacts').where('digest', 'in', digests).execute());
    },
  };
}

function selectDueRows(
  { table, key = 'id', due, isByTime }: DueRows,
  last: PruneCursor = { id: '', time: '' },
): RawBuilder<PruneCursor> {
  const from = sql.table(table);
  const id = sql.ref(key);
  if (isByTime !== true)
    return sql`select ${id} as id, '' as time from ${from} where ${id} > ${last.id} and ${due} order by 1 limit ${PAGE}`;
  return sql`select ${id} as id, time from ${from}
    where (time, ${id}) > (${last.time}, ${last.id}) and ${due} order by 2, 1 limit ${PAGE}`;
}
