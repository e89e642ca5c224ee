import { existsSync } from 'node:fs';
import type { JsonObject } from '../../contract/json.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import { listConcerns } from '../../policy/approval/warnings.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { selectServerRules } from '../project-rules/laptop-rules.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { judgeExampleCalls } from '../coding-judge/corpus.ts';
import { createLocalContext, findProjectFolder } from '../coding-judge/local-context.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { judgeCall } from '../coding-judge/rule-set.ts';
import { combineTerms, completeTerms, permitsAnyEdit } from '../../judge/terms.ts';
import { inferPlatform } from '../coding-judge/windows/paths.ts';
import { listDefaultApprovers } from '../../policy/approval/default-approvers.ts';
import { getArguments, type CallRequest } from '../../policy/call/call-request.ts';
import { readRepeatedCall, type RepeatedCall } from '../../policy/call/repeated-call.ts';
import { loadHookRules } from '../project-rules/hook-rules.ts';
import { toPeople, type Entrance } from './call.ts';
import type { CurrentRules } from './change-approvers.ts';
import type { CallDeps } from './deps.ts';
import { createFrameworkEntrance } from './entrances/framework.ts';
import {
  APPROVAL_TOOL,
  createApprovalToolEntrance,
  createServerToolEntrance,
  loadRestrictingRules,
  withKnownFacts,
} from './entrances/mcp.ts';
import { hasEditedRules, isAppeal, judgeStoredVisit } from './judge-visit.ts';
import { isUnrestricted, raiseRuling, type Ruling } from './ruling.ts';

/** Returns the current rules of an agent with a key, or of a project. Returns undefined if they are faulty or gone. */
export interface RulesReader {
  ofAgent(agent: string): Promise<LoadedRules | undefined>;
  ofFolder(folder: string): LoadedRules | undefined;
}

/** Returns a reader that loads the rules of each agent and folder once. */
export function createRulesReader({ loadRules, dataFolder }: CallDeps): RulesReader {
  const agents = new Map<string, LoadedRules | undefined>();
  const folders = new Map<string, ReturnType<typeof loadHookRules>>();
  return {
    async ofAgent(agent) {
      const loaded = agents.get(agent) ?? (await loadRules?.(agent));
      agents.set(agent, loaded);
      return loaded?.faults === undefined ? loaded : undefined;
    },
    ofFolder(folder) {
      if (!existsSync(folder)) return undefined;
      const loaded = folders.get(folder) ?? loadHookRules(findProjectFolder(folder), dataFolder);
      folders.set(folder, loaded);
      return loaded.faults === undefined && loaded.goneFile === undefined ? loaded : undefined;
    },
  };
}

/**
 * Returns whom the rules ask about the call of an open request, as the gate would if its caller came again. Returns
 * undefined if they are unchanged, faulty or gone, or if they ask no people about the call any more.
 */
export async function judgeStoredCall(
  request: CallRequest,
  reader: RulesReader,
  deps: CallDeps,
): Promise<CurrentRules | undefined> {
  const { draft } = request;
  const { call: stored } = draft;
  const call = readRepeatedCall(request);
  if (call === undefined) return undefined;
  if (stored.rulesVersions !== undefined) {
    const isEdited = hasEditedRules(request, reader);
    // An edit that is taken back must bring back the first approvers.
    const isChanged = isEdited || stored.followed !== undefined;
    return findNeeded(request, { isEdited, isChanged }, async () => judgeStoredVisit(request, reader, deps), deps);
  }
  const hasOwnRules = call.folder === '' || stored.hookTerms !== undefined;
  const loaded = hasOwnRules ? await reader.ofAgent(draft.request.agent) : reader.ofFolder(call.folder);
  if (loaded === undefined) return undefined;
  const { rulesVersion } = stored.followed ?? stored;
  const hasSecondRules = stored.followsApplied === true || stored.hookTerms !== undefined;
  const isEdited = loaded.version !== rulesVersion;
  const isChanged = isEdited || hasSecondRules;
  // Without rules, the default approvers would take the place of those whom a lost file has named.
  if (loaded.version === undefined && rulesVersion !== undefined && !stored.followsApplied) return undefined;
  const judge = async (): Promise<Ruling | undefined> =>
    call.isFromHook ? judgeHookCall(request, call, loaded) : judgeToolCall(request, call, loaded, deps);
  return findNeeded(request, { isEdited, isChanged }, judge, deps);
}

