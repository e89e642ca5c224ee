import type { ReadActivities } from '../contract/read-activities.ts';
import type { InboxRow } from '../contract/approval/inbox-row.ts';
import type { AgentSession } from '../contract/agent/session.ts';
import { Priority } from '../contract/notification.ts';
import type { RunState } from '../contract/run/run.ts';
import { MandateError } from './error.ts';

/** Filters for open requests. All given filters must match. */
export interface InboxFilters {
  /** Requests that this person may decide and has not. */
  readonly who?: string;
  /** Requests that name this group. */
  readonly group?: string;
  readonly run?: string;
  /** If true, only requests that passed their deadline but are still open. */
  readonly overdue?: boolean;
  readonly priority?: Priority;
  /** Maximum number, most urgent first. Default: 1,000. */
  readonly limit?: number;
}

const DEFAULT_LIMIT = 1_000;
const PAGE = 200;

/**
 * Lists open requests: first those that a call of an agent waits for, then the most urgent. Throws `InvalidInput` for
 * an invalid priority or limit.
 */
export async function listMostUrgentRequests(
  { readInbox }: Pick<ReadActivities, 'readInbox'>,
  filters: InboxFilters,
): Promise<InboxRow[]> {
  const { limit = DEFAULT_LIMIT, priority } = filters;
  if (priority !== undefined && !Priority.safeParse(priority).success) {
    const allowed = Priority.options.join(', ');
    throw new MandateError('InvalidInput', `priority: must be one of ${allowed}, given ${JSON.stringify(priority)}`);
  }
  if (!Number.isSafeInteger(limit) || limit < 1) {
    throw new MandateError('InvalidInput', `limit: must be a whole number from 1, given ${JSON.stringify(limit)}`);
  }
  const rows = await readPagesUntilLimit<InboxRow>(limit, (page) =>
    readInbox({ ...filters, ...page, waitingFirst: true }),
  );
  return [...new Map(rows.map((row) => [row.requestId, row])).values()];
}

/** Lists runs, newest first. */
export function listRuns({ readRuns }: Pick<ReadActivities, 'readRuns'>, limit = 100): Promise<RunState[]> {
  return readPagesUntilLimit(limit, readRuns);
}

/** Lists sessions of coding agents, newest first. */
export function listCodingAgentSessions(
  { readAgentSessions }: Pick<ReadActivities, 'readAgentSessions'>,
  limit = 100,
): Promise<AgentSession[]> {
  return readPagesUntilLimit(limit, readAgentSessions);
}

async function readPagesUntilLimit<Row>(
  limit: number,
  pageAt: (page: { readonly limit: number; readonly after: Row | undefined }) => Promise<readonly Row[]>,
): Promise<Row[]> {
  const rows: Row[] = [];
  for (;;) {
    const page = await pageAt({ limit: Math.min(limit - rows.length, PAGE), after: rows.at(-1) });
    rows.push(...page);
    if (page.length === 0 || rows.length >= limit) return rows;
  }
}
