import { sql, type Kysely } from 'kysely';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { UnusedApproval, UnusedApprovals } from '../../contract/call/unused-approval.ts';
import { isHookCall } from '../../contract/dispatch/subject.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isCall, type CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus, keepsApproval } from '../../policy/call/call-status.ts';
import { isLongUnused, UNUSED_AFTER_MS } from '../../policy/call/unused-approval.ts';
import { createExpiryNotification } from '../../policy/dispatch/expiry.ts';
import type { DraftState } from '../../policy/dispatch/draft-state.ts';
import type { Database } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import type { Tables } from '../database/tables.ts';
import type { Notifications } from '../notification/notifications.ts';
import { findEffectStop } from '../run/stops.ts';
import { createLaterCalls } from './later-calls.ts';

/** An unclaimed call, without its arguments, which can be large. */
interface Candidate {
  readonly id: string;
  readonly agent: string;
  readonly target: JsonObject;
  readonly deferred: DraftState['deferred'];
  /** The time of its approval, or of its interruption. */
  readonly approvedAtMs: number;
}

interface Unused {
  readonly id: string;
  readonly since: string;
}

interface OpenRow {
  readonly id: string;
  readonly agent: string;
  readonly createdAt: string;
  readonly decidedAt: string | null;
  readonly target: string;
  readonly deferred: string | null;
}

const MAX_LISTED = 20;

// The action of the next duplicate call inherits the approval of an interrupted one.
export const HAS_NO_SUCCESSOR = sql<boolean>`not exists (select 1 from tool_calls as successor
  where successor.identity = tool_calls.identity and successor.repetition > tool_calls.repetition)`;

/** The approved tool calls that no program has started. */
export function createUnusedApprovals(database: Database, notifications: Notifications) {
  const laterCalls = createLaterCalls(database);

  async function describe({ requestId, draft, question }: CallRequest, since: string): Promise<UnusedApproval> {
    const later = await laterCalls.listOfActions([requestId]);
    return {
      actionId: requestId,
      agent: draft.request.agent,
      title: question?.subject.title ?? draft.call.question.title,
      since,
      expiresAt: new Date(draft.expiresAtMs).toISOString(),
      isAsked: question !== undefined,
      isLater: later.length > 0,
      ...omitUndefined({ error: later.find(({ error }) => error !== undefined)?.error }),
    };
  }

  return {
    async list(nowMs: number): Promise<UnusedApprovals> {
      const all = await listLongUnused(database, nowMs);
      const oldest: UnusedApproval[] = [];
      for (const { id, since } of all.slice(0, MAX_LISTED)) {
        const row = await database.read((db) =>
          db.selectFrom('requests').select('state').where('id', '=', id).executeTakeFirst(),
        );
        if (row !== undefined) oldest.push(await describe(JSON.parse(row.state) as CallRequest, since));
      }
      return { count: all.length, oldest };
    },

    /** Returns the unused approval of a request, however recent, and also that of a hook's call. */
    async find(state: RequestState, nowMs: number): Promise<UnusedApproval | undefined> {
      if (!isCall(state) || state.draft.restoredFrom !== undefined) return undefined;
      const isOpen = getCallStatus(state) === 'approved';
      const isKept = keepsApproval(state, nowMs) && (await database.read((db) => isLatest(db, state.requestId)));
      if (!isOpen && !isKept) return undefined;
      const [unused] = await dropHeld(database, [toCandidate(state)], nowMs);
      return unused && describe(state, unused.since);
    },

    /** Notifies of the expired approvals of interrupted calls. Their workflows have ended, so no timer does it. */
    async notifyOfExpired(nowMs: number): Promise<void> {
      const now = new Date(nowMs).toISOString();
      const rows = await database.read((db) => selectKept(db).where('keptUntil', '<=', now).limit(100).execute());
      for (const { state, isLatest: isUnused } of rows) {
        const request = JSON.parse(state) as CallRequest;
        const { requestId: id, draft } = request;
        const isLost = isUnused && keepsApproval(request, draft.expiresAtMs - 1);
        const notice = isLost ? createExpiryNotification(draft) : undefined;
        await database.write(async (tx) => {
          await tx.updateTable('tool_calls').set({ keptUntil: null }).where('id', '=', id).execute();
          if (notice !== undefined) await notifications.enqueue(tx, [notice], { key: `${id}/expired`, nowMs });
        });
      }
    },
  };
}

