import { randomUUID } from 'node:crypto';
import { cancelUnstartedParts } from '../../activities/approval/request-change.ts';
import type { CallAnswer, ToolCall } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import { isHookCall } from '../../contract/dispatch/subject.ts';
import { toCodedReason } from '../../judge/grounds.ts';
import { explainToolDenial } from '../../judge/tool-rules.ts';
import { createEmptyChanges } from '../../policy/approval/request-state.ts';
import { NO_CONTEXT } from '../../policy/call/answer.ts';
import {
  deriveCallId,
  findEdits,
  identifyCall,
  isUnclaimed,
  type CallRequest,
} from '../../policy/call/call-request.ts';
import type { CallState } from '../../policy/call/call-state.ts';
import { STATUS_MARKS } from '../../policy/call/call-status.ts';
import type { Obstacle } from '../../policy/dispatch/obstacle.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { toCallState, toRecord, withEdits, type Call } from './call.ts';
import { changeCall, saveUpdate, type Changed } from './change.ts';
import type { CallDeps } from './deps.ts';
import { toLoggedCall } from './log.ts';
import type { Ruling } from './ruling.ts';
import { notifyWorkflow } from './workflow.ts';

export type Denial = Pick<Ruling, 'rule' | 'because' | 'grounds'>;

/** Records a denial, and withdraws the call's open action, unless a mistake in the rules file denies it. */
export async function denyCall(
  call: Call,
  action: StoredCall | undefined,
  ruling: Ruling,
  deps: CallDeps,
): Promise<CallAnswer | 'changed'> {
  const kept = ruling.isFaulty === true ? action : undefined;
  if (action !== undefined && kept === undefined && (await withdrawAction(action, ruling, deps)) === 'changed')
    return 'changed';
  const id = identifyRefusal(call, ruling.rule);
  const edits = action === undefined || isHookCall(call.action) ? undefined : findEdits(action.state.draft);
  const judged = edits === undefined ? call : withEdits(call, edits);
  if (!isHookCall(call.action) && ruling.isFaulty !== true)
    await deps.store.callLog.add({ call: toLoggedCall(id, judged, ruling) });
  await deps.store.agentSessions.recordCall({ ...toRecord(call, toCallState(judged, ruling)), result: 'denied', id });
  const changed = edits === undefined ? '' : `An approver changed these arguments: ${JSON.stringify(edits)}. `;
  const message = `Not done. ${changed}${explainToolDenial(ruling)}`;
  return { status: 'denied', ...(kept && { id: kept.state.requestId }), message };
}

/** Lists a call in its session whose facts could not be looked up, and which the rules have therefore not judged. */
export async function refuseWithoutFacts(call: Call, { store }: CallDeps): Promise<CallAnswer> {
  const { sessionId, folder, question } = call;
  const why = { rule: 'context', ...toCodedReason({ because: 'the look-up of its facts has failed' }) };
  const listed = { sessionId, folder, call: question.title, time: new Date().toISOString(), ...why };
  await store.agentSessions.recordCall({ ...listed, result: 'denied', id: identifyRefusal(call, why.rule) });
  return NO_CONTEXT;
}

/** A framework that can pause asks twice about one call: whether to pause, and then to run. That is one refusal. */
function identifyRefusal({ sessionId, given, entrance }: Call, rule: string): string {
  const { callId, tool, input } = given;
  if (!callId || entrance.mayReuseId !== true) return randomUUID();
  return deriveCallId(digestOf({ sessionId, callId, tool, input, rule }), 0);
}

export async function withdrawDenied(agent: string, call: ToolCall, denial: Denial, deps: CallDeps): Promise<void> {
  for (const action of await deps.store.toolCalls.listDuplicates(identifyCall(agent, call), ''))
    if (isUnclaimed(action.state)) await withdrawAction(action, denial, deps);
}

/** Ends an approved action that has expired, or that the operator's configuration no longer permits. */
export async function endAction(action: StoredCall, obstacle: Obstacle, deps: CallDeps): Promise<Changed> {
  const { why, reason, errorCause } = obstacle;
  const ended = await changeCall(action, deps.store, (draft) =>
    why === 'expired' ? draft.expireDraft() : draft.endWithoutExecution('verify_failed', { error: reason, errorCause }),
  );
  return notifyWorkflow(deps.client, ended);
}

/** Withdraws an open action that a rule now denies. */
export function withdrawAction(action: StoredCall, denial: Denial, deps: CallDeps): Promise<Changed> {
  const error = `Rule ${denial.rule} now denies this call: ${denial.because}`;
  const errorCause = { code: 'now_denied', denial: toCodedReason(denial) } as const;
  return withdrawRequest(action, { error, errorCause }, deps, STATUS_MARKS.denied);
}

/** Withdraws an open action. A duplicate call is then judged anew, and may ask again in a new request. */
export async function withdrawRequest(
  action: StoredCall,
  reason: ActionError,
  { client, store }: CallDeps,
  marks: Pick<CallState, 'isWithdrawn' | 'endedAs'> = STATUS_MARKS.withdrawn,
): Promise<Changed> {
  const changes = createEmptyChanges();
  const ended = cancelUnstartedParts(action.state, reason, changes, Date.now()) as CallRequest;
  const draft = { ...ended.draft, call: { ...ended.draft.call, ...marks } };
  return notifyWorkflow(client, await saveUpdate(action, store, { state: { ...ended, draft }, changes }));
}
