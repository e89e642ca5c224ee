import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { InboxQuery } from '../../contract/read-activities.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import type { OpenedRequest } from '../../policy/run/place-decision.ts';
import { sqlContains } from '../database/contains.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import type { OpenQuery } from '../operations/pages.ts';
import { sqlRequestMatches } from '../search/request-text.ts';

/** Filters. A request must match all of them. */
export interface StatesQuery {
  readonly ids?: readonly string[];
  readonly run?: string;
  readonly agent?: string;
  /** The status of the approval or its action. Finds only requests that have not ended. */
  readonly openStatus?: string;
  readonly hasEnded?: true;
  readonly limit: number;
}

/** The numbers of open requests: for one person, for all people, and with an unknown outcome. */
export interface RequestCounts {
  readonly mine: number;
  readonly all: number;
  readonly unknown: number;
}

/** The key of the list of all open requests. */
export const ALL = '*';

export function toPersonKey(id: string): string {
  return `person/${id}`;
}

export function toGroupKey(name: string): string {
  return `group/${name}`;
}

export type SummaryFilter = Pick<InboxQuery, 'search' | 'project' | 'agent'>;

/** Returns conditions on the summary of a request. In JSON, no text can imitate a field. */
export function listSummaryConditions(
  summary: RawBuilder<unknown>,
  { project, agent }: Omit<SummaryFilter, 'search'>,
): RawBuilder<boolean>[] {
  const fields = Object.entries(omitUndefined({ project, agent }));
  return fields.map(([name, value]) => sqlContains(summary, `"${name}":${JSON.stringify(value)}`));
}

// Literal conditions, because databases do not use a partial index for parameters.
const OPEN = sql<boolean>`requests.ended = 0`;
/** Includes approved actions that may have happened after a restored backup. */
export const HAS_UNKNOWN_OUTCOME = sql<boolean>`requests.status in ('needs_reconciliation', 'approved')
  and (requests.status <> 'approved' or requests.restored_from is not null)`;
const ENDED = sql<boolean>`requests.ended = 1`;

// Fewer than a page has, because the next page continues after a request that no call waits for.
const MAX_WAITING = 40;

/** Returns the end of each current wait by the id of its request, the earliest first. */
async function readWaits(db: Kysely<Tables>): Promise<ReadonlyMap<string, string>> {
  const rows = await db
    .selectFrom('waiting_calls')
    .select(['requestId', 'waitsUntil'])
    .where('waitsUntil', '>', new Date().toISOString())
    .orderBy('waitsUntil')
    .limit(MAX_WAITING)
    .execute();
  return new Map(rows.map(({ requestId, waitsUntil }) => [requestId, waitsUntil]));
}

type InboxPosition = Readonly<Record<'priority' | 'deadline' | 'requestId', string>>;

function sqlIsAfter({ priority, deadline, requestId }: InboxPosition): RawBuilder<boolean> {
  return sql<boolean>`(asked.priority, asked.deadline, asked.request_id) > (${priority}, ${deadline}, ${requestId})`;
}

