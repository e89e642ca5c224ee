import { randomUUID } from 'node:crypto';
import { basename } from 'node:path';
import { AGENT_CALL_KIND, ALLOWED_FOR, ONE_CALL } from '../../../contract/agent/agent-call.ts';
import type { ApprovalRequestInput, ApprovalResult } from '../../../contract/approval/request.ts';
import { digestOf } from '../../../contract/canonical.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { omitUndefined } from '../../../contract/omit-undefined.ts';
import { toValidTitle } from '../../../contract/text.ts';
import type { Decision } from '../../../judge/hook/decide.ts';
import type { HookCall } from '../../../judge/hook/message.ts';
import { findProjectFolder } from '../../../judge/local-context.ts';
import { isShellTool } from '../../../judge/tools.ts';
import { toApprovalResult } from '../../../policy/approval/inbox-item.ts';
import { listTexts } from '../../../policy/run/template.ts';
import { hidesCommands, redactSecrets, redactSecretsIn } from '../../../policy/secrets.ts';
import type { RecordedCall } from '../../../store/agent/agent-sessions.ts';
import type { Store } from '../../../store/open.ts';
import { isApprovalUsableInSession, hasUnexpiredDecision } from './decision-validity.ts';
import { toRecordedCall, toSessionId, createCallTitle } from './describe-call.ts';
import { explainRejection, explainStop } from './explain.ts';

export interface AskingTerms {
  readonly approvers: ApprovalRequestInput['approvers'];
  /** How long the call waits for the decision. The request stays open afterwards. */
  readonly waitSeconds: number;
  /** Further fields of the request. With `run`, a decision applies only to calls of that run. */
  readonly request?: Partial<Omit<ApprovalRequestInput, 'action' | 'approvers' | 'digest' | 'editable' | 'title'>>;
  /** Called when the call starts to wait for an open request. */
  readonly onWaiting?: (requestId: string) => void | Promise<void>;
}

export interface AskingDeps {
  /** Starts a request, or finds the open one with this id. */
  readonly ask: (
    request: ApprovalRequestInput,
    options: { readonly requestId: string },
  ) => Promise<{ result(): Promise<ApprovalResult> }>;
  readonly store: Pick<Store, 'agentSessions' | 'requests' | 'usedApprovals'>;
}

/** The model reads `reason`. After `waiting`, the same call finds its request again. */
export type CallAnswer =
  | { readonly verdict: 'allow' }
  | { readonly verdict: 'deny'; readonly reason: string }
  | { readonly verdict: 'waiting'; readonly requestId: string; readonly reason: string };

// Enough for one approval of the same call per hour for a year. Each earlier approval costs a look-up.
const MAX_REPETITIONS = 10_000;
// Longer timers of Node end immediately.
const MAX_TIMER_MS = 2 ** 31 - 1;

/** Asks people about a call. Returns `waiting` if they take too long, or if `signal` ends the wait. */
export async function askAboutCall(
  call: HookCall,
  decision: Decision,
  terms: AskingTerms,
  deps: AskingDeps,
  signal: AbortSignal,
): Promise<CallAnswer> {
  const { store } = deps;
  const sessionId = toSessionId(call);
  const input = selectInputCoveredByApproval(call);
  if (isShellTool(call.tool) && listTexts(input).some(({ text }) => hidesCommands(text))) {
    return deny(
      'This call needs an approval, but approvers cannot see it whole: a part looks like a credential and may contain further commands. Put the credential into a file or a variable, and make the call again.',
    );
  }
  const question = createQuestion(call, input, decision, terms);
  const actionDigest = digestOf(question.action);
  // The id is derived from the exact call, so that a repeated call finds its request, even in a new session.
  const callDigest = digestOf({ ...question.action.target, input, allowedFor: ONE_CALL });
  for (let repetition = 0; repetition < MAX_REPETITIONS; repetition += 1) {
    const requestId = deriveRequestId(callDigest, repetition);
    if (await store.usedApprovals.isUsed(requestId)) continue;
    const ended = await findEndedRequest(requestId, store);
    // Other clients can choose the id of a request, so its action is compared.
    if (ended !== undefined && (ended.digests[0] !== actionDigest || !isDecisionValidForSession(sessionId, ended)))
      continue;
    const record = { ...toRecordedCall(call, decision), requestId, result: 'asked', id: requestId } as const;
    if (ended !== undefined) await store.agentSessions.recordCall(record);
    const result = ended ?? (await awaitDecision(question, record, terms, deps, signal));
    // A call that its client has given up must not use an approval.
    if (result === undefined || signal.aborted) {
      await store.agentSessions.saveRequestToReportLater(sessionId, requestId);
      const reason = `Waiting for approval: request ${requestId} (rule ${decision.rule}). Continue with other work, and make exactly the same call again later.`;
      return { verdict: 'waiting', requestId, reason };
    }
    await store.agentSessions.takeRequestsToReport(sessionId, [requestId]);
    if (result.digests[0] !== actionDigest) continue;
    const answer = await applyResult(call, decision, result, store);
    if (answer !== undefined) return answer;
  }
  return deny(
    `This exact call was approved ${MAX_REPETITIONS} times, which is the limit. Ask the person who runs you to make the call instead.`,
  );
}

