import type { CodedReason, VerdictReason } from '../contract/call/grounds.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { splitNames } from '../contract/tool-name.ts';
import { measureBudgets, type BudgetUses } from './budget.ts';
import { withConditions } from './conditions.ts';
import {
  citeLine,
  explainLine,
  isExcepted,
  namesTool,
  type FactPath,
  type RuleLine,
  type ShowField,
} from './rule-line.ts';
import type { LoadedRules, RuleSet } from './loaded-rules.ts';
import type { Permission } from './rules.ts';
import { bindConditions, meetCondition, meetConditionWithoutFacts, type LineMatch } from './matching.ts';
import { listFactsInFields } from './show.ts';
import { combineTerms, type LineTerms } from './terms.ts';
import { renderTitle } from './title.ts';
import type { ClientToolCall } from './tool-names.ts';
import { citeLines, weighLines, type Weighing } from './weigh.ts';

/** What the rules say about a call of a framework's tool or of an MCP server. */
export interface ToolJudgement extends VerdictReason {
  readonly verdict: Permission | 'unmatched';
  /** The line of the rules file; empty if none matches. */
  readonly rule: string;
  /** The number of that line in the file. */
  readonly line?: number;
  /** The numbers of all lines that count, if there are several. */
  readonly lines?: number[];
  /** Unset if the line does not say. */
  readonly isIrreversible?: boolean;
  /** The title of the request, if the line has one that can be filled in. */
  readonly title?: string;
  /** Why a condition on facts cannot be evaluated. It may quote facts, so it is neither stored nor sent. */
  readonly fault?: string;
  /** Who decides. For an allowed call: who decides if its budget is spent, or if approval rules require people. */
  readonly terms: LineTerms;
  readonly budget?: BudgetUses;
}

const NO_LINE: CodedReason = { because: 'no line of the rules file matches this call', grounds: { code: 'no_rule' } };
const NO_FILE: CodedReason = {
  because:
    'this agent has no rules file; give it one with "mandate apply FILE" or "mandate keys create NAME --rules FILE"',
  grounds: { code: 'no_rules_file' },
};

/**
 * Judges a call only by the lines that name its tool. `judgeOwnCall` and `judgeServerCall` add the built-in rules. A
 * rules file with mistakes denies every call.
 */
export function judgeTool(call: ClientToolCall, { rules, faults, isMissing }: LoadedRules): ToolJudgement {
  if (faults !== undefined) {
    const because = `the rules file has mistakes, so no call runs until the person who runs you corrects them: ${faults.replaceAll('\n', '; ')}`;
    return { verdict: 'deny', rule: 'rules-file', because, grounds: { code: 'invalid_rules' }, terms: {} };
  }
  const evaluate = bindConditions(withConditions(rules));
  const weighing = weighTool(call, rules, evaluate);
  const { deciding, budgeted, isIrreversible } = weighing;
  const terms = combineTerms([weighing.terms], rules.approvers);
  const line = deciding[0]?.line;
  if (line === undefined) return { verdict: 'unmatched', rule: '', ...(isMissing ? NO_FILE : NO_LINE), terms };
  const judgement: ToolJudgement = {
    verdict: line.verdict,
    ...citeLine(line),
    ...citeLines([weighing]),
    ...explainLine(line),
    ...omitUndefined({ isIrreversible, title: findTitle(listDescribingLines(weighing), call), fault: line.fault }),
    terms,
  };
  const budget = line.verdict === 'allow' ? measureBudgets(budgeted, call, evaluate, rules.lines) : undefined;
  if (budget === undefined) return judgement;
  return typeof budget === 'string'
    ? { ...judgement, verdict: 'ask', because: budget, grounds: { code: 'budget_failed' } }
    : { ...judgement, budget };
}

/** Returns the lines from which a request takes its `title` and its `show`, each from the first line that has one. */
export function listDescribingLines({ deciding, asking }: Weighing): RuleLine[] {
  return [...deciding.map(({ line }) => line), ...asking];
}

/** Returns the `show` of a call's request. `cited` is the number of its line, which for a hook need not name a tool. */
export function findShow(call: ClientToolCall, rules: RuleSet, cited?: number): readonly ShowField[] {
  if (rules.lines.every(({ show }) => show === undefined)) return [];
  const own = rules.lines.filter(({ line }) => cited !== undefined && line === cited);
  const findFirst = (lines: readonly RuleLine[]): RuleLine['show'] =>
    lines.find(({ show }) => show !== undefined)?.show;
  return findFirst(own) ?? findFirst(listDescribingLines(weighTool(call, rules))) ?? [];
}

/** Returns the facts that the request of a call names under `show`, such as `order.total`. */
export function listShownFacts(call: ClientToolCall, rules: RuleSet): string[] {
  return [...new Set(listFactsInFields(findShow(call, rules)).map((path) => path.join('.')))];
}

/** Returns whether a call's title comes from a rule's `title`, and isn't just its tool and amount. */
export function hasRuleTitle(call: ClientToolCall, rules: RuleSet): boolean {
  const titled = listDescribingLines(weighTool(call, rules)).filter(({ title }) => title !== undefined);
  return titled.some((line) => renderTitle(line, call) !== undefined);
}