export function createRequestListQueries(database: Database) {
  return {
    /** Returns open requests, the most urgent first. */
    async listInbox({
      ids,
      who,
      group,
      run,
      overdue,
      priority,
      waitingFirst,
      limit,
      after,
      search,
      ...names
    }: InboxQuery): Promise<InboxRow[]> {
      const whom = who !== undefined ? toPersonKey(who) : group !== undefined ? toGroupKey(group) : ALL;
      const also = who !== undefined && group !== undefined ? toGroupKey(group) : undefined;
      return database.read(async (db) => {
        let query = db
          .selectFrom('asked')
          .innerJoin('requests', 'requests.id', 'asked.requestId')
          .select(['asked.requestId', 'requests.summary'])
          .where('asked.who', '=', whom);
        if (also !== undefined) {
          // PostgreSQL checks this subquery row by row until the page is full. With `exists`, it would join and sort
          // all rows.
          query = query.where((is) =>
            is(
              is
                .selectFrom('asked as group')
                .select('group.who')
                .whereRef('group.requestId', '=', 'asked.requestId')
                .where('group.who', '=', also),
              'is not',
              null,
            ),
          );
        }
        // These filters match few requests and have indexes, so their requests are read first.
        const few = db.selectFrom('requests').select('requests.id').where(OPEN);
        if (run !== undefined) query = query.where('asked.requestId', 'in', few.where('requests.run', '=', run));
        if (overdue === true) {
          query = query.where('asked.requestId', 'in', few.where('requests.status', '=', 'suspended'));
        }
        if (ids !== undefined) query = query.where('asked.requestId', 'in', ids);
        if (priority !== undefined) query = query.where('asked.priority', '=', priority);
        const conditions = listSummaryConditions(sql`found.summary`, names);
        const isFound = sqlRequestMatches('found', search);
        if (isFound !== undefined) conditions.push(isFound);
        for (const condition of conditions) {
          // A subquery for each row, as above. Otherwise PostgreSQL would sort all matching rows.
          query = query.where(
            sql<boolean>`(select ${condition} from requests as found where found.id = asked.request_id)`,
          );
        }
        const waits = await readWaits(db);
        const first = waitingFirst === true && after === undefined ? [...waits.keys()] : [];
        const waiting = first.length === 0 ? [] : await query.where('asked.requestId', 'in', first).execute();
        if (first.length > 0) query = query.where('asked.requestId', 'not in', first);
        waiting.sort((one, other) => first.indexOf(one.requestId) - first.indexOf(other.requestId));

        if (after !== undefined) query = query.where(sqlIsAfter(after));
        const sorted = query.orderBy('asked.priority').orderBy('asked.deadline').orderBy('asked.requestId');
        return [...waiting, ...(await sorted.limit(limit).execute())]
          .slice(0, limit)
          .map(({ summary }) => JSON.parse(summary ?? '') as InboxRow)
          .map((row) => ({ ...row, ...omitUndefined({ waitsUntil: waits.get(row.requestId) }) }));
      });
    },

    /** Returns the newest requests first. */
    async listStates({ ids, run, agent, openStatus, hasEnded, limit }: StatesQuery): Promise<RequestState[]> {
      if (ids?.length === 0) return [];
      const rows = await database.read((db) => {
        let query = db.selectFrom('requests').select('state');
        if (ids !== undefined) query = query.where('id', 'in', ids);
        if (run) query = query.where('run', '=', run);
        if (agent) query = query.where('agent', '=', agent);
        if (openStatus === 'needs_reconciliation') query = query.where(OPEN).where(HAS_UNKNOWN_OUTCOME);
        else if (openStatus) query = query.where(OPEN).where('status', '=', openStatus);
        if (hasEnded === true) query = query.where(ENDED);
        return query.orderBy('createdAt', 'desc').orderBy('id', 'desc').limit(limit).execute();
      });
      return rows.map(({ state }) => JSON.parse(state) as RequestState);
    },

    /** Returns the requests of a run in which people were asked, the newest first. */
    async listOpened(run: string): Promise<OpenedRequest[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('requests')
          .select(['id', 'createdAt', 'askedAt', 'decidedAt', 'status'])
          .where('run', '=', run)
          .where('summary', 'is not', null)
          .orderBy('createdAt', 'desc')
          .execute(),
      );
      return rows.map(({ id, createdAt, askedAt, decidedAt, status }) => {
        const isOpen = decidedAt === null && (status === 'pending' || status === 'suspended');
        // An inherited approval has no time of decision, and was never open.
        const end = isOpen ? {} : { endedAtMs: Date.parse(decidedAt ?? createdAt) };
        return { requestId: id, askedAtMs: Date.parse(askedAt ?? createdAt), ...end };
      });
    },

    /** Returns undefined unless the request belongs to a run that has a workflow. Sessions have none. */
    async findRunWorkflowId(requestId: string): Promise<string | undefined> {
      const row = await database.read((db) =>
        db
          .selectFrom('requests')
          .innerJoin('runs', 'runs.id', 'requests.run')
          .select('runs.workflowId')
          .where('requests.id', '=', requestId)
          .executeTakeFirst(),
      );
      return row?.workflowId;
    },

    countLists: (person: string): Promise<RequestCounts> =>
      database.read(async (db) => {
        const selectOpenRequestCount = (who: string) =>
          db
            .selectFrom('asked')
            .select(({ fn }) => fn.countAll().as('count'))
            .where('who', '=', who);
        const unknown = db
          .selectFrom('requests')
          .select(({ fn }) => fn.countAll().as('count'))
          .where(HAS_UNKNOWN_OUTCOME)
          .where(OPEN);
        const counts = await db
          .selectNoFrom([
            selectOpenRequestCount(toPersonKey(person)).as('mine'),
            selectOpenRequestCount(ALL).as('all'),
            unknown.as('unknown'),
          ])
          .executeTakeFirstOrThrow();
        return { mine: Number(counts.mine), all: Number(counts.all), unknown: Number(counts.unknown) };
      }),

    async listOpenRequestWorkflowIds(agent: string): Promise<string[]> {
      const rows = await database.read((db) =>
        db.selectFrom('requests').select('workflowId').where(OPEN).where('agent', '=', agent).execute(),
      );
      return rows.map(({ workflowId }) => workflowId);
    },

    /** Returns open requests ordered by id. */
    listOpen: ({
      afterId,
      createdBefore,
      limit,
    }: OpenQuery): Promise<{ readonly id: string; readonly workflowId: string }[]> =>
      database.read((db) =>
        db
          .selectFrom('requests')
          .select(['id', 'workflowId'])
          .where(OPEN)
          .where('id', '>', afterId)
          .where('createdAt', '<', createdBefore)
          .orderBy('id')
          .limit(limit)
          .execute(),
      ),
  };
}