/** Opens a request, which the inbox lists first during the wait. Returns undefined if the wait ends first. */
async function awaitDecision(
  question: ApprovalRequestInput,
  record: RecordedCall & { readonly requestId: string },
  { waitSeconds, onWaiting }: AskingTerms,
  { ask, store: { agentSessions } }: AskingDeps,
  signal: AbortSignal,
): Promise<ApprovalResult | undefined> {
  const { sessionId, requestId } = record;
  const waitMs = Math.min(waitSeconds * 1_000, MAX_TIMER_MS);
  await agentSessions.beginWait(sessionId, requestId, new Date(Date.now() + waitMs).toISOString());
  try {
    const request = await ask(question, { requestId });
    await agentSessions.recordCall(record);
    await onWaiting?.(requestId);
    return await awaitWithTimeout(request.result(), waitMs, signal);
  } finally {
    await agentSessions.endWait(sessionId, requestId);
  }
}

function deny(reason: string): CallAnswer {
  return { verdict: 'deny', reason };
}

/**
 * Uses up an approval of one call. Returns undefined if the approval is for another session or was used in the
 * meantime, so that people are asked again.
 */
async function applyResult(
  call: HookCall,
  decision: Decision,
  result: ApprovalResult,
  { agentSessions, usedApprovals }: AskingDeps['store'],
): Promise<CallAnswer | undefined> {
  const { requestId, status } = result;
  if (status === 'rejected') return deny(explainRejection(result));
  if (status !== 'approved') {
    return deny(
      `Request ${requestId} ${status === 'expired' ? 'has expired' : 'was withdrawn'} without a decision. Continue with other work. If you still need this call, make it again later, and people are asked again.`,
    );
  }
  const sessionId = toSessionId(call);
  // Operators may have stopped the session while it waited.
  const { stop } = await agentSessions.getStatus(sessionId);
  if (stop !== undefined) return deny(explainStop(stop));
  const approved = { ...toRecordedCall(call, decision), requestId, result: 'approved', id: randomUUID() } as const;
  const allowedFor = result.action.payload[ALLOWED_FOR];
  if (allowedFor === sessionId) {
    await agentSessions.recordCall(approved);
    return { verdict: 'allow' };
  }
  return allowedFor === ONE_CALL && (await usedApprovals.markUsed(requestId, approved))
    ? { verdict: 'allow' }
    : undefined;
}

function isDecisionValidForSession(sessionId: string, ended: ApprovalResult): boolean {
  return hasUnexpiredDecision(ended) && (ended.status !== 'approved' || isApprovalUsableInSession(ended, sessionId));
}

function createQuestion(
  call: HookCall,
  input: HookCall['input'],
  { rule, because, reason, isIrreversible }: Decision,
  { approvers, request }: AskingTerms,
): ApprovalRequestInput {
  return {
    requester: `${call.client} ${call.session.slice(0, 8)}`.trim(),
    irreversible: isIrreversible === true,
    ...request,
    approvers,
    title: toValidTitle(createCallTitle(call)),
    action: {
      kind: AGENT_CALL_KIND,
      target: { tool: call.tool, folder: call.folder, ...omitUndefined({ run: request?.run }) },
      payload: { ...(redactSecretsIn(input) as JsonObject), [ALLOWED_FOR]: ONE_CALL },
    },
    editable: [ALLOWED_FOR],
    context: {
      repository: basename(findProjectFolder(call.folder)),
      ...request?.context,
      session: toSessionId(call),
      rule,
      because: redactSecrets(because),
      ...(reason !== undefined && { reason: redactSecrets(reason) }),
    },
  };
}

function deriveRequestId(callDigest: string, repetition: number): string {
  const id = Buffer.from(digestOf({ digest: callDigest, repetition }).slice(7, 43), 'hex').toString('base64url');
  // A hyphen at the start would look like an option on the command line.
  return id.replace(/^-/, '_');
}

/** Returns the arguments that an approval covers. Models describe the same command differently each time. */
function selectInputCoveredByApproval({ tool, input }: HookCall): HookCall['input'] {
  if (!isShellTool(tool)) return input;
  const { description: _, timeout: _timeout, run_in_background: _background, ...others } = input;
  return others;
}

/** Returns the result from the database, because Temporal deletes ended workflows after the retention. */
async function findEndedRequest(
  requestId: string,
  { requests }: Pick<Store, 'requests'>,
): Promise<ApprovalResult | undefined> {
  const state = (await requests.get(requestId))?.state;
  return state?.question?.approval.endedAtMs === undefined ? undefined : toApprovalResult(state, state.question);
}

/** Returns undefined if the promise takes too long, or if `signal` is aborted first. */
async function awaitWithTimeout<Value>(
  promise: Promise<Value>,
  ms: number,
  signal: AbortSignal,
): Promise<Value | undefined> {
  if (signal.aborted) return undefined;
  let resolveWithUndefined = (): void => undefined;
  const late = new Promise<undefined>((resolve) => {
    resolveWithUndefined = () => resolve(undefined);
  });
  const timer = setTimeout(resolveWithUndefined, ms);
  signal.addEventListener('abort', resolveWithUndefined);
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', resolveWithUndefined);
  }
}