/** Lists the calls that could have run for ten minutes, the oldest first. Reads only open work. */
export async function listLongUnused(database: Database, nowMs: number): Promise<Unused[]> {
  const candidates = [...(await listOpen(database, nowMs)), ...(await listInterrupted(database, nowMs))];
  // A coding agent often finds another way while it waits, and its user sees that.
  const ofTools = candidates.filter(({ target }) => !isHookCall({ kind: TOOL_CALL, target }));
  const unused = await dropHeld(database, ofTools, nowMs);
  return unused.filter((each) => isLongUnused(each, nowMs)).sort((a, b) => a.since.localeCompare(b.since));
}

/** Omits calls that the rules allow, unless they have `later`: an agent that a limit has refused need not come back. */
async function listOpen(database: Database, nowMs: number): Promise<Candidate[]> {
  const before = new Date(nowMs - UNUSED_AFTER_MS).toISOString();
  const target = readStateField(database.kind, ['draft', 'request', 'action', 'target']);
  const deferred = readStateField(database.kind, ['draft', 'deferred']);
  // Literal conditions, because databases do not use a partial index for parameters.
  const { rows } = await database.read((db) =>
    sql<OpenRow>`
      select id, agent, created_at, decided_at, ${target} as target, ${deferred} as deferred from requests
      where ended = 0 and status = 'approved' and restored_from is null and coalesce(decided_at, created_at) <= ${before}
        and exists (select 1 from tool_calls where tool_calls.id = requests.id)
        and (decided_at is not null or exists (select 1 from later_calls where action_id = requests.id))`.execute(db),
  );
  return rows.map((row) => ({
    id: row.id,
    agent: row.agent,
    target: JSON.parse(row.target) as JsonObject,
    deferred: row.deferred === null ? undefined : (JSON.parse(row.deferred) as DraftState['deferred']),
    approvedAtMs: Math.max(Date.parse(row.createdAt), Date.parse(row.decidedAt ?? row.createdAt)),
  }));
}

async function listInterrupted(database: Database, nowMs: number): Promise<Candidate[]> {
  const now = new Date(nowMs).toISOString();
  const rows = await database.read((db) =>
    selectKept(db).where('keptUntil', '>', now).where(HAS_NO_SUCCESSOR).execute(),
  );
  return rows
    .map(({ state }) => JSON.parse(state) as CallRequest)
    .filter((request) => keepsApproval(request, nowMs) && request.draft.restoredFrom === undefined)
    .map(toCandidate);
}

/** Leaves out the calls that a limit or a pause still holds, because no program could run them. */
async function dropHeld(database: Database, candidates: readonly Candidate[], nowMs: number): Promise<Unused[]> {
  const pausedTools = new Map<string, boolean>();
  const isPaused = async ({ agent, target }: Candidate): Promise<boolean> => {
    const key = JSON.stringify([agent, target]);
    const subject = { run: '', agent, kind: TOOL_CALL, target, part: 'agents' } as const;
    if (!pausedTools.has(key))
      pausedTools.set(key, (await database.read((db) => findEffectStop(db, subject))) !== undefined);
    return pausedTools.get(key) === true;
  };
  const unused: Unused[] = [];
  for (const candidate of candidates) {
    const { id, deferred, approvedAtMs } = candidate;
    const sinceMs = Math.max(approvedAtMs, deferred?.untilMs ?? 0);
    if (deferred !== undefined && deferred.untilMs > nowMs) continue;
    if (deferred?.result === 'frozen' && (await isPaused(candidate))) continue;
    unused.push({ id, since: new Date(sinceMs).toISOString() });
  }
  return unused;
}

function selectKept(db: Kysely<Tables>) {
  return db
    .selectFrom('tool_calls')
    .innerJoin('requests', 'requests.id', 'tool_calls.id')
    .select(['state', HAS_NO_SUCCESSOR.as('isLatest')]);
}

async function isLatest(db: Kysely<Tables>, id: string): Promise<boolean> {
  const query = db.selectFrom('tool_calls').select('id').where('id', '=', id).where(HAS_NO_SUCCESSOR);
  return (await query.executeTakeFirst()) !== undefined;
}

function toCandidate({ requestId, createdAtMs, draft, question }: CallRequest): Candidate {
  return {
    id: requestId,
    agent: draft.request.agent,
    target: draft.request.action.target,
    deferred: draft.deferred,
    approvedAtMs: Math.max(createdAtMs, question?.approval.endedAtMs ?? 0, draft.begunAtMs ?? 0),
  };
}
