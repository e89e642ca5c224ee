import { locateChange, restrictsChange, type ChangedFile } from './changed-file.ts';
import type { Context } from './context.ts';
import { findException, STRICTNESS } from './cover.ts';
import type { JudgedCommand } from './judge.ts';
import { isPlainMcpCall } from './mcp.ts';
import { matchesCommandPattern, parseCommandPattern, type Pattern } from './pattern.ts';
import { measureBudget, type BudgetUse } from './budget.ts';
import {
  applyCondition,
  citeLine,
  explainLine,
  namesFile,
  namesTool,
  type Evaluate,
  type RuleLine,
} from './rule-line.ts';
import type { LineTerms } from './terms.ts';
import { ruleMatch, RULES, type RuleMatch, type RuleName, type RuleText, type Permission } from './rules.ts';
import { getProgramName } from './shell/arguments.ts';
import { runWithin } from './time-limit.ts';
import { judgeToolCall, type ClientToolCall } from './tools.ts';

export interface RuleSet {
  /** Unset for a file without `version`, in which an earlier line is an exception to later ones. */
  readonly version?: 2;
  /** Whether calls are only recorded and never refused. */
  readonly isShadow: boolean;
  /** The first line that matches a command decides, except as `findException` says. */
  readonly lines: readonly RuleLine[];
  /** The people who decide about calls. Default: the person who runs the agent. */
  readonly approvers?: readonly string[];
  readonly waitSeconds: number;
  /** Set by `withConditions`. Without it, no condition can be evaluated. */
  readonly evaluate?: Evaluate;
}

export interface LoadedRules {
  readonly rules: RuleSet;
  /** The mistakes in the file. While it has any, `rules` are the default rules. */
  readonly faults?: string | undefined;
  /** The SHA-256 of `text`, in hexadecimal. */
  readonly version?: string;
  /** The text of the rules file, unless it is missing or has mistakes. */
  readonly text?: string;
  /** Set if a server has found no rules file for the tools of agents. */
  readonly isMissing?: true;
}

export interface Judgement {
  readonly verdict: Permission;
  /** The rule, or the line of the rules file; empty for a call that is allowed. */
  readonly rule: string;
  /** The number of the deciding line in the rules file. */
  readonly line?: number;
  readonly because: string;
  /** What the agent can do instead without an approval. */
  readonly instead?: string;
  /** Set if the rule says that the call cannot be undone. */
  readonly isIrreversible?: true;
  /** Who decides, if a line says so. */
  readonly terms?: LineTerms;
  /** Set if people are asked only when this budget is spent. */
  readonly budget?: BudgetUse;
  /** Set if people cannot be asked instead. */
  readonly isFinal?: true;
}

const LOCAL_REGISTRY = 'docker push localhost:*';

/** The rules that apply without a rules file. */
export const DEFAULT_RULES: RuleSet = {
  isShadow: false,
  waitSeconds: 300,
  lines: [
    { verdict: 'allow', kind: 'run', text: LOCAL_REGISTRY },
    ...listRulesWithVerdict('deny'),
    ...listRulesWithVerdict('ask'),
  ],
};

function listRulesWithVerdict(verdict: Permission): readonly RuleLine[] {
  const names = Object.keys(RULES).filter((name) => RULES[name as RuleName].verdict === verdict);
  return names.map((text) => ({ verdict, kind: 'rule', text }));
}

/** Returns a sentence that names the built-in rules that a rules file leaves out, or undefined if it has all. */
export function describeRulesOff({ lines }: RuleSet): string | undefined {
  const off = Object.keys(RULES).filter((name) => !lines.some(({ kind, text }) => kind === 'rule' && text === name));
  return off.length === 0
    ? undefined
    : `These built-in rules are off, because the rules file does not name them: ${off.join(', ')}. To turn them on, add the line "extends: built-in".`;
}

/** Returns whether rules need `withConditions`. */
export function hasExpressions({ lines }: RuleSet): boolean {
  return lines.some(({ when, budget }) => when !== undefined || budget?.sum !== undefined);
}

const ALLOWED: Judgement = { verdict: 'allow', rule: '', because: 'no rule for coding agents matches this call' };

