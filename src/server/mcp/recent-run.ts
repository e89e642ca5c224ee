import { warnOfExecution } from '../../integrations/calls/concerns.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Warning } from '../../contract/warning.ts';
import { isEarlierRun } from '../../policy/approval/warnings.ts';
import { getArguments, getTool, type CallRequest } from '../../policy/call/call-request.ts';
import type { EarlierCall } from '../../policy/call/call-state.ts';
import { getCallStatus, hasStarted } from '../../policy/call/call-status.ts';
import { getRunMs } from '../../policy/call/executed-arguments.ts';
import type { StoredMcpCall } from '../../store/call/mcp-calls.ts';
import type { Store } from '../../store/open.ts';
import { ANSWERED_MS } from './open-calls.ts';

// An answer doesn't rule out a retry. A proxy can lose it.

export interface RecentRun {
  readonly warning: Warning;
  /** The model is only told about a call from its own conversation. */
  readonly earlier: EarlierCall | undefined;
}

/** Finds an identical call that ran, and was answered shortly before this one was made. */
export async function findRecentRun(call: StoredMcpCall, { mcpCalls }: Store): Promise<RecentRun | undefined> {
  // A request can wait for longer than answered calls are kept.
  const stored = call.action?.draft.call;
  const warning = stored?.concerns?.find(isEarlierRun);
  if (warning !== undefined) return { warning, earlier: stored?.earlier };

  const madeMs = call.action?.createdAtMs ?? call.changedMs;
  const answered = await mcpCalls.listAnsweredSince(call, madeMs - ANSWERED_MS);
  const repeated = answered.findLast((other) => isRepeatOf(call, other));
  if (repeated?.action === undefined) return undefined;
  const status = getCallStatus(repeated.action) === 'done' ? 'done' : 'unknown';
  return { warning: warnOfRun(repeated.action), earlier: repeated.lastSession === call.session ? status : undefined };
}

function isRepeatOf(call: StoredMcpCall, { action, digest }: StoredMcpCall): boolean {
  if (action === undefined || !hasStarted(action)) return false;
  const { draft } = action;
  // The gate already compares the calls of one group.
  if (draft.call.retryGroup === (call.retryGroup ?? call.key)) return false;
  const executedDigest = digestOf([call.scope, getTool(draft), getArguments(draft)]);
  return call.digest === digest || call.digest === executedDigest;
}

function warnOfRun(action: CallRequest): Warning {
  const at = new Date(getRunMs(action)).toISOString();
  if (getCallStatus(action) === 'done') return warnOfExecution(at);
  const text = `The same call was sent at ${at}, and may have taken effect despite its error. If you approve, it runs again.`;
  return { code: 'may_have_run', text, at };
}
