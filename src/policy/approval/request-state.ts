import type { ApprovalRequest, DecisionAnswer, InboxItem } from '../../contract/approval/request.ts';
import type { ApprovalTerms, ApproverList, Verdict } from '../../contract/approval/terms.ts';
import type { Warning } from '../../contract/warning.ts';
import type { Grounds } from '../../contract/call/grounds.ts';
import type { CallRecord } from '../call/logged-call.ts';
import type { DraftState } from '../dispatch/draft-state.ts';
import type { ApprovalState } from './state.ts';
import type { GrantedPromotion } from '../../contract/agent/trust.ts';
import type { GrantedStandingApproval } from '../../contract/standing-approval.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { LedgerEntryType } from '../../contract/ledger.ts';
import type { NewNotification } from '../../contract/notification.ts';
import { markQuestion } from '../../contract/approval/question.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { describeVote } from '../review/requested-changes.ts';
import { ALLOWED_BY_RULES, explainClosedRequest } from './closed-text.ts';

/** The state of a request as plain JSON: the question to people and the action to execute. */
export interface RequestState {
  readonly requestId: string;
  readonly workflowId: string;
  readonly createdAtMs: number;
  /** Undefined until people are asked. */
  readonly question?: ApprovalQuestion;
  /** Undefined for a request without an action to execute. */
  readonly draft?: DraftState;
}

/** A request with something to execute: a run's action, a dispatched one or a tool call. */
export type ActionRequest = RequestState & { readonly draft: DraftState };

export function isAction(state: RequestState): state is ActionRequest {
  return state.draft !== undefined;
}

/** Returns the terms that an action's approvers have satisfied, in its own request or in its plan. */
export function getAskedTerms({ question, draft }: RequestState): ApprovalTerms | 'none' {
  if (question !== undefined) return question.approval.terms;
  const terms = draft?.planApproval?.terms;
  return draft === undefined || terms === undefined ? 'none' : { ...terms, action: draft.request.action };
}

export type RequestIdentity = Pick<RequestState, 'requestId' | 'workflowId' | 'createdAtMs'>;

/** The description of a request, which does not affect how it is judged. */
export type Subject = Pick<
  ApprovalRequest,
  'title' | 'context' | 'priority' | 'risk' | 'run' | 'stage' | 'reminders' | 'channels'
>;

/** The question to people and its votes. */
export interface ApprovalQuestion {
  readonly subject: Subject;
  readonly approval: ApprovalState;
  readonly warnings?: readonly Warning[];
  /** The approvers and each escalation level before groups were resolved. */
  readonly askedAs: readonly ApproverList[];
  /** The approval rules under which the request was opened. Missing in requests of 0.6.0 and earlier. */
  readonly approvalRulesDigest?: string;
  /** The approvers who were added to Mandate after the request was made, and have joined it since. */
  readonly welcomed?: readonly string[];
  /** The people who have joined, until a worker notifies them. The server may not know the workers' channels. */
  readonly toNotify?: readonly string[];
  /** Set if the run's agent reads the comments. Requests of 0.6.0 and earlier didn't tell their approvers so. */
  readonly sharesComments?: true;
  readonly remindedAtMs: number;
  readonly refused: number;
  /** Why the last refused decision did not count. */
  readonly lastRefusal?: string;
  /** Says why the request was withdrawn: by its agent, after a redirect, or because the approval rules changed. */
  readonly withdrawal?: string;
  /** The earlier request in which people rejected the same action, if that ended this one. */
  readonly rejectedIn?: string;
  /** Set if the rules ask about an action: the fields of its current version that its schemas add or change. */
  readonly converted?: JsonObject;
  /** If the rules ask: what `because` in the subject's context means. */
  readonly grounds?: Grounds;
  /** The earlier request in which people approved the same call, if an outage kept it from running. */
  readonly approvedIn?: string;
  /** The end of the gap of which approvers are told. */
  readonly gapUntil?: string;
  /** Restricted effects of an edited action, which would be refused even after an approval. */
  readonly nonDelegable?: readonly string[];
}

export interface Fact {
  readonly type: LedgerEntryType;
  readonly run: string;
  readonly agent: string | null;
  readonly body: JsonObject;
}

