import type { Action } from '../../contract/action.ts';
import { APPROVAL_TIMEOUT_SECONDS } from '../../contract/approval/terms.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { ToolCall } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { BudgetUse } from '../../judge/rule-line.ts';
import { DEFAULT_RULES } from '../../judge/rule-set.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { judgeTool } from '../../judge/tool-rules.ts';
import type { ToolJudgement } from '../../judge/tool-rules.ts';
import { minimumRuleForCall } from '../../policy/approval/approval-rules.ts';
import { identifyCall } from '../../policy/call/call-request.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { CallQuestion, CallState } from '../../policy/call/call-state.ts';
import type { RecordedCall } from '../../store/agent/agent-sessions.ts';
import { summarizeCall } from '../kinds/tool-call.ts';
import type { CallDeps } from './call-deps.ts';

/** What callers in this process can add to a call. */
export interface GovernOptions {
  /** Ends the wait. A caller that has gone claims nothing. */
  readonly signal?: AbortSignal | undefined;
  /** Replaces the server's rules file. */
  readonly rules?: LoadedRules | undefined;
  /** Replaces the judgement by the rules. Called until the claim, with the edits of approvers. */
  readonly judge?: ((input: JsonObject) => ToolJudgement) | undefined;
  /** Set for the tool of an MCP server, whose edits the built-in rules judge too. */
  readonly serverTool?: ServerTool | undefined;
  /** Why people must decide, even if a line or a standing approval allows the call. */
  readonly concern?: string | undefined;
  /** Replaces fields of the request to people. Its `context` is added to the usual one. */
  readonly request?: Partial<CallQuestion>;
  /** Default: the agent, a slash and the call's session. */
  readonly sessionId?: string;
  /** The folder of the session. */
  readonly folder?: string | undefined;
  /** Further fields of the action's target. */
  readonly target?: JsonObject;
  /** Returns whether people's decision applies to this call. Default: it does. */
  readonly isDecidedFor?: (request: CallRequest) => boolean;
  /** Called when the call starts to wait for people. */
  readonly onWaiting?: ((requestId: string) => void | Promise<void>) | undefined;
}

/** What the rules say about a call now. */
export interface Ruling {
  readonly verdict: 'allow' | 'ask' | 'deny';
  readonly budget: BudgetUse | undefined;
  readonly call: Omit<CallState, 'repetition'>;
}

// An approval stays usable for at least this long after the deadline of its request.
const USABLE_SECONDS = 86_400;

/** One call of an agent, with everything that follows from its arguments. */
export class GovernedCall {
  readonly agent: string;
  readonly given: ToolCall;
  readonly options: GovernOptions;
  readonly sessionId: string;
  /** Empty if the caller has none. */
  readonly callId: string;
  readonly identity: string;
  readonly action: Action;
  /** The digest of the attempt, which is a secret of the caller. */
  readonly holder: string | undefined;
  private readonly deps: CallDeps;

  constructor(agent: string, given: ToolCall, options: GovernOptions, deps: CallDeps) {
    const { session, tool, input, attempt } = given;
    this.agent = agent;
    this.given = given;
    this.options = options;
    this.deps = deps;
    this.sessionId = options.sessionId ?? `${agent}/${session}`;
    this.holder = attempt === undefined ? undefined : digestOf(attempt);
    this.callId = given.callId || (this.holder ?? '');
    this.identity = identifyCall(agent, given);
    this.action = { kind: TOOL_CALL, target: { ...options.target, tool }, payload: input };
  }

  /** Judges the call, or its edited form, by the rules file and by the operator's approval rules. */
  judge(input: JsonObject = this.given.input): Ruling {
    const { options, deps, agent, sessionId, identity, callId } = this;
    const { tool, store } = this.given;
    const loaded = options.rules ?? (options.judge ? undefined : deps.loadRules?.()) ?? { rules: DEFAULT_RULES };
    const { verdict, rule, terms, budget, ...judgement } = options.judge?.(input) ?? judgeTool({ tool, input }, loaded);
    const { allowNone, where } = minimumRuleForCall(deps.approvalRules, this.action);
    const required =
      verdict === 'allow' && !allowNone ? `an approval is required by ${where.join(' and ')}` : undefined;
    const because = required ?? judgement.because;
    const question: CallQuestion = {
      title: summarizeCall(tool, input),
      requester: agent,
      actingAgent: agent,
      run: codingAgentSessionLedgerRun(sessionId),
      irreversible: true,
      rule: { quorum: terms.quorum ?? 1 },
      ...omitUndefined({
        approvers: terms.approvers ?? (deps.user === undefined ? undefined : [{ id: deps.user }]),
        timeoutSeconds: terms.timeoutSeconds,
        editable: terms.editable,
      }),
      ...options.request,
      context: { agent, session: sessionId, ...options.request?.context },
    };
    const lines = loaded.rules.lines.filter(({ kind }) => kind === 'tool' || options.serverTool !== undefined);
    const rules = terms.editable?.length ? JSON.stringify({ ...loaded.rules, lines }) : undefined;
    const { concern, folder = '' } = options;
    const isAllowed = verdict === 'allow' && required === undefined && concern === undefined;
    return {
      verdict: verdict === 'deny' ? verdict : isAllowed ? 'allow' : 'ask',
      budget,
      call: {
        identity,
        sessionId,
        folder,
        callId,
        store,
        rule,
        because,
        question,
        ...omitUndefined({ concern, rules, serverTool: rules === undefined ? undefined : options.serverTool }),
      },
    };
  }

  /** Returns the call as an action to execute. */
  toDispatch(draftId: string, { question }: Ruling['call']): DispatchInput {
    const { agent, action, sessionId } = this;
    const { run = codingAgentSessionLedgerRun(sessionId), stage, timeoutSeconds = APPROVAL_TIMEOUT_SECONDS } = question;
    return {
      draftId,
      action,
      agent,
      run,
      requester: question.requester,
      declared: [],
      approval: 'none',
      ...omitUndefined({ stage }),
      ttlSeconds: Number(timeoutSeconds) + USABLE_SECONDS,
      timeoutSeconds: this.given.timeoutSeconds,
    };
  }

  /** Returns the call as its session lists it. */
  toRecord({ question, folder, rule, because }: Ruling['call']): Omit<RecordedCall, 'id' | 'result'> {
    return { sessionId: this.sessionId, folder, time: new Date().toISOString(), call: question.title, rule, because };
  }
}
