import { isDeepStrictEqual } from 'node:util';
import type { HookDecision } from '../../integrations/calls/entrances/hook.ts';
import { MandateError } from '../../client/error.ts';
import type { HookMessage } from '../../contract/agent/team-hook.ts';
import { judgeExampleCalls, type ExampleCall } from '../../integrations/coding-judge/corpus.ts';
import type { RuleDecision } from '../../integrations/coding-judge/hook/decide.ts';
import { CLIENT_IDS, type AgentClient } from '../../contract/coding-clients.ts';
import type { HookSession } from '../../integrations/coding-judge/hook/message.ts';
import { prefixReason } from '../../judge/grounds.ts';
import type { LoadedRules, RuleSet } from '../../judge/loaded-rules.ts';
import { combineTerms, listApproverSets } from '../../judge/terms.ts';
import { judgeTool } from '../../judge/tool-rules.ts';
import { readGrounds } from '../../policy/old-data/sentences.ts';
import { selectServerRules } from '../../integrations/project-rules/laptop-rules.ts';
import { followRules, type JudgedCall } from './judge-call.ts';

const ON_SERVER = "on your team's server, ";

type TeamCall = NonNullable<HookMessage['call']> & { readonly client?: AgentClient };

export function readTeamSession(agent: string, { client: name, session }: HookMessage): HookSession {
  const client = CLIENT_IDS.find((each) => each === name);
  if (client !== undefined) return { agent, client, session };
  throw new MandateError(
    'InvalidInput',
    `This server knows only the clients ${CLIENT_IDS.join(', ')}. Update Mandate on the server.`,
  );
}

/** Returns whether a hook has sent the arguments of its call. For an allowed call, it does so only on request. */
export function hasInput({ decision, isWhole }: TeamCall): boolean {
  return decision.verdict === 'ask' || (decision.verdict === 'allow' && isWhole === true);
}

/** Judges the call of a hook on another machine, by its decision and by the rules of its agent. */
export async function judgeTeamCall(call: TeamCall, loadRules: () => Promise<LoadedRules>): Promise<JudgedCall> {
  let chosen: TeamCall | undefined;
  const { decision, rules, judgeAgain } = await followRules(loadRules, (loaded) => {
    chosen ??= chooseDecision(call, loaded);
    return adoptDecision(chosen, loaded);
  });
  return { decision, rules: { ...rules, waitSeconds: call.waitSeconds }, judgeAgain };
}

/**
 * Prefers the decision of the laptop's project if the server's lines add the same to it here as they have there. An open
 * request then follows when an operator changes these lines. Only the laptop sees what a line matches in a script.
 */
export function chooseDecision(call: TeamCall, loaded: LoadedRules): TeamCall {
  const { ofProject, line: _line, ...rest } = call;
  if (ofProject === undefined || !hasInput(call)) return call;
  const plain = { ...rest, ofProject, decision: ofProject };
  const listRestrictions = (each: TeamCall): unknown => {
    const { verdict, terms, budget, isIrreversible } = adoptDecision(each, loaded);
    return [verdict, terms, budget, isIrreversible];
  };
  return isDeepStrictEqual(listRestrictions(plain), listRestrictions(call)) ? plain : call;
}

/**
 * Takes over the decision of a hook on another machine, which alone can see the files of the call. The lines of both
 * sides count. If none names approvers, those of the server's file decide, or else those of the hook's file.
 */
export function adoptDecision(call: TeamCall, loaded: LoadedRules): HookDecision {
  const source = { loaded, folder: '' };
  const hook = { ...readDecision(call), ...(call.line !== undefined && { line: call.line, source }) };
  if (!hasInput(call)) return hook;
  if (loaded.faults !== undefined) {
    const invalid = judgeTool(call, loaded);
    return { verdict: 'deny', rule: invalid.rule, ...prefixReason(ON_SERVER, invalid), isFinal: true };
  }
  const hasCopy = call.ofProject !== undefined;
  const rules = selectServerRules(loaded.rules, hasCopy);
  const example = toExampleCall(call);
  const denial = findDenial(call, rules);
  if (denial !== undefined) return { ...denial, source };
  const [own] = rules.lines.length > 0 ? judgeExampleCalls([example], rules) : [];
  if (own?.isFinal === true) return { ...own, source };
  return {
    ...(own === undefined || own.verdict === 'allow' ? hook : pickStricter(hook, { ...own, source })),
    terms: combineTerms([own?.terms, hook.terms], rules.approvers ?? call.approvers),
    hookTerms: {
      terms: listApproverSets(hook.terms ?? {}),
      approvers: call.approvers,
      platform: example.platform,
      hasCopy,
    },
    ...((hook.isIrreversible ?? own?.isIrreversible) && { isIrreversible: true }),
  };
}

/** The server reads a command as the laptop's shell would, whatever platform it runs on itself. */
function toExampleCall({ tool, input, client, platform = 'linux' }: TeamCall): ExampleCall {
  return { tool, input, client, platform };
}

function readDecision({ decision: { terms, budget, ...decision } }: TeamCall): HookDecision {
  return {
    ...decision,
    grounds: readGrounds(decision),
    ...(terms && { terms: combineTerms([terms].flat()) }),
    ...(budget && { budget: [budget].flat() }),
  };
}

/** Returns the decision that keeps both restrictions. A budget must not let a call pass the other side's line. */
function pickStricter(hook: HookDecision, own: HookDecision): HookDecision {
  if (hook.verdict === 'ask' && hook.budget === undefined) return hook;
  const { budget, ...asking } = { ...own, verdict: 'ask', ...prefixReason(ON_SERVER, own) } as const;
  if (budget === undefined) return asking;
  // A laptop that has the server's lines has measured their budgets too.
  const others = (hook.budget ?? []).filter((use) => !budget.some((each) => isDeepStrictEqual(each, use)));
  return { ...asking, budget: [...others, ...budget] };
}

/**
 * Returns the denial by a line of the server's file. Its own patterns are final. Its built-in rules can be asked about
 * with a reason, as on the hook's machine.
 */
function findDenial(call: TeamCall, rules: RuleSet): RuleDecision | undefined {
  const { decision } = call;
  const written = rules.lines.filter(({ kind }) => kind !== 'rule' || decision.reason === undefined);
  if (!written.some(({ verdict }) => verdict === 'deny')) return undefined;
  const [own] = judgeExampleCalls([toExampleCall(call)], { ...rules, lines: written });
  if (own?.verdict !== 'deny') return undefined;
  const isFinal = written.some(({ kind, line }) => line === own.line && kind !== 'rule');
  return { ...own, ...prefixReason(ON_SERVER, own), ...(isFinal && { isFinal }) };
}
