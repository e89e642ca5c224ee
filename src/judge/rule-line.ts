import type { CodedReason, Grounds } from '../contract/call/grounds.ts';
import { exceedsGlobLimits } from '../values/glob.ts';
import {
  isOnServer,
  listToolGlobs,
  matchesName,
  matchesTool,
  matchesToolAsWritten,
  splitAtSpaces,
  splitNames,
} from '../contract/tool-name.ts';
import { cacheByText } from '../values/cache-by-text.ts';
import type { Permission } from './rules.ts';
import type { LineTerms } from './terms.ts';
import { isClientTool, type ClientToolCall } from './tool-names.ts';

/** How much a line allows within a sliding window. */
export interface Budget {
  /** A CEL expression for the amount of a call. Default: each call counts as 1. */
  readonly sum?: string;
  /** A CEL expression whose values each have their own total, such as the customer. */
  readonly by?: string;
  readonly max: number;
  /** The window as the file writes it. */
  readonly per: string;
  readonly seconds: number;
}

/** The names that lead to a fact, such as `order` and `status`. Without names, all facts. */
export type FactPath = readonly string[];

/** One entry of `show`: a value that a request shows under a label. */
export interface ShowField {
  readonly label: string;
  /** An argument or a fact, such as `input.amount`. A link that is the same for every call has none. */
  readonly path?: string;
  readonly format: 'text' | 'money' | 'date';
  /** A code such as EUR, or the path of one. */
  readonly currency?: string;
  readonly isInCents?: true;
  /** A template for an address, or the path of one. */
  readonly link?: string;
  /** The fact with the value that the argument replaces. */
  readonly was?: string;
}

/** One line of a rules file: a named rule, or a pattern for commands, tools or files. */
export interface RuleLine {
  readonly verdict: Permission;
  readonly kind: 'rule' | 'run' | 'tool' | 'write' | 'read';
  readonly text: string;
  /** The kinds that `text` names by their activity. */
  readonly kinds?: readonly string[];
  /** The calls that the line does not match. A `rule` line has commands here. */
  readonly except?: readonly Pick<RuleLine, 'kind' | 'text'>[];
  /** Its number in the rules file. Built-in lines have none. */
  readonly line?: number;
  /** Set for a restriction of one word without `run:` or `tool:`, which may be the name of either. */
  readonly isBare?: true;
  readonly because?: string;
  /** Unset if the line does not say. */
  readonly isIrreversible?: boolean;
  /** A template for the title of a request. */
  readonly title?: string;
  /** The values with which a request begins. They decide nothing, so their facts are not among `facts`. */
  readonly show?: readonly ShowField[];
  /** A CEL condition on `input`, `context`, `now` and `branch`. */
  readonly when?: string;
  /** The paths below `context` that `when` and the budget read. Unset if they read none. */
  readonly facts?: readonly FactPath[];
  /** Set by `applyCondition`: why `when` cannot be evaluated. It may quote facts. */
  readonly fault?: string;
  /** Set by `applyCondition` when it replaces `because`. */
  readonly grounds?: Grounds;
  readonly budget?: Budget | Budget[];
  readonly terms?: LineTerms;
}

/** Evaluates a CEL expression on the arguments and the facts of a call. `now` is in milliseconds. */
export type Evaluate = (
  expression: string,
  input: ClientToolCall['input'],
  context?: ClientToolCall['context'],
  now?: number,
  branch?: string,
) =>
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly message: string; readonly isTypeError?: true };

const MAX_QUOTED = 120;

/** The fault of a condition that only lacks the branch. */
export const UNKNOWN_BRANCH = "Mandate can't tell which branch the call would run on";

/** A quick check that needs no CEL parser. It also matches `input.branch`. */
export function mentionsBranch(condition: string): boolean {
  return condition.includes('branch');
}

/** Returns the line as it is written, such as `refund when input.amount > 1000`. */
export function describeLine({ text, when }: RuleLine): string {
  return when === undefined ? text : `${text} when ${when}`;
}

/**
 * Returns the fields with which a judgement names the line that decided. Models, notifications and the ledger get this
 * name, so it omits a long condition, and one that would reveal a fact.
 */
