import type { Context } from './context.ts';
import { toGlobRegExpSource } from './glob.ts';
import type { JudgedCommand } from './judge.ts';
import { matchesCommandPattern, parseCommandPattern } from './pattern.ts';
import type { Pattern } from './pattern.ts';
import { createRuleFinding, RULES } from './rules.ts';
import type { Finding, RuleName, RuleText, Verdict } from './rules.ts';
import { getProgramName } from './shell/arguments.ts';
import { runWithin } from './time-limit.ts';
import { judgeToolCall } from './tools.ts';
import type { ToolCall } from './tools.ts';

/** One line of a rules file: a named rule, or a pattern for commands, tools or files. */
export interface RuleLine {
  readonly verdict: Verdict;
  readonly kind: 'rule' | 'run' | 'tool' | 'write';
  readonly text: string;
  readonly because?: string;
  readonly isIrreversible?: boolean;
}

export interface RuleSet {
  /** Whether calls are only recorded and never refused. */
  readonly isShadow: boolean;
  /** The first line that matches a command decides. */
  readonly lines: readonly RuleLine[];
  /** The people who decide about calls. Default: the person who runs the agent. */
  readonly approvers?: readonly string[];
  readonly waitSeconds: number;
}

export interface Judgement {
  readonly verdict: Verdict;
  /** The rule, or the line of the rules file; empty for a call that is allowed. */
  readonly rule: string;
  readonly because: string;
  /** What the agent can do instead without an approval. */
  readonly instead?: string;
  /** Set if the rule says that the call cannot be undone. */
  readonly isIrreversible?: true;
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

function listRulesWithVerdict(verdict: Verdict): readonly RuleLine[] {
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

const STRICTNESS: Readonly<Record<Verdict, number>> = { allow: 0, ask: 1, deny: 2 };
const ALLOWED: Judgement = { verdict: 'allow', rule: '', because: 'no rule for coding agents matches this call' };

/** Returns the strictest judgement of all programs that a call runs and of all files that it writes. */
export function judgeCall(call: ToolCall, context: Context, { lines }: RuleSet = DEFAULT_RULES): Judgement {
  const rulePatterns = lines.map(getOrCreateRulePatterns);
  let strictest = ALLOWED;
  for (const command of judgeInTime(call, context)) {
    const judgement = judgeByFirstMatchingLine(command, call, rulePatterns);
    if (rateStrictness(judgement) > rateStrictness(strictest)) strictest = judgement;
  }
  return strictest;
}

// Together with git and the start of a process, the judge stays below two seconds.
const WITH_FILES_MS = 1_000;
const WITHOUT_FILES_MS = 400;

/** Judges a call. If that takes too long, judges only the call's own text, without the files that it runs. */
function judgeInTime(call: ToolCall, context: Context): readonly JudgedCommand[] {
  const what = 'the command takes too long to read; split the command';
  return (
    runWithin(WITH_FILES_MS, () => judgeToolCall(call, context)) ??
    runWithin(WITHOUT_FILES_MS, () => judgeToolCall(call, { ...context, readFile: () => undefined })) ?? [
      { words: [], findings: [createRuleFinding('unreadable', what)] },
    ]
  );
}

function rateStrictness({ verdict, isIrreversible }: Judgement): number {
  return 2 * STRICTNESS[verdict] + (isIrreversible ? 1 : 0);
}

interface RulePatterns {
  readonly line: RuleLine;
  readonly pattern: Pattern | undefined;
  readonly name: RegExp;
}

const RULE_PATTERNS = new WeakMap<RuleLine, RulePatterns>();

function getOrCreateRulePatterns(line: RuleLine): RulePatterns {
  const existing = RULE_PATTERNS.get(line);
  if (existing !== undefined) return existing;
  const patterns = {
    line,
    pattern: line.kind === 'run' ? parseCommandPattern(line.text) : undefined,
    name: new RegExp(`^(?:.*/)?(?:${line.text.split('|').map(toGlobRegExpSource).join('|')})$`, 's'),
  };
  RULE_PATTERNS.set(line, patterns);
  return patterns;
}

function judgeByFirstMatchingLine(
  command: JudgedCommand,
  call: ToolCall,
  rulePatterns: readonly RulePatterns[],
): Judgement {
  const { words, findings, callers = [], isWrite = false } = command;
  let remaining = findings;
  for (const { line, pattern, name } of rulePatterns) {
    if (line.kind === 'rule') {
      const finding = remaining.find(({ rule }) => rule === line.text);
      if (finding === undefined) continue;
      if (line.verdict !== 'allow') return createJudgement(line, finding);
      if (isGuardrail(finding)) return createJudgement({ ...line, verdict: 'deny' }, finding);
      remaining = remaining.filter(({ rule }) => rule !== line.text);
      continue;
    }
    const runs = ([program = '', ...args]: readonly string[]): boolean =>
      pattern !== undefined && matchesCommandPattern(pattern, getProgramName(program), args);
    const matches =
      line.kind === 'run'
        ? runs(words)
        : line.kind === 'tool'
          ? name.test(call.tool)
          : isWrite && name.test(words[1] ?? '');
    if (matches && (line.verdict !== 'allow' || !findings.some(isGuardrail))) return createJudgement(line);
    // Allowing `npm test` also lifts the built-in rules for the commands of its script.
    if (line.verdict === 'allow' && (matches || callers.some(runs))) remaining = remaining.filter(isGuardrail);
  }
  return ALLOWED;
}

function isGuardrail({ rule }: Finding): boolean {
  return rule === 'change-guardrails';
}

/** Reasons for lines of the rules file without `because`. */
const DEFAULT_REASONS = {
  ask: 'the rules file requires an approval for this call',
  deny: 'the rules file denies this call; if you need the call, ask a person to change the rule',
} as const;

function createJudgement({ verdict, text, because, isIrreversible }: RuleLine, finding?: Finding): Judgement {
  if (verdict === 'allow') return { verdict, rule: text, because: 'a rule for coding agents allows this call' };
  if (finding === undefined)
    return {
      verdict,
      rule: text,
      because: because ?? DEFAULT_REASONS[verdict],
      ...(isIrreversible && { isIrreversible }),
    };
  const rule: RuleText = { ...RULES[finding.rule], ...finding.advice };
  return {
    verdict,
    rule: text,
    because: `${finding.what}: ${rule.because}`,
    ...(rule.instead !== '' && { instead: rule.instead }),
    ...(rule.isReversible !== true && { isIrreversible: true }),
  };
}
