import { sql, type RawBuilder } from 'kysely';
import type { NewsPeriod, Visit } from '../../policy/visit.ts';
import type { Database } from '../database/database.ts';
import { createApprovalReader } from './own-approvals.ts';
import { toKey } from './request-keys.ts';
import { createRequestTable, type ListedRequest } from './request-table.ts';

/** The number of requests of one sort, and the first few. */
export interface SomeRequests {
  readonly count: number;
  readonly listed: readonly ListedRequest[];
}

/** What has happened to a person's requests while she was away. */
export interface VisitNews {
  readonly expired: SomeRequests;
  readonly approvedByTimeout: SomeRequests;
  /** Her approvals whose action has not run, and the number of those whose action has. */
  readonly notRun: SomeRequests;
  readonly isNotRunPartial: boolean;
  readonly run: number;
}

const MAX_LISTED = 5;

const NONE: SomeRequests = { count: 0, listed: [] };

/** The visits of people to the page, and what they have missed in between. */
export function createVisits(database: Database) {
  const table = createRequestTable(database);
  const readApprovals = createApprovalReader(database);

  async function readMissed(person: string, since: string): Promise<Pick<VisitNews, 'expired' | 'approvedByTimeout'>> {
    const missed = { missedBy: person, since };
    const all = await table.count(missed);
    if (all === 0) return { expired: NONE, approvedByTimeout: NONE };
    const isExpired = sql`exists (select 1 from request_keys as result
      where result.request_id = missed.request_id and result.key = ${toKey('result', 'expired')})`;
    const read = async (condition: RawBuilder<unknown>): Promise<SomeRequests> => {
      const query = sql<{ id: string; count: number }>`
        select request_id as id, count(*) over () as count from request_keys as missed
        where key = ${toKey('missed', person)} and time >= ${since} and ${condition}
        order by time desc, request_id desc limit ${MAX_LISTED}`;
      const { rows } = await database.read((db) => query.execute(db));
      return {
        count: rows[0]?.count ?? 0,
        listed: await table.list({ ids: rows.map(({ id }) => id), limit: MAX_LISTED }),
      };
    };
    const expired = await read(isExpired);
    return { expired, approvedByTimeout: expired.count < all ? await read(sql`not ${isExpired}`) : NONE };
  }

  return {
    get: (person: string): Promise<Visit | undefined> =>
      database.read((db) =>
        db
          .selectFrom('visits')
          .select(['startedAt', 'seenAt', 'previousStartedAt', 'previousSeenAt'])
          .where('person', '=', person)
          .executeTakeFirst(),
      ),

    async save(person: string, visit: Visit): Promise<void> {
      await database.write((tx) =>
        tx
          .insertInto('visits')
          .values({ person, ...visit })
          .onConflict((conflict) => conflict.column('person').doUpdateSet(visit))
          .execute(),
      );
    },

    async readNews(person: string, period: NewsPeriod): Promise<VisitNews> {
      const [missed, { notRun, isPartial, run }] = await Promise.all([
        readMissed(person, period.missedSince),
        readApprovals(person, period),
      ]);
      return {
        ...missed,
        notRun: { count: notRun.length, listed: notRun.slice(0, MAX_LISTED) },
        isNotRunPartial: isPartial,
        run,
      };
    },
  };
}
