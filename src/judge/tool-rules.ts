import { omitUndefined } from '../contract/omit-undefined.ts';
import { evaluateCondition } from './conditions.ts';
import { findException } from './cover.ts';
import { measureBudget, type BudgetUse } from './budget.ts';
import { applyCondition, citeLine, explainLine, namesTool, type FactPath, type RuleLine } from './rule-line.ts';
import { completeTerms, mergeTerms, namesPeople, satisfies, type LineTerms } from './terms.ts';
import type { LoadedRules, RuleSet } from './rule-set.ts';
import type { Permission } from './rules.ts';
import { renderTitle } from './title.ts';
import type { ClientToolCall } from './tools.ts';

/** What the rules say about a call of a framework's tool or of an MCP server. */
export interface ToolJudgement {
  readonly verdict: Permission | 'unmatched';
  /** The line of the rules file; empty if none matches. */
  readonly rule: string;
  /** The number of that line in the file. */
  readonly line?: number;
  readonly because: string;
  /** Unset if the line does not say. */
  readonly isIrreversible?: boolean;
  /** The title of the request, if the line has one that can be filled in. */
  readonly title?: string;
  /** Why a condition on facts cannot be evaluated. It may quote facts, so it is neither stored nor sent. */
  readonly fault?: string;
  /** Who decides. For an allowed call: who decides if its budget is spent, or if approval rules require people. */
  readonly terms: LineTerms;
  readonly budget?: BudgetUse;
}

const NO_LINE = 'no line of the rules file matches this call';
const NO_FILE =
  'this agent has no rules file; give it one with "mandate apply FILE" or "mandate keys create NAME --rules FILE"';

/** Judges a call by the first `tool` line that matches it. A rules file with mistakes denies every call. */
export function judgeTool(call: ClientToolCall, { rules, faults, isMissing }: LoadedRules): ToolJudgement {
  if (faults !== undefined) {
    const because = `the rules file has mistakes, so no call runs until the person who runs you corrects them: ${faults.replaceAll('\n', '; ')}`;
    return { verdict: 'deny', rule: 'rules-file', because, terms: {} };
  }
  const line = findLine(call, rules.lines);
  const asking =
    line?.verdict === 'allow'
      ? findLine(
          call,
          rules.lines.filter(({ verdict }) => verdict === 'ask'),
        )
      : undefined;
  const terms = completeTerms(mergeTerms(line?.terms, asking?.terms), rules.approvers);
  if (line === undefined) return { verdict: 'unmatched', rule: '', because: isMissing ? NO_FILE : NO_LINE, terms };
  const judgement: ToolJudgement = {
    verdict: line.verdict,
    ...citeLine(line),
    because: explainLine(line),
    ...omitUndefined({
      // The request beyond a budget is that of the `ask` line, but only the deciding line makes a call reversible.
      isIrreversible: line.isIrreversible ?? (asking?.isIrreversible === true || undefined),
      title: renderTitle(line, call) ?? renderTitle(asking, call),
      fault: line.fault,
    }),
    terms,
  };
  if (line.budget === undefined) return judgement;
  const budget = measureBudget(line, line.budget, call, evaluateCondition);
  return typeof budget === 'string' ? { ...judgement, verdict: 'ask', because: budget } : { ...judgement, budget };
}

/** Returns whether a line denies a tool, whatever the arguments and facts of a call are. */
export function isToolDenied(tool: string, { rules, faults }: LoadedRules): boolean {
  // Each condition is taken to turn out in favour of the call.
  const apply = (line: RuleLine): RuleLine | undefined =>
    namesTool(line, tool) && (line.when === undefined || line.verdict !== 'deny') ? line : undefined;
  return faults === undefined && findFirst(rules.lines, apply)?.verdict === 'deny';
}

/** Returns the facts that the lines for a tool read, each once and in the order of the file. */
export function listFacts({ lines }: RuleSet, tool: string): FactPath[] {
  const paths = lines.flatMap((line) => (line.facts !== undefined && namesTool(line, tool) ? line.facts : []));
  return [...new Map(paths.map((path) => [JSON.stringify(path), path])).values()];
}

function findLine(call: ClientToolCall, lines: readonly RuleLine[]): RuleLine | undefined {
  return findFirst(lines, (line) =>
    namesTool(line, call.tool) ? applyCondition(line, call, evaluateCondition) : undefined,
  );
}

function findFirst(lines: readonly RuleLine[], apply: (line: RuleLine) => RuleLine | undefined): RuleLine | undefined {
  for (const line of lines) {
    const met = apply(line);
    if (met !== undefined) return findException(line, lines, apply) ?? met;
  }
  return undefined;
}

/** Returns the text that explains a denied call to the model. */
export function explainToolDenial({ rule, because }: Pick<ToolJudgement, 'rule' | 'because'>): string {
  const sentence = /[.?!]$/.test(because) ? because : `${because}.`;
  return `Denied by rule ${rule}: ${sentence} Nothing was executed. If the call has a mistake, correct it. Do not try to do the same in another way.`;
}

/** Returns why the approvers of a call may not edit its arguments in this way, or undefined. */
export function refuseEdit(
  call: ClientToolCall,
  edited: ClientToolCall['input'],
  loaded: LoadedRules,
): string | undefined {
  const after = judgeTool({ ...call, input: edited }, loaded);
  if (after.verdict === 'deny') return `Rule ${after.rule} denies the edited arguments: ${after.because}.`;
  if (isFreeEdit(after) || satisfies(judgeTool(call, loaded).terms, after.terms)) return undefined;
  const rule = after.rule === '' ? '' : ` (rule ${after.rule})`;
  return `The edited arguments need other approvers or more approvals${rule}. Reject the call with a reason, so that the agent makes a new one.`;
}

/** Returns whether any approver may edit a call into one with this judgement. The approvers of a budget guard it. */
export function isFreeEdit({
  verdict,
  budget,
  terms,
}: Pick<ToolJudgement, 'verdict' | 'terms'> & { readonly budget?: BudgetUse | undefined }): boolean {
  return verdict === 'allow' && (budget === undefined || !namesPeople(terms));
}

export { satisfies };
