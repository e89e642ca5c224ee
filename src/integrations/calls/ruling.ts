import type { Action } from '../../contract/action.ts';
import type { FactChange } from '../../contract/approval/request.ts';
import type { CodedReason } from '../../contract/call/grounds.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import { toCodedReason, citeApprovalRules } from '../../judge/grounds.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { findBudgetProject } from '../../judge/budget-project.ts';
import type { BudgetUse, BudgetUses } from '../../judge/budget.ts';
import { describeLine, type FactPath } from '../../judge/rule-line.ts';
import type { LoadedRules, RuleSet } from '../../judge/loaded-rules.ts';
import type { Permission } from '../../judge/rules.ts';
import { combineTerms, mergeTerms, type LineTerms } from '../../judge/terms.ts';
import { listFacts, listShownFacts, type ToolJudgement } from '../../judge/tool-rules.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { minimumRuleForCall, type MinimumApprovalRules } from '../../policy/approval/approval-rules.ts';
import { isAllowedByLine, type CallRequest } from '../../policy/call/call-request.ts';
import type { CallState } from '../../policy/call/call-state.ts';
import type { SeenGists } from '../../store/call/gists.ts';

type Citation = Pick<CallState, 'rule' | 'line' | 'lines' | 'rulesVersion' | 'because' | 'grounds'>;

/** The rules that have judged a call. */
export interface RulesSource {
  readonly loaded: LoadedRules;
  /** A folder of the project whose file they are. Empty if their version is already stored. */
  readonly folder: string;
}

/** What the rules say about a call now, at any entrance. */
export interface Ruling extends Pick<
  CallState,
  | 'rule'
  | 'line'
  | 'lines'
  | 'because'
  | 'grounds'
  | 'concerns'
  | 'note'
  | 'retryGroup'
  | 'earlier'
  | 'warning'
  | 'shownFacts'
  | 'rules'
  | 'serverTool'
  | 'followsApplied'
  | 'hookTerms'
  | 'isVisitor'
  | 'doneAt'
  | 'outdated'
  | 'mayCorrect'
  | 'offersSession'
> {
  readonly verdict: Permission;
  /** Missing if a hook on another machine has decided. */
  readonly source?: RulesSource | undefined;
  /** All rules that have judged a hook's call, if it acts in another project than that of its session. */
  readonly sources?: readonly RulesSource[] | undefined;
  /** Who decides. For an allowed call: who decides if its budget is spent, or if something else requires people. */
  readonly terms: LineTerms;
  readonly budget?: BudgetUses | undefined;
  /** Set while the rules file has mistakes, which must not undo people's decisions. */
  readonly isFaulty?: boolean;
  /** Set if the line allows the call, but a concern or an approval rule requires people. */
  readonly isRaised?: true;
  /** Set if people have allowed the tool for the session. */
  readonly isApprovedForSession?: true;
  /** What the lines say, if a concern, an approval rule or an approval for the session has changed the verdict. */
  readonly byLines?: Pick<Ruling, 'verdict' | 'rule' | 'line'>;
  /** Unset if the line does not say. A hook has it in its question. */
  readonly isIrreversible?: boolean | undefined;
  readonly title?: string | undefined;
  /** The deciding line as it is written. */
  readonly lineText?: string | undefined;
  /** The facts that the lines of the tool read. */
  readonly facts?: readonly FactPath[];
  /** Set if a condition of these lines reads facts that the caller has looked up. */
  readonly readsFacts?: boolean;
  /** Set once the call has its tool's turn: when another call may take it. */
  readonly turnEndsAtMs?: number;
  /** Set if facts have changed on which an approval rests, or would rest. */
  readonly changedFacts?: readonly FactChange[];
  /** Set if a possible repeat has started, and the approvers may not have known that. */
  readonly isOvertaken?: boolean;
  /** Set if reworded calls or corrections are compared. The claim checks that no other one has started since. */
  readonly seenGists?: SeenGists;
}

