import type { CallAnswer, CallOutcome, OutcomeAnswer, ToolCall } from '../../contract/call/call.ts';
import { listMatchingNames, toToolSubject } from '../../contract/dispatch/subject.ts';
import { describeCall } from '../../policy/call/answer.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import { validateActionSize } from '../dispatch/admission.ts';
import { advanceCall } from './advance.ts';
import type { CallDeps } from './call-deps.ts';
import { GovernedCall } from './governed-call.ts';
import type { GovernOptions } from './governed-call.ts';
import { findCall, readResult, reportOutcome } from './report.ts';

/** The one way by which the calls of frameworks, MCP servers and coding agents are approved and claimed. */
export interface Calls {
  /** Finds or creates the action of a call, waits up to `waitSeconds`, and claims the action once it is approved. */
  govern(agent: string, call: ToolCall, options?: GovernOptions): Promise<CallAnswer>;
  report(agent: string, id: string, outcome: CallOutcome): Promise<OutcomeAnswer>;
  /** Returns how an action of the agent stands. Claims nothing. */
  read(agent: string, id: string): Promise<CallAnswer | undefined>;
  /** Returns whether an approval rule of the operator names a tool. */
  hasApprovalRule(tool: string): boolean;
}

// Changes by this process end a wait at once. Those of other processes are found after this time.
const LOOK_EVERY_MS = 500;
// Even a call that does not wait learns whether a worker refuses its request, or a standing approval covers it.
const OPEN_WITHIN_MS = 15_000;

export function createCalls(deps: CallDeps): Calls {
  let checked: Promise<void> | undefined;
  return {
    async govern(agent, call, options = {}) {
      await (checked ??= deps.checkRestore?.().catch((error: unknown) => {
        checked = undefined;
        throw error;
      }));
      return governCall(new GovernedCall(agent, call, options, deps), deps);
    },

    report: (agent, id, outcome) => reportOutcome(agent, id, outcome, deps),

    hasApprovalRule: (tool) => listMatchingNames(Object.keys(deps.approvalRules), toToolSubject(tool)).length > 0,

    async read(agent, id) {
      const { state } = (await findCall(agent, id, deps.store)) ?? {};
      return state && describeCall(state, state.draft.call.callId, await readResult(state, deps.store));
    },
  };
}

async function governCall(governed: GovernedCall, deps: CallDeps): Promise<CallAnswer> {
  const { given, options, sessionId } = governed;
  const { agentSessions, toolCalls } = deps.store;
  const tooLarge = validateActionSize(governed.action);
  if (tooLarge !== undefined) return { status: 'denied', message: `Not executed. ${tooLarge}` };
  const startMs = performance.now();
  const waitMs = given.waitSeconds * 1_000;
  const calledAtMs = Date.now();
  let joinedId: string | undefined;
  let askedId: string | undefined;
  const endWait = async (): Promise<void> => {
    if (askedId !== undefined && waitMs > 0) await agentSessions.endWait(sessionId, askedId);
  };
  /** Lists the request in the session, and first in the inbox while the call waits. */
  const beginWait = async ({ requestId, draft, question }: CallRequest): Promise<void> => {
    await endWait();
    askedId = requestId;
    const givesUpAtMs = Math.min(
      calledAtMs + (given.totalWaitSeconds ?? 0) * 1_000,
      question?.approval.deadlineMs ?? 0,
    );
    const waitsUntil = new Date(Math.max(calledAtMs + waitMs, givesUpAtMs)).toISOString();
    if (waitMs > 0) await agentSessions.beginWait(sessionId, requestId, waitsUntil);
    await agentSessions.recordCall({ ...governed.toRecord(draft.call), result: 'asked', id: requestId, requestId });
    await options.onWaiting?.(requestId);
  };
  try {
    for (;;) {
      const { answer, stored } = await advanceCall(governed, joinedId, deps);
      if (answer.status !== 'waiting' || stored === undefined) return answer;
      const { requestId, draft, question } = stored.state;
      joinedId = requestId;
      const isPending = draft.status === 'pending';
      if (isPending && question !== undefined && askedId !== requestId) await beginWait(stored.state);
      const limitMs = isPending && question === undefined ? Math.max(waitMs, OPEN_WITHIN_MS) : waitMs;
      const leftMs = startMs + limitMs - performance.now();
      if (leftMs <= 0) return answer;
      await toolCalls.waitForChange(requestId, Math.min(leftMs, LOOK_EVERY_MS), options.signal);
      if (options.signal?.aborted === true) return answer;
    }
  } finally {
    // The wait also ends by itself, so a failure here must not hide a claim from its caller.
    await endWait().catch(() => undefined);
  }
}