export function citeLine(decided: RuleLine): { readonly rule: string; readonly line?: number } {
  const { text, when, facts, line } = decided;
  if (line === undefined) return { rule: describeLine(decided) };
  const isQuoted = when === undefined || (facts === undefined && when.length <= MAX_QUOTED);
  return { rule: isQuoted ? describeLine(decided) : `${text} (line ${line})`, line };
}

/** Returns the name of the line that decided, with its number. */
export function citeWithNumber({ rule, line }: { readonly rule: string; readonly line?: number | undefined }): string {
  const number = ` (line ${line})`;
  return line === undefined || rule.endsWith(number) ? rule : rule + number;
}

/** Returns whether a line names a tool. */
export function namesTool(line: RuleLine, tool: string): boolean {
  return namesToolStrictly(line, tool) || namesToolLoosely(line, tool);
}

/** A `deny` or `ask` rule for `stripe` also means that server's tools, and one for `pay refund` means both tools. */
export function namesToolLoosely({ kind, text, verdict }: RuleLine, tool: string): boolean {
  if (kind !== 'tool' || verdict === 'allow') return false;
  const { servers, words } = readLoosely(text);
  return isOnServer(servers, tool) || words.some((word) => matchesTool(word, tool));
}

const readLoosely = cacheByText((text) => {
  const globs = listToolGlobs(text);
  const words = globs.filter((glob) => /\s/.test(glob)).flatMap(splitAtSpaces);
  return { words, servers: [...globs, ...words].filter((name) => !isClientTool(name)) };
});

/** Like {@link namesTool}, but without {@link namesToolLoosely}. */
export function namesToolStrictly({ kind, text, verdict, isBare, kinds }: RuleLine, tool: string): boolean {
  if (kinds?.includes(tool)) return true;
  return (kind === 'tool' || isBare === true) && matchesTool(text, tool, { allows: verdict === 'allow' });
}

/** Like {@link namesToolStrictly}, but each letter must have the same Unicode form in both. */
export function namesToolAsWritten({ kind, text, verdict, isBare, kinds }: RuleLine, tool: string): boolean {
  if (kinds?.includes(tool)) return true;
  return (kind === 'tool' || isBare === true) && matchesToolAsWritten(text, tool, verdict === 'allow');
}

/** Returns whether a line's `except` names a tool. */
export function isExcepted({ verdict, except = [] }: RuleLine, tool: string): boolean {
  return except.some(({ kind, text }) =>
    namesTool({ kind, text, verdict: verdict === 'allow' ? 'deny' : 'allow' }, tool),
  );
}

/** Returns whether a line is written for a tool such as `refund`, rather than `github/create_issue` or `WebFetch`. */
export function isAboutOwnAgent({ kind, text }: RuleLine): boolean {
  return kind === 'tool' && !/\/|^mcp__|^[A-Z]/.test(text);
}

/** Returns the globs of a `write` or `read` line. Folders in front of a glob are ignored anyway, and `build/` is all in it. */
export function listFileGlobs({ text, verdict }: RuleLine): string[] {
  const start = verdict === 'allow' ? /^\.\// : /^(?:\.|~|\*\*)\//;
  return splitNames(text).map((glob) => glob.replace(start, '').replace(/\/$/, '/*'));
}

/** Returns whether a line names a file. Restrictions ignore case, as the file systems of macOS and Windows do. */
export function namesFile(line: RuleLine, path: string): boolean {
  if (line.kind !== 'write' && line.kind !== 'read') return false;
  // The name of a file may itself contain a comma.
  const globs = [...listFileGlobs(line), ...line.text.split('|')];
  if (line.verdict === 'allow') return matchesName(globs, path, true);
  // A single name is no folder here, because an absolute path also has the folders above the project.
  const inside = globs.filter((glob) => glob.includes('/')).map((glob) => `${glob}/*`);
  return matchesName([...globs, ...inside].flatMap(expandGlobstars), path, false);
}

