import * as fc from 'fast-check';

// A second, small statement of what a rules file means. It shares no code with the product: each pattern says by a
// regular expression which calls it matches, and one line is within another if it matches a subset of all calls.

export type Verdict = 'allow' | 'ask' | 'deny';
export const VERDICTS: readonly Verdict[] = ['allow', 'ask', 'deny'];

export interface Sample {
  readonly sort: 'run' | 'write' | 'tool';
  readonly text: string;
  readonly amount?: number | string;
  /** The built-in rule that objects to it. */
  readonly rule?: string;
}

const BUILT_IN: Readonly<Record<string, Verdict>> = {
  publish: 'ask',
  'rewrite-shared-branch': 'deny',
  'destroy-infrastructure': 'deny',
  'delete-outside-project': 'deny',
};

const commands = (rule: string | undefined, ...texts: string[]): Sample[] =>
  texts.map((text) => ({ sort: 'run', text, ...(rule && { rule }) }));

export const SAMPLES: readonly Sample[] = [
  ...commands(undefined, 'git status', 'git push', 'git push origin wip', 'git push origin wip other'),
  ...commands(undefined, 'git push --force origin wip', 'rm -rf build', 'rm -fr build', 'rm a.js'),
  ...commands('rewrite-shared-branch', 'git push --force origin main', 'git push origin :main'),
  ...commands('publish', 'npm publish', 'npm publish --tag next', 'cargo publish'),
  ...commands('destroy-infrastructure', 'terraform destroy', 'terraform destroy -auto-approve', 'pulumi destroy'),
  ...commands('delete-outside-project', 'rm -rf /home/dev'),
  ...['src/a.js', 'src/gen/b.js', 'src/c.lock', 'd.lock'].map((text): Sample => ({ sort: 'write', text })),
  ...['pay', 'refund', 'reopen'].flatMap((text) =>
    [-1, 5, 500, 9_000, '5'].map((amount): Sample => ({ sort: 'tool', text, amount })),
  ),
];

type Kind = Sample['sort'] | 'rule';

