import { sql, type Kysely } from 'kysely';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { Deferral } from '../../contract/dispatch/dispatch.ts';
import { Priority } from '../../contract/notification.ts';
import { pauseKey } from '../../policy/pause.ts';
import { ALL, HAS_UNKNOWN_OUTCOME } from '../approval/request-lists.ts';
import { listLongUnused } from '../call/unused-approvals.ts';
import type { Database, DatabaseKind } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import type { Tables } from '../database/tables.ts';
import { createExecutorRegistry } from '../dispatch/executors.ts';

/** Why an approved action has not started: it needs an executor or its agent, or a pause or a limit defers it. */
export const WAIT_REASONS = ['executor', 'agent', 'pause', 'limit'] as const;
export type WaitReason = (typeof WAIT_REASONS)[number];

/** The steps of the global stop, and the pauses of all executors and of all tools. */
export const STOP_SCOPES = ['decisions', 'effects', 'runs', 'executors', 'tools'] as const;
export type StopScope = (typeof STOP_SCOPES)[number];

export interface Backlog {
  readonly count: number;
  /** The age of the oldest item, or 0. */
  readonly oldestSeconds: number;
}

/** What waits now. Metrics, the page and reports show these facts. */
export interface Status {
  readonly requests: Readonly<Record<Priority, Backlog>>;
  readonly waiting: Readonly<Record<WaitReason, Backlog>>;
  /** Approved tool calls that no program has run for ten minutes. */
  readonly unused: Backlog;
  readonly unknown: Backlog;
  readonly runs: Backlog;
  /** Notifications with a failed delivery that is retried. */
  readonly undelivered: Backlog;
  readonly executors: number;
  readonly stopped: readonly StopScope[];
}

interface Row {
  readonly part: string;
  readonly label: string | null;
  readonly count: number | string;
  readonly oldest: string | null;
}

const REASONS: Readonly<Record<Deferral['result'], WaitReason>> = {
  nothing_started: 'executor',
  frozen: 'pause',
  debounced: 'limit',
  deferred_thermal: 'limit',
  circuit_open: 'limit',
};

/** Reads only open work, so the time does not grow with the history. */
export async function readStatus(database: Database, nowMs: number): Promise<Status> {
  const unused = await listLongUnused(database, nowMs);
  const rows = await database.read((db) => countOpenWork(db, database.kind));
  rows.push({ part: 'unused', label: null, count: unused.length, oldest: unused[0]?.since ?? null });
  const sum = (part: string, matches: (label: string | null) => boolean = () => true): Backlog => {
    const found = rows.filter((row) => row.part === part && matches(row.label));
    const oldestMs = Math.min(nowMs, ...found.map(({ oldest }) => (oldest === null ? nowMs : Date.parse(oldest))));
    return {
      count: found.reduce((total, { count }) => total + Number(count), 0),
      oldestSeconds: Math.floor((nowMs - oldestMs) / 1_000),
    };
  };
  return {
    requests: mapKeys(Priority.options, (priority) => sum('request', (label) => label === priority)),
    waiting: mapKeys(WAIT_REASONS, (reason) => sum('waiting', (label) => toWaitReason(label) === reason)),
    unused: sum('unused'),
    unknown: sum('unknown'),
    runs: sum('run'),
    undelivered: sum('notice'),
    executors: (await createExecutorRegistry(database).listAlive(new Date(nowMs).toISOString())).length,
    stopped: STOP_SCOPES.filter((scope) => sum('pause', (label) => label === toPauseKey(scope)).count > 0),
  };
}

async function countOpenWork(db: Kysely<Tables>, kind: DatabaseKind): Promise<Row[]> {
  const deferral = readStateField(kind, ['draft', 'deferred', 'result']);
  // The executor keeps trying an action whose rules, facts or worker are unavailable, so that is no pause.
  const awaited = readStateField(kind, ['draft', 'deferred', 'awaits']);
  const actionKind = readStateField(kind, ['draft', 'request', 'action', 'kind']);
  // Literal conditions, because databases do not use a partial index for parameters.
  const { rows } = await sql<Row>`
    select 'request' as part, priority as label, count(*) as count,
      min((select created_at from requests where id = asked.request_id)) as oldest
      from asked where who = ${ALL} group by priority
    union all select 'waiting', coalesce(${awaited}, ${deferral}, ${actionKind}), count(*), min(coalesce(decided_at, created_at))
      from requests where ended = 0 and status = 'approved' and restored_from is null group by 2
    union all select 'unknown', null, count(*),
      min(coalesce((select claimed_at from effect_claims where draft_id = requests.id), created_at))
      from requests where ended = 0 and ${HAS_UNKNOWN_OUTCOME}
    union all select 'run', null, count(*), min(started_at) from runs where ended_at is null and is_dry is null
    union all select 'notice', null, count(*), min(created_at) from notices where told_at is null and retry_at is not null
    union all select 'pause', what, 1, since from pauses where what in (${sql.join(STOP_SCOPES.map(toPauseKey))})
  `.execute(db);
  return rows;
}

/** The label is the result of a deferral, or else the kind of the action. */
function toWaitReason(label: string | null): WaitReason {
  if (label === TOOL_CALL) return 'agent';
  return label !== null && Object.hasOwn(REASONS, label) ? REASONS[label as Deferral['result']] : 'executor';
}

function toPauseKey(scope: StopScope): string {
  if (scope === 'executors') return pauseKey({ scope });
  return scope === 'tools' ? pauseKey({ scope: 'tool' }) : scope;
}

function mapKeys<Key extends string, Value>(keys: readonly Key[], toValue: (key: Key) => Value): Record<Key, Value> {
  return Object.fromEntries(keys.map((key) => [key, toValue(key)])) as Record<Key, Value>;
}