/** `isEdited`: the rules have another version. `isChanged`: they may name other approvers, for any reason. */
async function findNeeded(
  request: CallRequest,
  { isEdited, isChanged }: { readonly isEdited: boolean; readonly isChanged: boolean },
  judge: () => Promise<Ruling | undefined>,
  deps: CallDeps,
): Promise<CurrentRules | undefined> {
  const { draft } = request;
  const { call: stored } = draft;
  const invited = listNewlyInvited(request, deps);
  if (!isChanged && invited.length === 0) return undefined;

  const ruling = await judge();
  if (ruling === undefined || ruling.verdict === 'deny' || ruling.isFaulty === true) return undefined;
  if (
    isUnrestricted(raiseRuling({ ...ruling, concerns: listConcerns(stored) }, draft.request.action, deps.approvalRules))
  )
    return undefined;
  const { approvers, quorum = 1, sets } = toPeople(ruling.terms);
  if (!isChanged && approvers !== undefined) return undefined;
  // Each server has its own local user, who must not take the place of another server's.
  const { approvers: asked } = stored.question;
  const defaults = isEdited || asked === undefined ? listDefaultApprovers(deps) : [...asked, ...invited];
  const named = approvers ?? (defaults.length === 0 ? undefined : defaults);
  return {
    ruling,
    needed: { ...omitUndefined({ approvers: named, sets }), rule: { ...stored.question.rule, quorum } },
  };
}

/** Returns the invited people whom a request does not ask. They join it if it has asked the default approvers. */
function listNewlyInvited({ draft }: CallRequest, { listInvited }: CallDeps): { id: string }[] {
  const { approvers = [] } = draft.call.question;
  return listDefaultApprovers({ listInvited }).filter(
    ({ id }) => !approvers.some((each) => 'id' in each && each.id === id),
  );
}

function judgeHookCall(request: CallRequest, call: RepeatedCall, loaded: LoadedRules): Ruling | undefined {
  const { draft } = request;
  const { rules } = loaded;
  const { hookTerms, because, grounds } = draft.call;
  if (hookTerms !== undefined) {
    const { platform = inferPlatform(call.folder), hasCopy = false } = hookTerms;
    const [own] = judgeExampleCalls([{ ...call, platform }], selectServerRules(rules, hasCopy));
    const terms = combineTerms([own?.terms, ...hookTerms.terms], rules.approvers ?? hookTerms.approvers);
    const cited = { rule: own?.rule ?? '', line: own?.line, lines: own?.lines, source: { loaded, folder: '' } };
    return { ...cited, verdict: 'ask', because, grounds, terms, hookTerms };
  }
  // Earlier versions did not store what the hook of another machine has said.
  if (rules.isShadow || draft.request.agent !== draft.request.action.target['client']) return undefined;
  const { verdict, rule, line, lines, budget, terms } = judgeCall(call, createLocalContext(call.folder, true), rules);
  return {
    verdict: verdict === 'deny' && isAppeal(request) ? 'ask' : verdict,
    rule,
    line,
    lines,
    because,
    grounds,
    budget,
    source: { loaded, folder: call.folder },
    terms: completeTerms(terms, rules.approvers),
  };
}

/** A request has the approvers of the arguments as they were asked for, and after an edit also needs those of the new ones. */
async function judgeToolCall(
  request: CallRequest,
  call: RepeatedCall,
  loaded: LoadedRules,
  deps: CallDeps,
): Promise<Ruling | undefined> {
  const { draft, question } = request;
  const judge = async (input: JsonObject): Promise<Ruling> =>
    (await createStoredEntrance(request, { ...call, input }, loaded, deps)).judge(input);
  const asked = await judge(call.input);
  // The line is gone, or it names the tool by an alias that earlier versions did not store.
  if (asked.rule === '' && draft.call.rule !== '') return undefined;
  // The draft gets an edit only when its request ends.
  if (question === undefined || question.approval.digests.length === 1) return asked;
  const edited = await judge(getArguments({ ...draft, edited: question.approval.action }));
  if (edited.verdict === 'deny') return undefined;
  return permitsAnyEdit(edited) ? asked : { ...asked, terms: combineTerms([asked.terms, edited.terms]) };
}

/** Returns the entrance of a stored call that didn't come from a hook, with its facts, its alias and any applied rules. */
export async function createStoredEntrance(
  request: RequestState,
  { tool, input, folder }: RepeatedCall,
  loaded: LoadedRules,
  deps: Pick<CallDeps, 'store' | 'loadRules' | 'loadAppliedRules'>,
): Promise<Entrance> {
  const { requestId, draft } = request;
  const { alias, contextDigest, followsApplied } = draft?.call ?? {};
  const session = { folder, loadRules: async (): Promise<LoadedRules> => loaded };
  if (tool === APPROVAL_TOOL) return createApprovalToolEntrance(session, '');
  const { context } = (contextDigest === undefined ? undefined : await deps.store.callLog.getFacts(requestId)) ?? {};
  if (folder === '') return createFrameworkEntrance({ tool, ...omitUndefined({ alias, context }) }, session.loadRules);
  const restricting = draft && followsApplied && (await loadRestrictingRules(draft.request.agent, loaded, deps));
  const rules = { ...session, loadAppliedRules: async () => restricting };
  return createServerToolEntrance(rules, getServerTool(request, tool, folder), input, withKnownFacts(context));
}

/** Only a call that can be edited stores all that is known about its tool. */
export function getServerTool({ draft }: RequestState, tool: string, folder: string): ServerTool {
  const { serverTool, rule } = draft?.call ?? {};
  const [server = '', ...name] = tool.split('/');
  return serverTool ?? { server, name: name.join('/'), isReading: rule === 'reading-tool', folder };
}