/** Converts a judgement by the rules of a source. A call that no line matches asks. */
export function toRuling(judgement: ToolJudgement, source: RulesSource, serverTool?: ServerTool): Ruling {
  const { loaded } = source;
  const { verdict, rule, line, lines, because, grounds, terms, budget, isIrreversible, title } = judgement;
  const decided = line === undefined ? undefined : loaded.rules.lines.find((each) => each.line === line);
  return {
    verdict: verdict === 'unmatched' ? 'ask' : verdict,
    rule,
    line,
    lines,
    source,
    because,
    grounds,
    terms,
    budget: placeBudgets(budget, source),
    isIrreversible,
    title,
    serverTool,
    // The ledger and notifications get it, so it has no condition that the name of the rule omits.
    lineText: decided && describeLine(decided) === rule ? rule : undefined,
    isFaulty: loaded.faults !== undefined,
    // Workers judge the edits of approvers, and have no rules file.
    ...(Boolean(terms.editable?.length) && { rules: JSON.stringify(loaded.rules) }),
  };
}

/** Returns the facts that the lines of a call's tool read, and those that its request shows. */
export function citeFacts(call: ClientToolCall, rules: RuleSet): Pick<Ruling, 'facts' | 'shownFacts'> {
  if (call.context === undefined) return {};
  const shown = listShownFacts(call, rules);
  return { facts: listFacts(rules, call.tool), ...(shown.length > 0 && { shownFacts: shown }) };
}

/** Gives the budgets of a project's rules to that project, so that they count all its clients and only those. */
export function placeBudgets(
  budget: BudgetUse | BudgetUses | undefined,
  source: RulesSource | undefined,
): BudgetUses | undefined {
  if (budget === undefined) return undefined;
  const project = source === undefined || source.folder === '' ? undefined : findBudgetProject(source.folder);
  return [budget].flat().map((use) => ({ ...omitUndefined({ project }), ...use }));
}

/** Returns the fields by which a call names what has decided about it. */
export function citeRuling({ rule, line, lines, source, because, grounds }: Ruling): Citation {
  return { rule, line, lines, rulesVersion: source?.loaded.version, ...toCodedReason({ because, grounds }) };
}

/** Returns whether a call whose stored result is outdated can simply run again, as a read can. */
export function isSafeToRepeat({ verdict, isIrreversible }: Ruling): boolean {
  return verdict === 'allow' && isIrreversible === false;
}

export function hasConcerns({ concerns = [] }: Ruling): boolean {
  return concerns.length > 0;
}

/** Makes an allowed call ask if it has a concern, or if the operator's approval rules require people. */
export function raiseRuling(ruling: Ruling, action: Action, approvalRules: MinimumApprovalRules): Ruling {
  const { allowNone, where } = minimumRuleForCall(approvalRules, action);
  if (ruling.verdict !== 'allow' || (allowNone && !hasConcerns(ruling))) return ruling;
  const reason = allowNone ? toCodedReason(ruling) : citeApprovalRules(where);
  return { ...overrule(ruling, 'ask', reason), isRaised: true };
}

/** Returns a ruling with another verdict than that of the lines. */
export function overrule(ruling: Ruling, verdict: Permission, reason: CodedReason): Ruling {
  const { rule, line, byLines = { verdict: ruling.verdict, rule, line } } = ruling;
  return { ...ruling, verdict, ...reason, byLines };
}

/** Returns the budgets that the claim of an action uses. Calls that people have approved use none. */
export function findBudget(request: CallRequest, { budget }: Ruling): BudgetUses | undefined {
  return isAllowedByLine(request) ? budget : undefined;
}

/** Returns whether a ruling lets any number of calls run without people. */
export function isUnrestricted({ verdict, budget }: Ruling): boolean {
  return verdict === 'allow' && budget === undefined;
}

/** Returns a ruling that keeps the restrictions of a project's rules and of those that an operator has applied. */
export function combineRulings(own: Ruling, applied: Ruling): Ruling {
  const said = [own, applied].map(({ isIrreversible }) => isIrreversible);
  const isIrreversible = said.includes(true) || (said.includes(undefined) ? undefined : false);
  return { ...combineVerdicts(own, applied), isIrreversible };
}

function combineVerdicts(own: Ruling, applied: Ruling): Ruling {
  if (own.verdict === 'deny' || isUnrestricted(applied)) return own;
  if (applied.verdict === 'deny') return applied;
  if (isUnrestricted(own)) return { ...applied, terms: mergeTerms(applied.terms, { ...own.terms, editable: [] }) };
  const terms = combineTerms([own.terms, applied.terms]);
  if (applied.verdict === 'ask') return { ...applied, terms };
  if (own.verdict === 'ask') return { ...own, terms };
  return { ...own, terms, budget: [...(own.budget ?? []), ...(applied.budget ?? [])] };
}
