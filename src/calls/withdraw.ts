import { cancelUnstartedParts } from '../activities/approval/request-change.ts';
import type { Withdrawal, WithdrawalAnswer } from '../contract/call/call.ts';
import { ApprovalLifecycle } from '../policy/approval/approval-lifecycle.ts';
import { createEmptyChanges } from '../policy/approval/request-state.ts';
import { deriveCallId, isUnclaimed, type CallRequest } from '../policy/call/call-request.ts';
import { getCallStatus, isReplaceable, type CallStatus } from '../policy/call/call-status.ts';
import { toEscapedJson } from '../values/plain-text.ts';
import { redactSecrets } from '../values/secrets.ts';
import type { StoredCall } from '../store/call/tool-calls.ts';
import type { Store } from '../store/open.ts';
import { saveUpdate, type Changed } from './change.ts';
import type { OutcomeDeps } from './deps.ts';
import { findCall } from './report.ts';
import { notifyWorkflow } from './workflow.ts';

const CLAIMED: readonly CallStatus[] = ['running', 'unknown', 'done', 'failed'];

/** Ends a request that its agent no longer needs, with its approval if it has one. Safe to repeat. */
export async function withdrawOwnRequest(
  { agent, id }: { readonly agent: string; readonly id: string },
  { reason, session }: Withdrawal,
  deps: OutcomeDeps,
): Promise<WithdrawalAnswer> {
  const refuse = (message: string): WithdrawalAnswer => ({ status: 'refused', message });
  // The agent's words are quoted, so that approvers do not take them for Mandate's.
  const why = `Withdrawn by agent ${agent}${reason === undefined ? '.' : `: ${toEscapedJson(redactSecrets(reason))}`}`;
  for (;;) {
    const named = await findCall(agent, id, deps.store);
    if (named === undefined) return refuse(`Agent ${agent} has no call with the id ${id}.`);
    const action = await findReplacement(named, deps.store);
    if (session !== undefined && action.state.draft.call.sessionId !== `${agent}/${session}`)
      return refuse(`Request ${id} belongs to another session, so it stays.`);
    if (CLAIMED.includes(getCallStatus(action.state)))
      return refuse(`Action ${id} is already claimed, so it can no longer be withdrawn.`);
    const isOpen = isUnclaimed(action.state) || isReplaceable(action.state, Date.now());
    if (!isOpen || (await saveWithdrawal(action, why, deps)) !== 'changed') return { status: 'withdrawn', id };
  }
}

/** Returns the action that continues a call by now. A poller can replace a request without telling the agent. */
async function findReplacement(action: StoredCall, store: Store): Promise<StoredCall> {
  const { identity, repetition } = action.state.draft.call;
  const next = await store.toolCalls.get(deriveCallId(identity, repetition + 1));
  return next?.state.draft.call.replaces === action.state.requestId ? findReplacement(next, store) : action;
}

/** A call that waits for the action learns of its end. Any later call asks anew, also with the same call id. */
async function saveWithdrawal(action: StoredCall, why: string, { client, store }: OutcomeDeps): Promise<Changed> {
  const changes = createEmptyChanges();
  const nowMs = Date.now();
  const asked = action.state.question && new ApprovalLifecycle(action.state, action.state.question, changes);
  asked?.withdraw(why, nowMs);
  const told = { ...action.state, ...(asked && { question: asked.question }) };
  const ended = cancelUnstartedParts(told, why, changes, nowMs) as CallRequest;
  // An interrupted action has already ended. Its approval expires now, so that no call inherits it.
  const call = { ...ended.draft.call, toldTo: '', endedAs: 'failed' } as const;
  const draft = { ...ended.draft, error: why, expiresAtMs: nowMs, call };
  const state = { ...ended, draft };
  return notifyWorkflow(client, await saveUpdate(action, store, { state, changes }));
}
