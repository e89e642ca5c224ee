import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { Context } from '../context.ts';
import type { RuleSet } from '../rule-set.ts';
import { combineTerms } from '../terms.ts';
import type { ClientToolCall } from '../tools.ts';
import { decideCall, type RuleDecision } from './decide.ts';

/** Rules that restrict a call in addition to those of its session. What they allow has no effect on other rules. */
export interface FurtherRules {
  readonly rules: RuleSet;
  /** Begins the reason if these rules decide, such as `on your team's server`. */
  readonly origin: string;
  /** Set if `# ask:` cannot turn the denial by one of their patterns into a request. */
  readonly isFinal?: true;
}

export interface JointDecision<Further extends FurtherRules = FurtherRules> {
  readonly decision: RuleDecision;
  /** The rules whose line the decision cites. Unset for those of the session. */
  readonly decidedBy?: Further | undefined;
}

/**
 * Judges a call by the rules of its session and by further ones. The strictest verdict wins, and a request keeps the
 * terms and budgets of all rules that ask.
 */
export function decideJointly<Further extends FurtherRules>(
  call: ClientToolCall,
  context: Context,
  rules: RuleSet,
  further: readonly Further[],
): JointDecision<Further> {
  const own: JointDecision<Further> = { decision: decideCall(call, context, rules) };
  const restricting = further
    .map((each) => ({ decision: decideByFurther(call, context, each), decidedBy: each }))
    .filter(({ decision }) => decision.verdict !== 'allow');
  if (restricting.length === 0) return own;
  const all = [own, ...restricting];
  const strictest = all.reduce((a, b) => (rateStrictness(b.decision) > rateStrictness(a.decision) ? b : a));
  if (strictest.decision.verdict === 'deny') return strictest;
  const asking = all.map(({ decision }) => decision).filter(({ verdict }) => verdict === 'ask');
  return { ...strictest, decision: joinRequests(strictest.decision, asking) };
}

function decideByFurther(call: ClientToolCall, context: Context, further: FurtherRules): RuleDecision {
  const { rules, origin, isFinal } = further;
  const decision = decideCall(call, context, rules);
  const cited = { ...decision, because: `${origin}, ${decision.because}` };
  const isDenied = decision.verdict === 'deny' || decision.reason !== undefined;
  if (!isDenied || isFinal !== true) return cited;
  // A built-in rule that denies the call too must not hide the pattern.
  const patterns = { ...rules, lines: rules.lines.filter(({ kind }) => kind !== 'rule') };
  const { reason, ...byPattern } = decideCall(call, context, patterns);
  if (byPattern.verdict !== 'deny' && reason === undefined) return cited;
  return { ...byPattern, verdict: 'deny', because: `${origin}, ${byPattern.because}`, isFinal };
}

/** Among equal verdicts, a line that a person has written explains more than a built-in one. */
function rateStrictness(decision: RuleDecision): number {
  return 2 * rateVerdict(decision) + (decision.line === undefined ? 0 : 1);
}

function rateVerdict({ verdict, isFinal, reason, budget }: RuleDecision): number {
  if (verdict === 'deny') return isFinal ? 5 : 4;
  if (verdict === 'allow') return 0;
  if (reason !== undefined) return 3;
  // Within its budget, a call runs without people.
  return budget === undefined ? 2 : 1;
}

function joinRequests(cited: RuleDecision, asking: readonly RuleDecision[]): RuleDecision {
  const terms = asking.flatMap((each) => each.terms ?? []);
  const budgets = asking.flatMap((each) => each.budget ?? []);
  return {
    ...cited,
    ...omitUndefined({
      terms: terms.length === 0 ? undefined : combineTerms(terms),
      budget: cited.budget === undefined ? undefined : budgets,
      isIrreversible: asking.some((each) => each.isIrreversible) || undefined,
    }),
  };
}