/** Returns the strictest judgement of all programs that a call runs and of all files that it writes. */
export function judgeCall(call: ClientToolCall, context: Context, rules: RuleSet = DEFAULT_RULES): Judgement {
  const judgements = judgeInTime(call, context)
    .flatMap((command) => listParts(command, context, rules))
    .map((command) => judgeByLines(command, call, rules));
  const strictest = judgements.reduce((a, b) => (rateStrictness(b) > rateStrictness(a) ? b : a), ALLOWED);
  const special = judgements.filter(({ terms, budget }) => terms !== undefined || budget !== undefined);
  const [first] = special;
  if (first === undefined) return strictest;
  // One request has one set of approvers and one budget, and no part of a call may escape its own.
  const other = special.find(({ rule, terms }) => rule !== first.rule || terms !== first.terms);
  if (other === undefined) return { ...strictest, ...(first.terms && { terms: first.terms }) };
  const because = `the call also falls under rule ${other.rule}, and each has its own approvers or budget`;
  return { verdict: 'deny', rule: first.rule, because, instead: 'make a separate call for each.', isFinal: true };
}

/** What one line decides about: a program, or a file that is changed. */
interface Part extends JudgedCommand {
  readonly file?: ChangedFile;
}

/** A restricted file that a program changes is judged apart, like `>`, so that allowing the program does not lift it. */
function listParts(command: JudgedCommand, context: Context, { lines }: RuleSet): readonly Part[] {
  if (!lines.some(({ kind, verdict }) => kind === 'write' && verdict !== 'allow')) return [command];
  const { changes = [], isWrite = false } = command;
  const files = changes.map((change) => locateChange(change, !isWrite, context));
  if (isWrite) return [{ ...command, ...(files[0] && { file: files[0] }) }];
  const restricted = files.filter((file) => lines.some((line) => restrictsChange(line, file)));
  return [
    command,
    ...restricted.map((file) => ({ words: ['>', file.paths[0] ?? ''], findings: [], isWrite: true, file })),
  ];
}

// Together with git and the start of a process, the judge stays below two seconds.
const WITH_FILES_MS = 1_000;
const WITHOUT_FILES_MS = 400;

/** Judges a call. If that takes too long, judges only the call's own text, without the files that it runs. */
function judgeInTime(call: ClientToolCall, context: Context): readonly JudgedCommand[] {
  // The time limit starts a thread, which takes longer than such a call.
  if (isPlainMcpCall(call.tool, call.input)) return judgeToolCall(call, context);
  const what = 'the command takes too long to read; split the command';
  return (
    runWithin(WITH_FILES_MS, () => judgeToolCall(call, context)) ??
    runWithin(WITHOUT_FILES_MS, () => judgeToolCall(call, { ...context, readFile: () => undefined })) ?? [
      { words: [], findings: [ruleMatch('unreadable', what)] },
    ]
  );
}

function rateStrictness({ verdict, isIrreversible, budget }: Judgement): number {
  return budget === undefined ? 2 * STRICTNESS[verdict] + (isIrreversible ? 1 : 0) : 1;
}

const COMMAND_PATTERNS = new WeakMap<RuleLine, Pattern | undefined>();

function matchesCommand(line: RuleLine, [program = '', ...args]: readonly string[]): boolean {
  if (line.kind !== 'run') return false;
  if (!COMMAND_PATTERNS.has(line)) COMMAND_PATTERNS.set(line, parseCommandPattern(line.text));
  const pattern = COMMAND_PATTERNS.get(line);
  return pattern !== undefined && matchesCommandPattern(pattern, getProgramName(program), args);
}

function matchesLine(line: RuleLine, { words, isWrite = false, file }: Part, { tool }: ClientToolCall): boolean {
  if (line.kind === 'tool') return namesTool(line, tool);
  if (line.kind === 'write')
    return (isWrite && namesFile(line, words[1] ?? '')) || (file !== undefined && restrictsChange(line, file));
  // A bare `grep` or `bash` is the program, although a client has such a tool too.
  const mayBeTool = /^mcp[_:]/i.test(tool) || /[^a-z\d/|*-]/.test(line.text);
  return matchesCommand(line, words) || (mayBeTool && namesTool(line, tool));
}

