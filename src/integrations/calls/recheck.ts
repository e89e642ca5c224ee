import { existsSync } from 'node:fs';
import { errorMessage } from '../../contract/text.ts';
import { readsFetchedFact } from '../../judge/facts/source.ts';
import { createLocalContext, findProjectFolder } from '../coding-judge/local-context.ts';
import { assumeGoodFacts } from '../../judge/rule-line.ts';
import { toOverlay } from '../../judge/default-rules.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { judgeCall } from '../coding-judge/rule-set.ts';
import { judgeOwnCall } from '../coding-judge/own-call.ts';
import { judgeServerCall } from '../coding-judge/server-call.ts';
import type { ToolJudgement } from '../../judge/tool-rules.ts';
import { listDefaultApprovers } from '../../policy/approval/default-approvers.ts';
import { getArguments, type CallRequest } from '../../policy/call/call-request.ts';
import { readRepeatedCall } from '../../policy/call/repeated-call.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import { loadCodingAgentRules } from '../../rules/file.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { awaitsWorker, changeApprovers, followsRules } from './change-approvers.ts';
import type { Changed } from './change.ts';
import type { CallDeps } from './deps.ts';
import { withdrawAction } from './end.ts';
import { createRulesReader, getServerTool, judgeStoredCall, type RulesReader } from './judge-stored.ts';
import { hasEditedRules, isAppeal, judgeStoredVisit, readCurrentVersions } from './judge-visit.ts';
import { signalWorkflow } from './workflow.ts';

// Nothing announces a request that was being opened during an edit, or the first rules file of a project.
const LOOK_EVERY_MS = 30_000;

/**
 * Returns work that applies changes of rules and people to open requests, whose agents may be away for days. It
 * withdraws those that the rules deny, so that people do not approve a call that can never run, and gives the others
 * the approvers that they have now. A call that waits, or comes again, is also judged by the gate.
 */
export function createRecheck(deps: CallDeps): () => Promise<void> {
  const withdrawDenied = createWithdrawal(deps);
  const checkApprovers = createApproverCheck(deps);
  return async () => {
    const controls = await deps.store.toolCalls.readControls();
    const failures = [...(await withdrawDenied(controls)), ...(await checkApprovers(controls))];
    if (failures[0] !== undefined) throw failures[0];
  };
}

/** Looks at the open requests, and returns the errors of single ones, which must not hold up the others. */
type Check = (controls: string) => Promise<readonly Error[]>;

function toFailure({ state }: StoredCall, cause: unknown): Error {
  return new Error(`request ${state.requestId}: ${errorMessage(cause)}`, { cause });
}

function createWithdrawal(deps: CallDeps): Check {
  let checked: string | undefined;
  const check = async (action: StoredCall, reader: RulesReader): Promise<Changed | undefined> => {
    const judgement = await judgeAgain(action.state, reader, deps);
    return judgement?.verdict === 'deny' ? withdrawAction(action, judgement, deps) : undefined;
  };
  return async (controls) => {
    if (controls === checked) return [];
    const failures: Error[] = [];
    const reader = createRulesReader(deps);
    for (const action of await deps.store.toolCalls.listUnclaimed()) {
      const changed = await check(action, reader).catch(
        (error: unknown) => void failures.push(toFailure(action, error)),
      );
      // Another process has changed the action, so the next round looks again.
      if (changed === 'changed') return failures;
    }
    if (failures.length === 0) checked = controls;
    return failures;
  };
}

