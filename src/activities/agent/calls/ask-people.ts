import { randomUUID } from 'node:crypto';
import { basename } from 'node:path';
import { ALLOWED_FOR, ONE_CALL } from '../../../contract/agent/agent-call.ts';
import type { ApprovalRequestInput } from '../../../contract/approval/request.ts';
import type { CallAnswer, ToolCall } from '../../../contract/call/call.ts';
import { digestOf } from '../../../contract/canonical.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { omitUndefined } from '../../../contract/omit-undefined.ts';
import { toValidTitle } from '../../../contract/text.ts';
import type { Decision } from '../../../judge/hook/decide.ts';
import type { HookCall } from '../../../judge/hook/message.ts';
import { findProjectFolder } from '../../../judge/local-context.ts';
import { INCIDENTAL_FIELDS, isShellTool } from '../../../judge/tools.ts';
import { identifyCall } from '../../../policy/call/call-request.ts';
import { listTexts } from '../../../policy/run/template.ts';
import { hidesCommands, redactSecrets, redactSecretsIn } from '../../../policy/secrets.ts';
import type { Store } from '../../../store/open.ts';
import type { Calls } from '../../call/calls.ts';
import type { GovernOptions } from '../../call/governed-call.ts';
import { appliesToSession, readDecision } from './decision-validity.ts';
import { createCallTitle, toRecordedCall, toSessionId } from './describe-call.ts';
import { findEarlierRequest } from './earlier-requests.ts';
import { explainEnd, explainStop } from './explain.ts';

export interface AskingTerms {
  readonly approvers: ApprovalRequestInput['approvers'];
  /** How long the call waits for the decision. The request stays open afterwards. */
  readonly waitSeconds: number;
  /** How long a hook on another machine will go on asking. */
  readonly totalWaitSeconds?: number | undefined;
  /** Further fields of the request. With `run`, a decision applies only to calls of that run. */
  readonly request?: Partial<Omit<ApprovalRequestInput, 'action' | 'approvers' | 'digest' | 'editable' | 'title'>>;
  /** Called when the call starts to wait for an open request. */
  readonly onWaiting?: (requestId: string) => void | Promise<void>;
}

export interface AskingDeps {
  readonly calls: Calls;
  readonly store: Pick<Store, 'agentSessions' | 'requests' | 'toolCalls' | 'usedApprovals'>;
}

/** The model reads `reason`. After `waiting`, the same call finds its request again. */
export type HookAnswer =
  | { readonly verdict: 'allow' }
  | { readonly verdict: 'deny'; readonly reason: string }
  | { readonly verdict: 'waiting'; readonly requestId: string; readonly reason: string };

// How many decisions about the same call are searched for one that lasts for the session.
const MAX_DECISIONS = 200;

/** Asks people about a call. Returns `waiting` if they take too long, or if `signal` ends the wait. */
export async function askAboutCall(
  call: HookCall,
  decision: Decision,
  terms: AskingTerms,
  deps: AskingDeps,
  signal: AbortSignal,
): Promise<HookAnswer> {
  const { calls, store } = deps;
  const input = selectInputCoveredByApproval(call);
  if (isShellTool(call.tool) && listTexts(input).some(({ text }) => hidesCommands(text))) {
    return deny(
      'This call needs an approval, but approvers cannot see it whole: a part looks like a credential and may contain further commands. Put the credential into a file or a variable, and make the call again.',
    );
  }
  const sessionId = toSessionId(call);
  const agent = terms.request?.actingAgent ?? call.agent ?? call.client;
  const place = { folder: call.folder, ...omitUndefined({ run: terms.request?.run }) };
  const governed = {
    session: call.session,
    tool: call.tool,
    attempt: randomUUID(),
    waitSeconds: terms.waitSeconds,
    totalWaitSeconds: terms.totalWaitSeconds,
    input: { ...(redactSecretsIn(input) as JsonObject), [ALLOWED_FOR]: ONE_CALL },
    // A repeated call finds its request, even in a new session.
    key: digestOf({ ...place, input }),
    repeatable: true,
    store: false,
    timeoutSeconds: 60,
  } satisfies ToolCall;
  const earlier =
    (await findEarlierRequest({ sessionId, target: { tool: call.tool, ...place }, input }, terms, store, signal)) ??
    (await findSessionApproval(identifyCall(agent, governed), sessionId, store));
  const answer = earlier ?? (await calls.govern(agent, governed, createOptions(call, decision, terms, place, signal)));
  const { id: requestId = '', status } = answer;
  if (status === 'waiting' || status === 'ready') return leaveWaiting(answer, call, decision, deps);
  await store.agentSessions.takeRequestsToReport(sessionId, [requestId]);
  if (status === 'covered') return allowCovered(requestId, call, decision, deps);
  if (status !== 'run') return deny(await explainRefusal(answer, deps));
  // A hook never learns the outcome, so the action ends when the client gets its permission.
  await calls.report(agent, requestId, { attempt: governed.attempt, outcome: 'happened' });
  return { verdict: 'allow' };
}