/** An agent may request a denied command, which must then go to the people who would decide without the denial. */
function judgeByLines(command: Part, call: ClientToolCall, rules: RuleSet): Judgement {
  const judgement = judgeByFirstMatchingLine(command, call, rules);
  if (judgement.verdict !== 'deny' || !rules.lines.some(({ terms }) => terms !== undefined)) return judgement;
  const lines = rules.lines.filter(({ verdict }) => verdict !== 'deny');
  const { terms } = judgeByFirstMatchingLine(command, call, { ...rules, lines });
  return { ...judgement, ...(terms && { terms }) };
}

function judgeByFirstMatchingLine(command: Part, call: ClientToolCall, rules: RuleSet): Judgement {
  const { lines, evaluate } = rules;
  const { findings, callers = [] } = command;
  let remaining = findings;
  const findFinding = ({ kind, text }: RuleLine): RuleMatch | undefined =>
    kind === 'rule' ? remaining.find(({ rule }) => rule === text) : undefined;
  const isMatch = (line: RuleLine): boolean => findFinding(line) !== undefined || matchesLine(line, command, call);
  const apply = (line: RuleLine): RuleLine | undefined =>
    isMatch(line) ? applyCondition(line, call, evaluate) : undefined;
  for (const each of lines) {
    const [finding, matches] = [findFinding(each), isMatch(each)];
    // Allowing `npm test` also lifts the built-in rules for the commands of its script.
    const lifts = each.verdict === 'allow' && callers.some((words) => matchesCommand(each, words));
    const line = matches || lifts ? applyCondition(each, call, evaluate) : undefined;
    if (line === undefined) continue;
    if (line.verdict === 'ask') return denyGuardrail(findings, call, rules) ?? createJudgement(line, finding);
    if (line.verdict === 'deny') return createJudgement(line, finding);
    if (finding !== undefined && isGuardrail(finding)) return createJudgement({ ...line, verdict: 'deny' }, finding);
    // No line lifts a guardrail, so the lines below decide about it in their order.
    const exception = findings.some(isGuardrail) ? undefined : findException(each, lines, apply);
    if (exception !== undefined) return createJudgement(exception, findFinding(exception));
    if (finding !== undefined) {
      remaining = remaining.filter(({ rule }) => rule !== line.text);
    } else if (matches && !findings.some(isGuardrail)) return judgeAllowLine(line, call, evaluate);
    else remaining = remaining.filter(isGuardrail);
  }
  return ALLOWED;
}

/** Only the server knows how much of a budget is left, so such a call is passed on like one that asks. */
function judgeAllowLine(line: RuleLine, call: ClientToolCall, evaluate: Evaluate | undefined): Judgement {
  if (line.budget === undefined) return createJudgement(line);
  const budget = measureBudget(line, line.budget, call, evaluate);
  if (typeof budget === 'string') return createJudgement({ ...line, verdict: 'ask', because: budget });
  const because = `beyond its budget of ${budget.text}, the call needs an approval`;
  return { ...createJudgement({ ...line, verdict: 'ask', because }), budget };
}

/** Returns the denial of a change to guardrails. Only a line that names that rule turns it into a question. */
function denyGuardrail(
  findings: readonly RuleMatch[],
  call: ClientToolCall,
  { lines, evaluate }: RuleSet,
): Judgement | undefined {
  const finding = findings.find(isGuardrail);
  const [line] = lines
    .filter(({ kind, text }) => kind === 'rule' && text === finding?.rule)
    .flatMap((each) => applyCondition(each, call, evaluate) ?? []);
  return line === undefined || line.verdict === 'ask'
    ? undefined
    : createJudgement({ ...line, verdict: 'deny' }, finding);
}

function isGuardrail({ rule }: RuleMatch): boolean {
  return rule === 'change-guardrails';
}

function createJudgement(line: RuleLine, finding?: RuleMatch): Judgement {
  const { verdict, isIrreversible, terms } = line;
  const judgement = { verdict, ...citeLine(line), ...(terms && { terms }) };
  if (verdict === 'allow') return { ...judgement, because: 'a rule for coding agents allows this call' };
  if (finding === undefined)
    return { ...judgement, because: explainLine(line), ...(isIrreversible && { isIrreversible }) };
  const rule: RuleText = { ...RULES[finding.rule], ...finding.advice };
  return {
    ...judgement,
    because: `${finding.what}: ${line.because ?? rule.because}`,
    ...(rule.instead !== '' && { instead: rule.instead }),
    ...((isIrreversible === true || rule.isReversible !== true) && { isIrreversible: true }),
  };
}
