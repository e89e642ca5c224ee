import { EventEmitter } from 'node:events';
import type { Transaction } from 'kysely';
import { getDueMs } from '../../policy/call/call-request.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { DraftState } from '../../policy/dispatch/draft-state.ts';
import { isFinalStatus } from '../../policy/dispatch/draft-state.ts';
import { recordCodingAgentCallOnce } from '../agent/agent-sessions.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { refundBudget } from './budgets.ts';

/** Emits the id of each call that this process changes. It is global, because server and worker have separate stores. */
export const CHANGED_CALLS = new EventEmitter().setMaxListeners(0);

/** Saves what follows from a change of a call's request, in the same transaction. */
export async function saveCall(
  database: Database,
  tx: Transaction<Tables>,
  { requestId: id, draft, question }: CallRequest,
  before: DraftState | undefined,
): Promise<void> {
  database.runAfterCommit(tx, () => CHANGED_CALLS.emit(id));
  const { status, begunAtMs, call } = draft;
  if (status === before?.status) return;
  const { identity, repetition, sessionId, callId, folder, rule, line, rulesVersion, because } = call;
  const columns = {
    callId,
    ended: isFinalStatus(status) ? 1 : 0,
    dueAt: status === 'executing' ? new Date(getDueMs(draft)).toISOString() : null,
  };
  await tx
    .insertInto('tool_calls')
    .values({ id, identity, repetition, ...columns })
    .onConflict((conflict) => conflict.column('id').doUpdateSet(columns))
    .execute();
  if (status === 'completed_with_error') await refundBudget(tx, id);
  if (begunAtMs === undefined || before?.begunAtMs !== undefined) return;
  await recordCodingAgentCallOnce(database, tx, {
    id: `${id}/claimed`,
    result: question === undefined ? 'allowed' : 'approved',
    requestId: id,
    time: new Date(begunAtMs).toISOString(),
    call: call.question.title,
    sessionId,
    folder,
    rule,
    line,
    rulesVersion,
    because,
  });
}