/** Returns whether a line names a path from the top of the project or, if it restricts, a folder in that path. */
export function namesFileOrFolder(line: RuleLine, path: string): boolean {
  if (namesFile(line, path)) return true;
  const inside = listFileGlobs(line).map((glob) => `${glob}/*`);
  return line.verdict !== 'allow' && matchesName(inside, path, false);
}

/** Returns a glob with and without each of its `**` folders, which also stand for no folder. */
function expandGlobstars(glob: string): string[] {
  const [, start, rest = ''] = /^(.*?)\/\*\*(\/.*)$/s.exec(glob) ?? [];
  if (start === undefined || exceedsGlobLimits(glob)) return [glob];
  return expandGlobstars(rest).flatMap((end) => [`${start}${end}`, `${start}/*${end}`]);
}

export const NOT_LOADED: Evaluate = () => ({ ok: false, message: 'conditions are not loaded' });

/**
 * Returns the line if its condition holds. A condition that cannot be evaluated never allows and always denies or asks,
 * with the cause as the line's reason. It makes no call reversible.
 */
export function applyCondition(line: RuleLine, call: ClientToolCall, evaluate = NOT_LOADED): RuleLine | undefined {
  if (line.when === undefined) return line;
  const result = evaluate(line.when, call.input, call.context);
  if (result.ok && typeof result.value === 'boolean') return result.value ? line : undefined;
  if (line.verdict === 'allow') return undefined;
  const { isIrreversible, ...unmarked } = line;
  const met = isIrreversible === true ? line : unmarked;
  const fault = result.ok ? 'it returns neither true nor false' : result.message.replace(/\.$/, '');
  if (fault === UNKNOWN_BRANCH) {
    const reason = line.because === undefined ? '' : `: ${line.because}`;
    return { ...met, because: `${fault}, so the rule applies${reason}`, fault };
  }
  if (line.facts === undefined) {
    const cause = fault.length > 2 * MAX_QUOTED ? fault.replace(/, in: .*/s, '') : fault;
    const because = `the condition cannot be evaluated for these arguments (${cause}); check their names and types`;
    return { ...met, because, grounds: { code: 'condition_failed' } };
  }
  const missing = findMissingFact(line, call);
  const cause =
    missing === undefined ? 'an argument or a fact is missing or has another type' : `${missing} is missing`;
  const purpose = line.because === undefined ? '' : `, so it counts as met: ${line.because}`;
  const grounds: Grounds = { code: 'condition_failed', ...(line.because !== undefined && { assumed: line.because }) };
  return { ...met, because: `the condition cannot be evaluated (${cause})${purpose}`, grounds, fault };
}

/** Returns what remains of a line if the facts that it reads turn out in favour of the call. */
export function assumeGoodFacts(line: RuleLine): RuleLine[] {
  if (line.facts === undefined) return [line];
  const { facts: _facts, budget: _budget, ...plain } = line;
  return line.verdict === 'deny' ? [] : [{ ...plain, verdict: 'allow', when: 'true' }];
}

/** Returns the name of the first fact that a line reads and a call lacks, such as `context.order`. */
export function findMissingFact({ facts = [] }: RuleLine, { context = {} }: ClientToolCall): string | undefined {
  for (const path of facts) {
    let value: unknown = context;
    for (const [index, name] of path.entries()) {
      if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name))
        return ['context', ...path.slice(0, index + 1)].join('.');
      value = Reflect.get(value, name);
    }
  }
  return undefined;
}

/** A denial's default reason, without the advice that only concerns the model. */
export const DENIED_BY_RULE = 'the rules file denies this call';

const DEFAULT_REASONS = {
  allow: { because: 'the rules file allows this call', grounds: { code: 'rule_allows' } },
  ask: { because: 'the rules file requires an approval for this call', grounds: { code: 'rule_asks' } },
  deny: {
    because: `${DENIED_BY_RULE}; if you need the call, ask a person to change the rule`,
    grounds: { code: 'rule_denies' },
  },
} as const;

export function explainLine({ verdict, because, grounds = { code: 'other' } }: RuleLine): CodedReason {
  return because === undefined ? DEFAULT_REASONS[verdict] : { because, grounds };
}
