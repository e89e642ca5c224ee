import { sql, type Kysely } from 'kysely';
import { ALLOWED_FOR, DECISION_VALID_MS, ONE_CALL } from '../../contract/agent/agent-call.ts';
import { INVITATION } from '../../contract/approval/principal.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { findRequestChannel } from '../../contract/notification.ts';
import type { StandingApprovalScope } from '../../contract/standing-approval.ts';
import type { CopiedRequest, InboxCopy } from '../../files/hook/database-copy.ts';
import { toQuestionKey } from '../../files/hook/question-key.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import type { Tables } from '../database/tables.ts';
import { readGap } from '../gaps.ts';
import { readChangedRoutes } from '../notification/routes.ts';

// Only Claude Code asks in its terminal.
const CLIENT = 'claude';
const SESSIONS = codingAgentSessionLedgerRun(`${CLIENT}/`);
// Claude Code deletes a session after this time, and with it the use of an approval for that session.
const SESSION_KEPT_MS = 30 * 24 * 3600 * 1_000;

/** Returns whether an entry can change what `readInboxCopy` returns. */
export function changesInboxCopy({ type, run }: LedgerEntry): boolean {
  return run.startsWith(SESSIONS) ? type !== 'call.denied' : /^(?:principal|mandate|gap)\./.test(type);
}

/** Reads what keeps the questions of a hook in the inbox. For SQLite only, because PostgreSQL serves a team. */
export async function readInboxCopy(db: Kysely<Tables>): Promise<InboxCopy> {
  const cause = await findCause(db);
  return { cause, requests: cause === undefined ? await listRequestsInForce(db) : [] };
}

async function findCause(db: Kysely<Tables>): Promise<string | undefined> {
  const people = db.selectFrom('principals').select('id').where('disabledAt', 'is', null).orderBy('id');
  const invited = await people.where('signedUpWith', '=', INVITATION).executeTakeFirst();
  if (invited !== undefined) return `${invited.id} can decide too`;
  const linked = await people.where('id', 'in', db.selectFrom('addresses').select('person')).executeTakeFirst();
  if (linked !== undefined) return `${linked.id} has linked a phone`;
  const routes = await readChangedRoutes(db);
  const channel = findRequestChannel(Object.fromEntries(routes.map(({ route, channels }) => [route, channels])));
  if (channel !== undefined) return `requests go to the channel ${channel}`;
  if (await hasStandingApproval(db)) return 'a standing approval may cover the calls';
  return (await readGap(db)) === undefined ? undefined : 'the database was restored from a backup';
}

async function hasStandingApproval(db: Kysely<Tables>): Promise<boolean> {
  const rows = await db
    .selectFrom('mandates')
    .select('scope')
    .where('withdrawnAt', 'is', null)
    .where('expiresAt', '>', new Date().toISOString())
    .whereRef('uses', '<', 'maxUses')
    .execute();
  return rows.some(({ scope }) => (JSON.parse(scope) as StandingApprovalScope).agents.includes(CLIENT));
}

async function listRequestsInForce(db: Kysely<Tables>): Promise<CopiedRequest[]> {
  const since = new Date(Date.now() - SESSION_KEPT_MS).toISOString();
  // `|| ''` turns off the index of decisions, which has those of all agents.
  const { rows } = await sql<{ readonly state: string }>`select state from requests
    where run > ${SESSIONS} and run < ${`${SESSIONS}~`} and summary is not null
      and (decided_at is null or decided_at || '' > ${since}) order by id`.execute(db);
  return rows.flatMap(({ state }) => copyRequest(JSON.parse(state) as RequestState) ?? []);
}

/** Returns undefined for a request that no longer answers a duplicate call. */
function copyRequest({ question, draft }: RequestState): CopiedRequest | undefined {
  if (question === undefined) return undefined;
  const { status, endedAtMs, action } = question.approval;
  const { target, payload } = draft === undefined ? action : currentAction(draft);
  const key = toQuestionKey(target, payload);
  if (endedAtMs === undefined) return { key };
  const allowedFor = payload[ALLOWED_FOR];
  const isForSession = typeof allowedFor === 'string' && allowedFor !== ONE_CALL;
  if (status === 'approved' && isForSession) return { key, sessionId: allowedFor };
  const isUnused = status === 'approved' && (draft === undefined || draft.status === 'approved');
  const untilMs = endedAtMs + DECISION_VALID_MS;
  return (isUnused || status === 'rejected') && untilMs > Date.now() ? { key, untilMs } : undefined;
}