/** Everything that a change of a request writes besides its state, in the same transaction. */
export interface RequestChanges {
  readonly facts: Fact[];
  readonly notices: NewNotification[];
  /** The proofs of refused decisions and their answers. Each proof counts once. */
  readonly refusedProofs: { readonly proof: string; readonly answer: DecisionAnswer }[];
  readonly standingApprovals: GrantedStandingApproval[];
  readonly promotions: GrantedPromotion[];
  /** The arguments and facts of a tool call. */
  readonly judged: CallRecord[];
}

export function createEmptyChanges(): RequestChanges {
  return { facts: [], notices: [], refusedProofs: [], standingApprovals: [], promotions: [], judged: [] };
}

export function appendChanges(target: RequestChanges, added: RequestChanges): void {
  target.facts.push(...added.facts);
  target.notices.push(...added.notices);
  target.refusedProofs.push(...added.refusedProofs);
  target.standingApprovals.push(...added.standingApprovals);
  target.promotions.push(...added.promotions);
  target.judged.push(...added.judged);
}

/** Returns whether a decision can still change the request. */
export function isOpen({ status }: Pick<InboxItem, 'status'>): boolean {
  return status === 'pending' || status === 'suspended';
}

/** Returns whether this person may decide and has not decided yet. */
export function mayStillDecide(person: string, item: InboxItem): boolean {
  const { approvers, barred, votes } = item;
  return (
    isOpen(item) && approvers.includes(person) && !barred.includes(person) && !votes.some(({ by }) => by === person)
  );
}

/** Returns whether the votes of people have ended the request. */
export function isDecidedByVotes({ status }: Pick<InboxItem, 'status'>): boolean {
  return status === 'approved' || status === 'rejected';
}

/** Returns the status for people to read. A request that its timeout approved is stored as `expired`. */
export function requestStatusText({
  status,
  default: applied,
  isQuestion,
  allowedBy,
}: {
  readonly allowedBy?: 'rules' | undefined;
  readonly status: string;
  readonly isQuestion?: boolean | undefined;
  readonly default?: string | undefined;
}): string {
  if (allowedBy !== undefined) return ALLOWED_BY_RULES;
  if (isQuestion && status === 'approved') return 'answered';
  if (isQuestion && status === 'rejected') return 'stopped';
  return status === 'expired' && applied === 'approve' ? 'approved automatically' : status;
}

export function votesText({ votes, isQuestion }: Pick<InboxItem, 'votes' | 'isQuestion'>): string {
  return votes.map((vote) => voteText(vote, isQuestion)).join('; ');
}

function voteText(vote: InboxItem['votes'][number], isQuestion: boolean | undefined): string {
  const { verb, reason } = describeVote(vote, isQuestion);
  return `${escapeControls(vote.by)} ${verb}${reason === undefined ? '' : ` (${escapeControls(reason)})`}`;
}

/** Explains to an approver that the request is closed, how and by whom. */
export function createClosedRequestAnswer(item: InboxItem): DecisionAnswer {
  const { deadline, default: applied } = item;
  const status = finalStatus(item);
  const message = explainClosedRequest(`Request ${item.requestId}`, { ...item, status });
  if (status !== 'expired') return { outcome: 'AlreadyDecided', status, message, ...markQuestion(item.action) };
  return { outcome: 'TooLate', status, message, deadline, ...(applied === undefined ? {} : { default: applied }) };
}

/** Returns `accepted` if this person's vote was counted, and otherwise why the request is closed. */
export function answerLateDecision(item: InboxItem, voterId: string | undefined, verdict: Verdict): DecisionAnswer {
  const counted = item.votes.some((vote) => vote.by === voterId && vote.verdict === verdict);
  return counted
    ? { outcome: 'accepted', status: finalStatus(item), ...markQuestion(item.action) }
    : createClosedRequestAnswer(item);
}

/** Returns `cancelled` for an open request, whose workflow was terminated before it could record an end. */
function finalStatus(item: InboxItem): InboxItem['status'] {
  return isOpen(item) ? 'cancelled' : item.status;
}