function findTitle(lines: readonly RuleLine[], call: ClientToolCall): string | undefined {
  const show = lines.find((line) => line.show !== undefined)?.show;
  for (const line of lines.filter(({ title }) => title !== undefined)) {
    const title = renderTitle({ ...line, show }, call);
    if (title !== undefined) return title;
  }
  return renderTitle({ show }, call);
}

/** Returns what the lines say about the call of a tool. */
export function weighTool(
  call: ClientToolCall,
  rules: RuleSet,
  evaluate = bindConditions(withConditions(rules)),
): Weighing {
  // The tools of MCP servers are named `server/tool`.
  const isOfServer = call.tool.includes('/') && (call.context === undefined || call.fetchable !== undefined);
  const meet = isOfServer ? meetConditionWithoutFacts : meetCondition;
  const matches = matchTool(call.tool, rules).flatMap((match) => meet(match, call, evaluate));
  return weighMatches(matches, rules);
}

/** Returns the lines that name a tool, whatever their conditions say. */
export function listToolLines(tool: string, rules: RuleSet): RuleLine[] {
  return matchTool(tool, rules).map(({ line }) => line);
}

function matchTool(tool: string, { lines }: RuleSet): LineMatch[] {
  const naming = lines.filter((line) => namesTool(line, tool) || restrictsOwnTool(line, tool));
  return naming.filter((line) => !isExcepted(line, tool)).map((line) => ({ line }));
}

/** Claude's Agent SDK shows a program's own tool `refund` as `mcp__shop__refund`, and people copy that name. */
function restrictsOwnTool(line: RuleLine, tool: string): boolean {
  if (line.verdict === 'allow' || !line.text.includes('mcp__') || tool.includes('/')) return false;
  // Without its server, `mcp__shop__*` would hold every tool.
  const names = splitNames(line.text).flatMap((name) => /^mcp__.+?__(.*[^*].*)$/s.exec(name)?.[1] ?? []);
  return names.length > 0 && namesTool({ ...line, text: names.join('|') }, tool);
}

function weighMatches(matches: readonly LineMatch[], rules: RuleSet): Weighing {
  // Such a call has neither further words nor findings.
  const matching = { matches, isWhole: () => true, meetsRule: () => false, spellsOut: () => false };
  return weighLines(matching, withConditions(rules));
}

/** Returns whether a line denies a tool, whatever the arguments and facts of a call are. */
export function isToolDenied(tool: string, { rules, faults }: LoadedRules): boolean {
  // Each condition is taken to turn out in favour of the call.
  const matches = matchTool(tool, rules).filter(({ line }) => line.when === undefined || line.verdict !== 'deny');
  return faults === undefined && weighMatches(matches, rules).deciding[0]?.line.verdict === 'deny';
}

/** Returns the denial of a call that no facts could lift. */
export function findLastingDenial(call: ClientToolCall, { rules }: LoadedRules): ToolJudgement | undefined {
  const evaluate = bindConditions(withConditions(rules));
  const matches = matchTool(call.tool, rules).flatMap((match) => {
    const { when = '', facts, verdict } = match.line;
    // `facts` also has those that a rule only shows.
    if (facts === undefined || !/\bcontext\b/.test(when)) return meetCondition(match, call, evaluate);
    return verdict === 'deny' ? [] : [match];
  });
  const line = weighMatches(matches, rules).deciding[0]?.line;
  return line?.verdict === 'deny' ? { verdict: 'deny', ...citeLine(line), ...explainLine(line), terms: {} } : undefined;
}

/** Returns the facts that the lines for a tool read, each once and in the order of the file. */
export function listFacts({ lines }: RuleSet, tool: string): FactPath[] {
  const paths = lines.flatMap((line) =>
    line.facts !== undefined && (namesTool(line, tool) || restrictsOwnTool(line, tool)) ? line.facts : [],
  );
  return [...new Map(paths.map((path) => [JSON.stringify(path), path])).values()];
}

/** Returns whether a condition about a tool reads facts. A budget that only reads them is charged atomically. */
export function testsFacts(rules: RuleSet, tool: string): boolean {
  const lines = rules.lines.filter(({ when }) => when?.includes('context'));
  return listFacts({ ...rules, lines }, tool).length > 0;
}

/** Returns paths such as `order.total`. An empty path stands for each fact. */
export function nameFacts(paths: readonly FactPath[], context: object): string[] {
  return [...new Set(paths.flatMap((path) => (path.length === 0 ? Object.keys(context) : [path.join('.')])))];
}

/** Returns the text that explains a denied call to the model. */
export function explainToolDenial({ rule, because }: Pick<ToolJudgement, 'rule' | 'because'>): string {
  const sentence = /[.?!]$/.test(because) ? because : `${because}.`;
  return `Denied by rule ${rule}: ${sentence} If the call has a mistake, correct it. Otherwise tell the user that it is not allowed, and do not try to do the same in another way.`;
}