/** For each pattern, what it matches, and what else it matches as a restriction. */
const PATTERNS: Readonly<Record<Kind, Readonly<Record<string, readonly [RegExp, RegExp?]>>>> = {
  run: {
    git: [/^git/],
    'git push': [/^git push/],
    'git push origin wip': [/^git push (--force )?origin wip/],
    'git push --force': [/^git push --force/],
    'git push --force origin main': [/^git push --force origin main/],
    'npm publish': [/^npm publish/],
    'terraform destroy': [/^terraform destroy/],
    rm: [/^rm/],
    'rm -rf': [/^rm -rf/, /^rm -fr/],
  },
  write: { 'src/*': [/^src\//], 'src/gen/*': [/^src\/gen\//], '*.lock': [/\.lock$/] },
  tool: {
    '*': [/./],
    Bash: [/^Bash$/],
    pay: [/^pay$/],
    're*': [/^re/],
    refund: [/^refund$/],
    'pay|refund': [/^pay$|^refund$/],
  },
  rule: Object.fromEntries(
    Object.keys(BUILT_IN)
      .slice(0, 3)
      .map((name) => [name, [new RegExp(`^${name}$`)]]),
  ),
};

const CONDITIONS: Readonly<Record<string, (amount: number) => boolean>> = {
  'input.amount > 100': (amount) => amount > 100,
  'input.amount > 5000': (amount) => amount > 5_000,
  'input.amount <= 100': (amount) => amount <= 100,
  'input.amount > 0 && input.amount <= 100': (amount) => amount > 0 && amount <= 100,
};

/** The exceptions that some patterns may have. */
const EXCEPTIONS: Readonly<Record<string, string>> = {
  'git push': 'git push origin wip',
  publish: 'npm publish',
  'src/*': 'src/gen/*',
  're*': 'refund',
};

export interface Line {
  readonly verdict: Verdict;
  readonly kind: Kind;
  readonly text: string;
  readonly when?: string | undefined;
  readonly except?: string | undefined;
  readonly approver?: string | undefined;
  readonly max?: number | undefined;
}

export interface File {
  readonly isExtending: boolean;
  readonly lines: readonly Line[];
}

const sometimes = <Value>(...values: Value[]): fc.Arbitrary<Value | undefined> =>
  fc.oneof(fc.constant(undefined), fc.constantFrom(...values));

/** Generates lines. Those of one file are mostly about the same calls, or few would ever meet. */
export function generateLines(topic: 'commands' | 'files' | 'tools', hasExcept: boolean): fc.Arbitrary<Line> {
  const name = (kind: Kind): { kind: Kind; text: string }[] =>
    Object.keys(PATTERNS[kind]).map((text) => ({ kind, text }));
  const general = name('tool').slice(0, 2);
  const patterns = {
    commands: [...name('run'), ...name('rule'), ...general],
    files: [...name('write'), ...general],
    tools: name('tool'),
  };
  return fc
    .record({
      verdict: fc.constantFrom<Verdict>('allow', 'allow', 'ask', 'ask', 'deny'),
      pattern: fc.constantFrom(...patterns[topic]),
      when: topic === 'tools' ? sometimes(...Object.keys(CONDITIONS)) : fc.constant(undefined),
      isExcepting: hasExcept ? fc.boolean() : fc.constant(false),
      approver: sometimes('lea', 'fay', 'fin'),
      max: sometimes(3, 7),
    })
    .map(({ verdict, pattern, when, isExcepting, approver, max: given }) => {
      const max = verdict === 'allow' && pattern.kind !== 'rule' ? given : undefined;
      const except = isExcepting ? EXCEPTIONS[pattern.text] : undefined;
      return { verdict, ...pattern, when, except, max, approver: verdict === 'ask' || max ? approver : undefined };
    });
}

export const TOPICS = fc.constantFrom(
  'commands' as const,
  'commands' as const,
  'files' as const,
  'tools' as const,
  'tools' as const,
);

/** Writes one line of text for each line of the rules, with the lists in the order in which they first appear. */
export function writeFile({ isExtending, lines }: File): string {
  const lists = [...new Set(lines.map(({ verdict }) => verdict))].flatMap((name) => [
    `${name}:`,
    ...lines
      .filter(({ verdict }) => verdict === name)
      .map(({ kind, text, when, except, approver, max }) => {
        const fields = { [kind]: text, when, except, approvers: approver, budget: max && { max, per: '1h' } };
        return `- ${JSON.stringify(fields)}`;
      }),
  ]);
  return [...lists, 'version: 2', ...(isExtending ? [] : ['extends: none']), ''].join('\n');
}

export function matchesPattern(
  { kind, text }: Pick<Line, 'kind' | 'text'>,
  sample: Sample,
  isGenerous: boolean,
): boolean {
  const [plain, generous] = PATTERNS[kind][text] ?? [];
  const tool = { run: 'Bash', write: 'Write', tool: sample.text }[sample.sort];
  const name = { rule: sample.rule, tool }[kind as string] ?? (kind === sample.sort ? sample.text : undefined);
  return name !== undefined && (plain?.test(name) === true || (isGenerous && generous?.test(name) === true));
}

const isWhole = ({ kind, text }: Pick<Line, 'kind' | 'text'>, sample: Sample): boolean =>
  kind !== 'run' || text === sample.text;

function matches(line: Line, sample: Sample): boolean {
  const restricts = line.verdict !== 'allow';
  const exception = { kind: line.kind === 'rule' ? 'run' : line.kind, text: line.except ?? '' } as const;
  if (matchesPattern(exception, sample, true) && (!restricts || isWhole(exception, sample))) return false;
  const { amount } = sample;
  const holds = line.when === undefined || (typeof amount === 'number' ? CONDITIONS[line.when]?.(amount) : restricts);
  return holds === true && matchesPattern(line, sample, restricts);
}

const hasPatternWithin = (line: Line, general: Line): boolean =>
  SAMPLES.every((sample) => !matchesPattern(line, sample, false) || matchesPattern(general, sample, false));

function isWithin(line: Line, general: Line): boolean {
  const holds = ({ when }: Line, amount: number): boolean => when === undefined || CONDITIONS[when]?.(amount) === true;
  return (
    hasPatternWithin(line, general) && [-1, 5, 500, 9_000].every((each) => !holds(line, each) || holds(general, each))
  );
}

function lifts(allowing: Line, asking: Line, sample: Sample): boolean {
  if (!isWithin(allowing, asking) || (allowing.kind === 'rule' && asking.kind !== 'rule')) return false;
  const isNarrower =
    !isWithin(asking, allowing) || allowing.max !== undefined || (allowing.except ?? asking.except) !== asking.except;
  return isNarrower && (allowing.text === asking.text || isWhole(allowing, sample));
}

/** Returns whether a line names the built-in rule of a call, or has only calls that the rule objects to. */
export function spellsOut(line: Line, { rule }: Sample): boolean {
  return SAMPLES.every((each) => !matchesPattern(line, each, false) || each.rule === rule);
}

export interface Outcome {
  readonly verdict: Verdict;
  /** Who must approve if the call asks, now or beyond a budget. */
  readonly approvers: readonly string[];
  readonly budgets: readonly number[];
}

/** The four sentences of the guide, and the built-in rules as defaults. */
export function judgeByModel({ isExtending, lines }: File, sample: Sample): Outcome {
  const [allowing = [], asking = [], denying = []] = VERDICTS.map((verdict) =>
    lines.filter((line) => line.verdict === verdict && matches(line, sample)),
  );
  const open = asking.filter((line) => !allowing.some((other) => lifts(other, line, sample)));
  const builtIn = isExtending ? BUILT_IN[sample.rule ?? ''] : undefined;
  const lifters = [...open, ...allowing.filter((line) => isWhole(line, sample))];
  if (denying.length > 0 || (builtIn === 'deny' && !lifters.some((line) => spellsOut(line, sample))))
    return { verdict: 'deny', approvers: [], budgets: [] };
  const asks = open.length > 0 || (allowing.length === 0 && (builtIn === 'ask' || sample.sort === 'tool'));
  const budgets = asks ? [] : allowing.flatMap(({ max }) => max ?? []);
  const approvers =
    asks || budgets.length > 0 ? [...asking, ...allowing].flatMap(({ approver }) => approver ?? []) : [];
  return {
    verdict: asks ? 'ask' : 'allow',
    approvers: [...new Set(approvers)].toSorted(),
    budgets: [...new Set(budgets)].toSorted((a, b) => a - b),
  };
}
