import { prefixReason } from '../../../judge/grounds.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import type { BudgetUse } from '../../../judge/budget.ts';
import type { Context } from '../../../judge/context.ts';
import type { JudgedCommand } from '../judge.ts';
import type { RuleSet } from '../../../judge/loaded-rules.ts';
import { judgeInTime } from '../rule-set.ts';
import { combineTerms } from '../../../judge/terms.ts';
import type { ClientToolCall } from '../../../judge/tool-names.ts';
import { decideCall, type RuleDecision } from './decide.ts';

/** Rules that restrict a call in addition to those of its session. What they allow has no effect on other rules. */
export interface FurtherRules {
  readonly rules: RuleSet;
  /** Begins the reason if these rules decide, such as `on your team's server`. */
  readonly origin: string;
  /** Set if `# ask:` cannot turn the denial by one of their patterns into a request. */
  readonly isFinal?: true;
  /** Set if they are those of another project, and so apply only to the commands that act there. */
  readonly project?: ProjectScope;
}

interface ProjectScope {
  /** The context of a session in that project. */
  readonly context: Context;
  readonly select: (commands: readonly JudgedCommand[]) => readonly JudgedCommand[];
  /** The folder for which its budgets count, unless the session's count for the same. */
  readonly budgetProject: string | undefined;
}

export interface JointDecision<Further extends FurtherRules = FurtherRules> {
  readonly decision: RuleDecision;
  /** The rules whose line the decision cites. Unset for those of the session. */
  readonly decidedBy?: Further | undefined;
  /** All rules that ask about the call or deny it, with those of the session as undefined. */
  readonly restricting: readonly (Further | undefined)[];
}

type OneDecision<Further extends FurtherRules> = Omit<JointDecision<Further>, 'restricting'>;

// A long script that visits many projects is read again for each of them only so long.
const MAX_REREAD_MS = 1_000;

/**
 * Judges a call by the rules of its session and by further ones. The strictest verdict wins, and a request keeps the
 * terms and budgets of all rules that ask.
 */
export function decideJointly<Further extends FurtherRules>(
  call: ClientToolCall,
  context: Context,
  rules: RuleSet,
  further: readonly Further[],
  commands = judgeInTime(call, context),
): JointDecision<Further> {
  const own: OneDecision<Further> = { decision: decideCall(call, context, rules, commands) };
  const rereadsUntil = Date.now() + MAX_REREAD_MS;
  const others = further.map((each): OneDecision<Further> => {
    const { project } = each;
    const read = project !== undefined && Date.now() < rereadsUntil ? judgeInTime(call, project.context) : commands;
    const selected = project?.select(read) ?? read;
    const decide = (some: RuleSet): RuleDecision => decideCall(call, project?.context ?? context, some, selected);
    return { decision: decideByFurther(each, decide), decidedBy: each };
  });
  const strict = [own, ...others].filter(({ decision }) => decision.verdict !== 'allow');
  const restricting = strict.map(({ decidedBy }) => decidedBy);
  if (strict.every((each) => each === own)) return { ...own, restricting };
  const strictest = strict.reduce((a, b) => (rateStrictness(b) > rateStrictness(a) ? b : a));
  if (strictest.decision.verdict === 'deny') return { ...strictest, restricting };
  return { ...strictest, restricting, decision: joinRequests(strictest.decision, strict) };
}

function decideByFurther(
  { rules, origin, isFinal }: FurtherRules,
  decide: (rules: RuleSet) => RuleDecision,
): RuleDecision {
  const decision = decide(rules);
  const cited = { ...decision, ...prefixReason(`${origin}, `, decision) };
  const isDenied = decision.verdict === 'deny' || decision.reason !== undefined;
  if (!isDenied || isFinal !== true) return cited;
  // A built-in rule that denies the call too must not hide the pattern.
  const { reason, ...byPattern } = decide({ ...rules, lines: rules.lines.filter(({ kind }) => kind !== 'rule') });
  if (byPattern.verdict !== 'deny' && reason === undefined) return cited;
  return { ...byPattern, verdict: 'deny', ...prefixReason(`${origin}, `, byPattern), isFinal };
}

/** Among equal verdicts, a line that a person has written explains most, and then the project in which the call acts. */
function rateStrictness({ decision, decidedBy }: OneDecision<FurtherRules>): number {
  const rank = 3 * rateVerdict(decision);
  if (decision.line !== undefined) return rank + 2;
  return decidedBy?.project === undefined ? rank : rank + 1;
}

function rateVerdict({ verdict, isFinal, reason, budget }: RuleDecision): number {
  if (verdict === 'deny') return isFinal ? 5 : 4;
  if (verdict === 'allow') return 0;
  if (reason !== undefined) return 3;
  // Within its budget, a call runs without people.
  return budget === undefined ? 2 : 1;
}

function joinRequests(cited: RuleDecision, asking: readonly OneDecision<FurtherRules>[]): RuleDecision {
  const terms = asking.flatMap(({ decision }) => decision.terms ?? []);
  return {
    ...cited,
    ...omitUndefined({
      terms: terms.length === 0 ? undefined : combineTerms(terms),
      budget: cited.budget === undefined ? undefined : joinBudgets(asking),
      isIrreversible: asking.some(({ decision }) => decision.isIrreversible) || undefined,
    }),
  };
}

/** A worktree has the budgets of its main checkout, and a call must count once in each total. */
function joinBudgets(asking: readonly OneDecision<FurtherRules>[]): BudgetUse[] {
  const uses = new Map<string, BudgetUse>();
  for (const { decision, decidedBy } of asking) {
    const project = decidedBy?.project?.budgetProject;
    for (const use of decision.budget ?? []) {
      const key = JSON.stringify([project, use.name, use.by, use.seconds]);
      const max = Math.min(use.max, uses.get(key)?.max ?? Infinity);
      if (max === use.max) uses.set(key, { ...use, ...omitUndefined({ project }) });
    }
  }
  return [...uses.values()];
}
