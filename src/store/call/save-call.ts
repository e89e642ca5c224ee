import type { Transaction } from 'kysely';
import {
  digestEditedGist,
  getDueMs,
  getTool,
  approvesToolForSession,
  toSessionToolKey,
  type CallDraft,
  type CallRequest,
} from '../../policy/call/call-request.ts';
import { getSoleIdentity } from '../../policy/call/executed-arguments.ts';
import type { CallRecord } from '../../policy/call/logged-call.ts';
import { hasDraftEnded, isFinalStatus, type DraftState } from '../../policy/dispatch/draft-state.ts';
import type { RecordedCall } from '../agent/agent-sessions.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import { refundBudget } from './budgets.ts';
import { saveCallRecord } from './call-log.ts';
import { CHANGED_CALLS } from './call-watch.ts';
import { moveLaterCalls } from './later-calls.ts';
import { saveTurn } from './tool-turns.ts';

// A caller that hasn't retried an allowed call by then has probably given up.
const AWAIT_RETRY_MS = 300_000;

/** Saves what follows from a change of a call's request. If it is the claim, returns the call for its session's record. */
export async function saveCall(
  database: Database,
  tx: Transaction<Tables>,
  action: CallRequest,
  before: DraftState | undefined,
  records: readonly CallRecord[],
): Promise<RecordedCall | undefined> {
  const { requestId: id, draft, question } = action;
  database.runAfterCommit(tx, () => CHANGED_CALLS.emit(id));
  for (const record of records) await saveCallRecord(tx, record);
  const { status, begunAtMs, call } = draft;
  const isShared = call.waiters !== undefined;
  const isNewlyShared = isShared && before?.call?.waiters === undefined;
  const isUnchanged = status === before?.status && draft.hasErred === before.hasErred;
  if (isUnchanged && before.call !== undefined && !isNewlyShared) return undefined;
  const { identity, repetition, sessionId, callId, folder, rule, line, rulesVersion, because, contextDigest } = call;
  const keptUntilMs = findKeptUntilMs(draft, question !== undefined);
  const columns = {
    callId,
    ended: hasDraftEnded(draft) ? 1 : 0,
    dueAt: status === 'executing' ? new Date(getDueMs(draft)).toISOString() : null,
    editedIdentity: status === 'completed_with_error' ? null : (call.editedIdentity ?? null),
    gist: call.gist ?? null,
    editedGist: digestEditedGist(draft) ?? null,
    grantKey: approvesToolForSession(draft) ? toSessionToolKey(sessionId, getTool(draft)) : null,
    ...(keptUntilMs !== undefined && { keptUntil: new Date(keptUntilMs).toISOString() }),
    ...(isShared && { isShared: 1 }),
    // Only the gate writes a running claim, so restoring a lost one never conflicts with another.
    ...(status === 'executing' && call.isSole === true && { soleIdentity: getSoleIdentity(action) }),
    ...(isFinalStatus(status) && status !== 'completed' && { soleIdentity: null }),
  };
  const upsert = tx
    .insertInto('tool_calls')
    .values({ id, identity, repetition, ...columns })
    .onConflict((conflict) => conflict.column('id').doUpdateSet(columns));
  await send(tx, upsert);
  if (call.hasTurn === true && status !== before?.status) await saveTurn(database, tx, action);
  if (before?.call === undefined && call.replaces !== undefined) await moveLaterCalls(tx, call.replaces, id);
  if (status !== before?.status && isRefunded(draft, before)) await refundBudget(database, tx, id);
  if (begunAtMs === undefined || before?.begunAtMs !== undefined) return undefined;
  return {
    id: `${id}/claimed`,
    result: question === undefined ? 'allowed' : 'approved',
    requestId: id,
    time: new Date(begunAtMs).toISOString(),
    call: call.question.title,
    sessionId,
    folder,
    rule,
    line,
    lines: call.lines,
    rulesVersion,
    because,
    grounds: call.grounds,
    contextDigest,
  };
}

/** Returns until when an interrupted action is listed as waiting for the next duplicate call. */
function findKeptUntilMs({ call, expiresAtMs }: CallDraft, wasAsked: boolean): number | undefined {
  if (!call.isInterrupted) return undefined;
  if (wasAsked) return expiresAtMs;
  return call.retryAtMs === undefined ? undefined : call.retryAtMs + AWAIT_RETRY_MS;
}

/**
 * Returns whether a call is known to have had no effect. A reversible call counts as failed after any error, so that it
 * may be repeated. But its tool has run, so only a claim that was given back or settled returns its amounts.
 */
function isRefunded({ status, call, hasErred }: CallDraft, before: DraftState | undefined): boolean {
  if (status !== 'completed_with_error' || hasErred === true) return false;
  return call.isReversible !== true || call.isInterrupted === true || before?.status === 'needs_reconciliation';
}
