import type { HookDecision } from '../../calls/entrances/hook.ts';
import { MandateError } from '../../client/error.ts';
import type { HookMessage } from '../../contract/agent/team-hook.ts';
import { judgeExampleCalls } from '../../judge/corpus.ts';
import type { Decision } from '../../judge/hook/decide.ts';
import { CLIENT_IDS } from '../../contract/coding-clients.ts';
import type { HookSession } from '../../judge/hook/message.ts';
import { completeTerms, mergeTerms } from '../../judge/rule-line.ts';
import type { LoadedRules, RuleSet } from '../../judge/rule-set.ts';
import { judgeTool } from '../../judge/tool-rules.ts';
import { followRules } from './judge-call.ts';
import type { JudgedCall } from './judge-call.ts';

type TeamCall = NonNullable<HookMessage['call']>;

export function readTeamSession(agent: string, { client: name, session }: HookMessage): HookSession {
  const client = CLIENT_IDS.find((each) => each === name);
  if (client !== undefined) return { agent, client, session };
  throw new MandateError(
    'InvalidInput',
    `This server knows only the clients ${CLIENT_IDS.join(', ')}. Update Mandate on the server.`,
  );
}

/** Judges the call of a hook on another machine, by its decision and by the rules of its agent. */
export async function judgeTeamCall(call: TeamCall, loadRules: () => Promise<LoadedRules>): Promise<JudgedCall> {
  const { decision, rules, judgeAgain } = await followRules(loadRules, (loaded) => adoptDecision(call, loaded));
  return { decision, rules: { ...rules, waitSeconds: call.waitSeconds }, judgeAgain };
}

/**
 * Takes over the decision of a hook on another machine, which alone can see the files of the call. Who is asked comes
 * from the first that names approvers: a line of the server's rules, the hook's line, the server's file, the hook's file.
 */
export function adoptDecision(call: TeamCall, loaded: LoadedRules): HookDecision {
  const { rules } = loaded;
  if (call.decision.verdict !== 'ask') return call.decision;
  if (loaded.faults !== undefined) {
    const { rule, because } = judgeTool(call, loaded);
    return { verdict: 'deny', rule, because: `on your team's server, ${because}`, isFinal: true };
  }
  const { tool, input } = call;
  const source = { loaded, folder: '' };
  const denial = findDenial(call, rules);
  if (denial !== undefined) return { ...denial, source };
  const hasTerms = rules.lines.some(({ terms }) => terms !== undefined);
  const [own] = hasTerms ? judgeExampleCalls([{ tool, input }], rules) : [];
  if (own?.isFinal === true) return { ...own, source };
  const { budget, terms, ...asked }: Decision = call.decision;
  return {
    ...asked,
    // The hook's budget would let the call pass the approvers of the server's line.
    ...(own?.terms === undefined && budget !== undefined && { budget }),
    terms: completeTerms(mergeTerms(own?.terms, terms), rules.approvers ?? call.approvers),
  };
}

/**
 * Returns the denial by a line of the server's file. Its own patterns are final. Its built-in rules can be asked about
 * with a reason, as on the hook's machine.
 */
function findDenial({ tool, input, decision }: TeamCall, rules: RuleSet): Decision | undefined {
  const written = rules.lines.filter(
    ({ kind, line }) => line !== undefined && (kind !== 'rule' || decision.reason === undefined),
  );
  if (!written.some(({ verdict }) => verdict === 'deny')) return undefined;
  const [own] = judgeExampleCalls([{ tool, input }], { ...rules, lines: written });
  if (own?.verdict !== 'deny') return undefined;
  const isFinal = written.some(({ kind, line }) => line === own.line && kind !== 'rule');
  return { ...own, because: `on your team's server, ${own.because}`, ...(isFinal && { isFinal }) };
}
