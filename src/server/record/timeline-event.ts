import { describeCallAction, toSessionCall } from '../../agent-runtime/view-agent-session.ts';
import type { AgentSessionCall } from '../../contract/agent/session.ts';
import { sessionIdOfLedgerRun } from '../../contract/ids.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { EvidenceCall } from '../../contract/run/evidence.ts';
import { callResultText } from '../../policy/approval/agent-call-text.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { hasRow } from '../../policy/request-row.ts';
import { REMOVED } from '../../policy/retention.ts';
import type { TimelineItem } from '../../store/agent/timeline.ts';
import { requestPath } from '../approval/request-summary.ts';
import type { ResultKind } from '../frame/result.tsx';
import { findUrlInReceipt } from './agent-actions.ts';
import { actionTitle } from './action-title.ts';
import { decisionSourceText, getApprovalOutcome, getDraftOutcome, getRequestOutcome } from './outcome.ts';

/** The texts and links of one row of a timeline. */
export interface TimelineEvent {
  readonly at: string;
  readonly title: string;
  readonly isCall: boolean;
  readonly kind: ResultKind;
  readonly result: string;
  /** The reason, the rule and the approvers. */
  readonly notes: readonly string[];
  /** The address of its request. */
  readonly href?: string | undefined;
  readonly sessionId?: string | undefined;
  /** The folder of its session. */
  readonly folder?: string | undefined;
  readonly runId?: string | undefined;
  /** The address of its effect. */
  readonly url?: string | undefined;
}

export function toTimelineEvents(items: readonly TimelineItem[]): TimelineEvent[] {
  return items.flatMap(({ at, entry, state, answer }) => {
    if (entry?.type === 'agent.event') return describeStageCall(entry) ?? [];
    const call = entry === undefined ? state && describeCallAction(state, at) : toSessionCall(entry, state, answer);
    if (call === undefined) return entry === undefined && state !== undefined ? describeAction(at, state) : [];
    const sessionId = entry === undefined ? state?.draft?.call?.sessionId : sessionIdOfLedgerRun(entry.run);
    const notes = [call.output, ruleText(call), state && hasRow(state) ? decidedByText(state) : undefined];
    const named = entry?.body['folder'];
    const folder = typeof named === 'string' && named !== REMOVED ? named : state?.draft?.call?.folder;
    return {
      ...describeSessionCall(call),
      notes: dropEmpty(notes),
      sessionId,
      folder,
      runId: state?.draft?.request.run,
    };
  });
}

/** Describes a call of a session, without its details. */
export function describeSessionCall(call: AgentSessionCall): TimelineEvent {
  const { time: at, call: title, result, status, requestId, draftStatus } = call;
  // A call that a rule has allowed has no request to show.
  const hasRequest = requestId !== undefined && (status !== undefined || result !== 'allowed');
  const request = hasRequest ? requestPath(requestId) : undefined;
  const href = draftStatus === 'needs_reconciliation' ? '/unknown' : request;
  return { at, title, isCall: true, kind: getCallKind(call), result: callResultText(call), notes: [], href };
}

function getCallKind({ result, status, draftStatus, askedIn, hasRun }: AgentSessionCall): ResultKind {
  if (result === 'denied' || hasRun === false) return 'rejected';
  if (askedIn !== undefined) return hasRun ? 'done' : 'idle';
  if (draftStatus === 'executing') return 'running';
  if (draftStatus !== undefined) return getDraftOutcome({ status: draftStatus }).group;
  return result === 'asked' ? getApprovalOutcome({ status: status ?? 'pending' }).group : 'done';
}

function describeStageCall({ time: at, run: runId, body }: LedgerEntry): TimelineEvent | undefined {
  const { data: call } = EvidenceCall.safeParse(body);
  if (call === undefined) return undefined;
  const [kind, result] = call.verdict === 'deny' ? (['rejected', 'Denied'] as const) : (['done', 'Allowed'] as const);
  return { at, title: call.title, isCall: true, kind, result, notes: dropEmpty([ruleText(call)]), runId };
}

function describeAction(at: string, state: RequestState): TimelineEvent {
  const { requestId, draft, question } = state;
  const { group, text, reason } = getRequestOutcome(state);
  const request = question && requestPath(requestId);
  return {
    at,
    title: actionTitle(state),
    isCall: false,
    kind: draft?.status === 'executing' ? 'running' : group,
    result: text,
    // The reason of a rejection already names the approver.
    notes: dropEmpty([reason, reason?.startsWith(`${text} by `) ? undefined : decidedByText(state)]),
    href: group === 'unknown' ? '/unknown' : request,
    runId: draft?.request.run,
    url: findUrlInReceipt(draft?.receipt),
  };
}

function ruleText({ rule = '', because = '' }: { readonly rule?: string; readonly because?: string }): string {
  return rule === '' ? because : dropEmpty([`Rule ${rule}`, because]).join(': ');
}

function decidedByText(state: RequestState): string {
  const source = decisionSourceText(state);
  const isByPolicy = state.draft?.approvedBy === 'policy' && state.draft.mandate === undefined && !state.question;
  return source === '' || isByPolicy ? source : `Decided by ${source}`;
}

function dropEmpty(texts: readonly (string | undefined)[]): string[] {
  return texts.filter((text): text is string => text !== undefined && text !== '');
}