function createApproverCheck(deps: CallDeps): Check {
  const { store } = deps;
  let last = { inputs: '', atMs: 0, checked: new Set<string>(), failures: [] as Error[] };
  return async (controls) => {
    const principals = await store.principals.list();
    const inputs = JSON.stringify([controls, principals, listDefaultApprovers(deps)]);
    const isSame = inputs === last.inputs;
    // A failure lasts until the next look, so that it is logged once.
    if (isSame && performance.now() < last.atMs + LOOK_EVERY_MS) return last.failures;
    // A change would hide that a restored request is older than its workflow.
    await deps.checkRestore?.();
    const open = (await store.toolCalls.listUnclaimed()).filter(({ state }) => followsRules(state));
    const reader = createRulesReader(deps);
    const checked = new Set<string>();
    const check = async (action: StoredCall): Promise<Changed | undefined> => {
      const { state, version } = action;
      const { folder, hookTerms } = state.draft.call;
      const ofProject = folder === '' || hookTerms !== undefined ? undefined : reader.ofFolder(folder);
      const key = `${state.requestId} ${version} ${ofProject?.version} ${readCurrentVersions(state, reader).join()}`;
      if (isSame && last.checked.has(key)) {
        checked.add(key);
        return undefined;
      }
      const changed = await changeApprovers(action, await judgeStoredCall(state, reader, deps), principals, deps);
      checked.add(key);
      if (changed === undefined && awaitsWorker(state))
        void signalWorkflow(deps.client, state).catch(() => checked.delete(key));
      return changed;
    };
    const failures: Error[] = [];
    let isComplete = true;
    for (const action of open) {
      const changed = await check(action).catch((error: unknown) => void failures.push(toFailure(action, error)));
      // A decision or another process was faster, so the next round looks again.
      if (changed === 'changed') isComplete = false;
    }
    last = { inputs, checked, failures, atMs: isComplete ? performance.now() : -Infinity };
    return failures;
  };
}

/** Returns undefined if the rules are the same or faulty, or if only the caller can judge the call. */
async function judgeAgain(
  request: CallRequest,
  reader: RulesReader,
  deps: CallDeps,
): Promise<Pick<ToolJudgement, 'verdict' | 'rule' | 'because' | 'grounds'> | undefined> {
  const { loadAppliedRules, store } = deps;
  const { draft } = request;
  const call = readRepeatedCall(request);
  const [{ target }, payload] = [currentAction(draft), getArguments(draft)];
  // A run keeps the rules of its start.
  if (call === undefined || 'run' in target) return undefined;
  if (draft.call.rulesVersions !== undefined)
    return hasEditedRules(request, reader) ? judgeStoredVisit(request, reader, deps) : undefined;
  const { tool, folder, isFromHook } = call;
  const isNew = (loaded: LoadedRules | undefined): loaded is LoadedRules =>
    loaded !== undefined && loaded.faults === undefined && loaded.version !== draft.call.rulesVersion;
  if (!isFromHook && folder === '') {
    const loaded = await reader.ofAgent(draft.request.agent);
    if (!isNew(loaded)) return undefined;
    const facts = await store.callLog.getFacts(request.requestId);
    // The facts may be about the arguments before an edit.
    if (facts !== undefined && draft.edited !== undefined) return undefined;
    return judgeOwnCall({ tool, input: payload, context: facts?.context }, loaded);
  }
  const applied = draft.call.followsApplied && (await loadAppliedRules?.(draft.request.agent));
  // The stored facts have only what the earlier rules have read, so lines about fetched ones wait for the relay.
  const judgeServerTool = ({ rules }: LoadedRules): ToolJudgement => {
    const lines = rules.lines.flatMap((line) =>
      readsFetchedFact(line, rules.factSources) ? assumeGoodFacts(line) : line,
    );
    return judgeServerCall(
      getServerTool(request, tool, folder),
      { given: payload, input: payload },
      { rules: { ...rules, lines } },
    );
  };
  const byApplied =
    applied !== undefined && applied.faults === undefined ? judgeServerTool(toOverlay(applied)) : undefined;
  if (byApplied?.verdict === 'deny') return byApplied;
  if (!existsSync(folder)) return undefined;
  const loaded = loadCodingAgentRules(findProjectFolder(folder));
  if (!isNew(loaded)) return undefined;
  if (!isFromHook) return judgeServerTool(loaded);
  if (isAppeal(request) || loaded.rules.isShadow || draft.request.agent !== target['client']) return undefined;
  return { terms: {}, ...judgeCall(call, createLocalContext(folder, true), loaded.rules) };
}
