import { isHookCall } from '../contract/dispatch/subject.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { RequestAnswer } from '../contract/request-table.ts';
import type { PastAnswer, PastToolCall } from '../contract/rules.ts';
import { readCodingAgentCall } from '../policy/approval/agent-call-request.ts';
import { isCall } from '../policy/call/call-request.ts';
import { isErased } from '../policy/retention.ts';
import type { ListedRequest } from '../store/approval/request-table.ts';

// An earlier rejection counts, because it has stopped this call too. An open or withdrawn request has no answer.
const RESULTS: Readonly<Partial<Record<RequestAnswer, PastAnswer['result']>>> = {
  approved: 'approved',
  edited: 'edited',
  rejected: 'rejected',
  taken_back: 'rejected',
  earlier_rejection: 'rejected',
  expired: 'expired',
};

/** Returns what people answered about a call, with the decision that says most about it. */
export function toPastAnswer({ row, state }: ListedRequest): PastAnswer | undefined {
  const result = RESULTS[row.answer];
  if (result === undefined) return undefined;
  const { draft, question } = state;
  const grounds = isCall(state) ? state.draft.call.grounds : question?.grounds;
  const isOverBudget = grounds?.code === 'over_budget' || undefined;
  const isFromPipeline =
    (typeof draft?.request.approval === 'object' && draft.ruling?.verdict === 'allow' && !isOverBudget) || undefined;
  if (result === 'expired') return { result, ...omitUndefined({ isOverBudget, isFromPipeline }) };
  const decision = row.decisions.findLast(({ verdict, edits }) => {
    if (result === 'edited') return edits !== undefined;
    return result === 'approved' ? verdict === 'approve' : verdict !== 'approve';
  });
  const isTakenBack = row.answer === 'taken_back' || undefined;
  const { by, reason, edits } = decision ?? {};
  return { result, ...omitUndefined({ by, reason, edits, isTakenBack, isOverBudget, isFromPipeline }) };
}

/** Returns the call of a coding agent's hook as its agent made it, if people have answered. */
export function toAnsweredHookCall(request: ListedRequest): PastToolCall | undefined {
  const { row, state } = request;
  const answer = toPastAnswer(request);
  if (answer === undefined || !isCall(state) || isErased(state.draft.call)) return undefined;
  const { action, agent } = state.draft.request;
  const call = isHookCall(action) ? readCodingAgentCall({ kind: action.kind, action, context: {} }) : undefined;
  if (call === undefined) return undefined;
  const { sessionId, folder, rule, line, rulesVersion } = state.draft.call;
  return {
    id: row.requestId,
    requestId: row.requestId,
    time: row.askedAt,
    agent,
    session: sessionId,
    tool: call.tool,
    input: { ...omitUndefined({ command: call.command }), ...call.input },
    folder,
    verdict: 'ask',
    rule,
    ...omitUndefined({ line, rulesVersion }),
    isWatched: false,
    answer,
  };
}