function deny(reason: string): HookAnswer {
  return { verdict: 'deny', reason };
}

function createOptions(
  call: HookCall,
  { rule, because, reason, isIrreversible, budget, terms: { quorum, timeoutSeconds } = {} }: Decision,
  { approvers, request, onWaiting }: AskingTerms,
  place: JsonObject,
  signal: AbortSignal,
): GovernOptions {
  const sessionId = toSessionId(call);
  return {
    signal,
    sessionId,
    onWaiting,
    folder: call.folder,
    target: { ...place, client: call.client },
    // Only the server can tell whether a budget has room.
    judge: () => ({
      verdict: budget ? 'allow' : 'ask',
      rule,
      because: redactSecrets(because),
      terms: {},
      ...omitUndefined({ budget }),
    }),
    isDecidedFor: (state) => {
      const result = readDecision(state);
      return result === undefined || appliesToSession(result, sessionId);
    },
    request: {
      requester: `${call.client} ${call.session.slice(0, 8)}`.trim(),
      irreversible: isIrreversible === true,
      // With the session as its run, a rejection would last longer than a day.
      run: undefined,
      ...request,
      ...omitUndefined({ timeoutSeconds }),
      rule: { ...request?.rule, ...omitUndefined({ quorum }) },
      ...(approvers.length > 0 && { approvers }),
      title: toValidTitle(createCallTitle(call)),
      editable: [ALLOWED_FOR],
      context: {
        repository: call.repository ?? basename(findProjectFolder(call.folder)),
        ...request?.context,
        ...(reason !== undefined && { reason: redactSecrets(reason) }),
      },
    },
  };
}

/** Returns the approval with which people have allowed a call for the rest of a session, unless it waits for its claim. */
async function findSessionApproval(
  identity: string,
  sessionId: string,
  { toolCalls }: AskingDeps['store'],
): Promise<{ readonly status: 'covered'; readonly id: string } | undefined> {
  const found = (await toolCalls.listAsked(identity, MAX_DECISIONS)).find(({ state }) => {
    const result = readDecision(state);
    return result?.status === 'approved' && result.action.payload[ALLOWED_FOR] === sessionId;
  });
  return found === undefined || found.state.draft.status === 'approved'
    ? undefined
    : { status: 'covered', id: found.state.requestId };
}

async function allowCovered(
  requestId: string,
  call: HookCall,
  decision: Decision,
  { store }: AskingDeps,
): Promise<HookAnswer> {
  // Operators may have stopped the session while it waited.
  const { stop } = await store.agentSessions.getStatus(toSessionId(call));
  if (stop !== undefined) return deny(explainStop(stop));
  await store.agentSessions.recordCall({
    ...toRecordedCall(call, decision),
    requestId,
    result: 'approved',
    id: randomUUID(),
  });
  return { verdict: 'allow' };
}

async function leaveWaiting(
  answer: CallAnswer & { readonly id: string },
  call: HookCall,
  { rule }: Decision,
  { store }: AskingDeps,
): Promise<HookAnswer> {
  const requestId = answer.id;
  const isHeld = (await store.requests.get(requestId))?.state.draft?.deferred !== undefined;
  if (isHeld && 'message' in answer) return deny(answer.message ?? '');
  await store.agentSessions.saveRequestToReportLater(toSessionId(call), requestId);
  const reason = `Waiting for approval: request ${requestId} (rule ${rule}). Continue with other work, and make exactly the same call again later.`;
  return { verdict: 'waiting', requestId, reason };
}

async function explainRefusal(answer: CallAnswer, { store }: AskingDeps): Promise<string> {
  const stored = answer.id === undefined ? undefined : await store.requests.get(answer.id);
  const result = stored && readDecision(stored.state);
  if (result !== undefined && result.status !== 'approved') return explainEnd(result);
  return ('message' in answer ? answer.message : undefined) ?? '';
}

/** Returns the arguments that an approval covers. Models describe the same command differently each time. */
function selectInputCoveredByApproval({ tool, input }: HookCall): HookCall['input'] {
  if (!isShellTool(tool)) return input;
  return Object.fromEntries(Object.entries(input).filter(([name]) => !INCIDENTAL_FIELDS.includes(name)));
}
