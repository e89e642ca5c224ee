import { existsSync } from 'node:fs';
import { createLocalContext, findProjectFolder } from '../judge/local-context.ts';
import { judgeCall, type LoadedRules } from '../judge/rule-set.ts';
import { judgeTool, type ToolJudgement } from '../judge/tool-rules.ts';
import { getArguments, type CallRequest } from '../policy/call/call-request.ts';
import { readRepeatedCall } from '../policy/call/repeated-call.ts';
import { currentAction } from '../policy/dispatch/draft-state.ts';
import { loadCodingAgentRules } from '../rules/file.ts';
import type { CallDeps } from './deps.ts';
import { withdrawAction } from './end.ts';

/**
 * Returns work that withdraws the requests which changed rules deny, so that people do not approve a call whose agent
 * is away and can never make it. A call that waits, or comes again, is judged by the gate.
 */
export function createRecheck(deps: CallDeps): () => Promise<void> {
  const { toolCalls } = deps.store;
  let checked: string | undefined;
  return async () => {
    const controls = await toolCalls.readControls();
    if (controls === checked) return;
    for (const action of await toolCalls.listUnclaimed()) {
      const judgement = await judgeAgain(action.state, deps);
      // Another process has changed the action, so the next round looks again.
      if (judgement?.verdict === 'deny' && (await withdrawAction(action, judgement, deps)) === 'changed') return;
    }
    checked = controls;
  };
}

/** Returns undefined if the rules are the same or faulty, or if only the caller can judge the call. */
async function judgeAgain(
  request: CallRequest,
  { loadRules, loadAppliedRules, store }: CallDeps,
): Promise<ToolJudgement | undefined> {
  const { draft, question } = request;
  const call = readRepeatedCall(request);
  const [{ target }, payload] = [currentAction(draft), getArguments(draft)];
  // A run keeps the rules of its start.
  if (call === undefined || 'run' in target) return undefined;
  const { tool, folder, isFromHook } = call;
  const isNew = (loaded: LoadedRules | undefined): loaded is LoadedRules =>
    loaded !== undefined && loaded.faults === undefined && loaded.version !== draft.call.rulesVersion;
  if (!isFromHook && folder === '') {
    const loaded = await loadRules?.(draft.request.agent);
    if (!isNew(loaded)) return undefined;
    const facts = await store.callLog.getFacts(request.requestId);
    // The facts may be about the arguments before an edit.
    if (facts !== undefined && draft.edited !== undefined) return undefined;
    return judgeTool({ tool, input: payload, context: facts?.context }, loaded);
  }
  const applied = draft.call.followsApplied && (await loadAppliedRules?.(draft.request.agent));
  const byApplied =
    applied !== undefined && applied.faults === undefined ? judgeTool({ tool, input: payload }, applied) : undefined;
  if (byApplied?.verdict === 'deny') return byApplied;
  if (!existsSync(folder)) return undefined;
  const loaded = loadCodingAgentRules(findProjectFolder(folder));
  if (!isNew(loaded)) return undefined;
  if (!isFromHook) return judgeTool({ tool, input: payload }, loaded);
  // An agent that asks with a reason knows that its call is denied.
  const isAppeal = question?.subject.context['reason'] !== undefined;
  if (isAppeal || loaded.rules.isShadow || draft.request.agent !== target['client']) return undefined;
  return { terms: {}, ...judgeCall(call, createLocalContext(folder, true), loaded.rules) };
}
