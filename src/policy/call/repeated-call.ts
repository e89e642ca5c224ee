import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import { digestOf } from '../../contract/canonical.ts';
import { CLIENT_IDS, type AgentClient } from '../../contract/coding-clients.ts';
import { toToolSubject } from '../../contract/dispatch/subject.ts';
import type { JsonObject } from '../../contract/json.ts';
import { readCodingAgentCall } from '../approval/agent-call-request.ts';
import type { ApprovalQuestion, RequestState } from '../approval/request-state.ts';
import { REMOVED } from '../retention.ts';

/** A call as an agent would repeat it. */
export interface RepeatedCall {
  readonly tool: string;
  readonly input: JsonObject;
  /** The shell command of a hook's call, without the comment by which the agent asked. */
  readonly command: string | undefined;
  readonly isFromHook: boolean;
  /** The client of a hook's call. */
  readonly client?: AgentClient | undefined;
  /** The folder whose rules apply. Empty for the server's rules. */
  readonly folder: string;
}

/** What people decided about a request, for figures and suggested rules. */
export interface DecisionRow {
  readonly requestId: string;
  readonly decidedAt: string;
  /** Null unless votes ended the request. */
  readonly waitSeconds: number | null;
  /** The digest that duplicate calls share. Null for other requests. */
  readonly subject: string | null;
  /** The digest of the call's folder and tool, which a rule for it depends on. */
  readonly place: string;
  /** `objected`: an approver rejected or edited the action. */
  readonly result: 'approved' | 'objected' | 'undecided';
  /** The people who approved, as JSON. */
  readonly approvers: string;
}

const ASK_COMMENT = /\s+#\s*ask:\s*\S[^\n]*$/;

/** Returns the call as it was before any edit, or undefined for other requests and after retention. */
export function readRepeatedCall({ question, draft }: RequestState): RepeatedCall | undefined {
  if (question === undefined || question.subject.title === REMOVED) return undefined;
  const { action } = question.approval.terms;
  const call = readCodingAgentCall({ kind: action.kind, action, context: question.subject.context });
  if (call === undefined) return undefined;
  const { tool, isFromHook, reason, folder = draft?.call?.folder ?? '' } = call;
  const command = reason === undefined ? call.command : call.command?.trimEnd().replace(ASK_COMMENT, '');
  const input = { ...(command !== undefined && { command }), ...call.input };
  const client = CLIENT_IDS.find((each) => isFromHook && each === action.target['client']);
  return { tool, input, command, isFromHook, client, folder };
}

/** Returns undefined while a request is open, and if it ended without a vote. */
export function toDecisionRow(state: RequestState): DecisionRow | undefined {
  const { requestId, createdAtMs, question } = state;
  if (question?.approval.endedAtMs === undefined || question.approval.accepted.length === 0) return undefined;
  const { status, approvals, endedAtMs } = question.approval;
  const call = readRepeatedCall(state);
  const isByVotes = status === 'approved' || status === 'rejected';
  return {
    requestId,
    decidedAt: new Date(endedAtMs).toISOString(),
    waitSeconds: isByVotes ? Math.round(Math.max(endedAtMs - createdAtMs, 0) / 1_000) : null,
    subject: call === undefined ? null : digestOf(toSubject(call)),
    place: call === undefined ? '' : digestOf([call.folder, call.tool]),
    result: hasObjection(question, call) ? 'objected' : status === 'approved' ? 'approved' : 'undecided',
    approvers: JSON.stringify(approvals.map(({ by }) => by).sort()),
  };
}

/** A command is the same in all clients, whatever they call their shell. */
function toSubject({ tool, input, command }: RepeatedCall): JsonObject {
  return command === undefined ? { tool: toToolSubject(tool), input } : { input };
}

/** Allowing a call for the rest of its session is no objection, although it is stored as an edit. */
function hasObjection({ approval, subject }: ApprovalQuestion, call: RepeatedCall | undefined): boolean {
  const offersSession = call?.isFromHook === true || subject.context['offersSession'] === true;
  return approval.accepted.some(
    ({ decision: { verdict, edits = {} } }) =>
      verdict === 'reject' || Object.keys(edits).some((name) => name !== ALLOWED_FOR || !offersSession),
  );
}
