import { listToolGlobs, matchesTool, splitNames } from '../../contract/tool-name.ts';
import { quoteForShell } from '../../values/plain-text.ts';
import type { Context } from '../../judge/context.ts';
import { judgeCommand, type JudgedCommand } from './judge.ts';
import type { Part } from './line-match.ts';
import { compileWord } from '../../judge/pattern.ts';
import { toPlainPattern } from '../../judge/permission.ts';
import type { RuleLine } from '../../judge/rule-line.ts';
import type { RuleMatch } from '../../judge/rules.ts';
import { hasPlaceholder } from '../../judge/shell/marks.ts';
import { resolvePath } from './shell/scope.ts';
import { runWithin } from './time-limit.ts';
import { judgeToolCall } from './tools.ts';

/** Returns what the built-in rules find in the words of a line itself, such as `terraform destroy`. */
export type OwnWords = (line: RuleLine, matched: Part) => readonly RuleMatch[];

// Stands for a bare wildcard: no shared branch, no option and no path outside the project.
const NEUTRAL = 'anything';
const ONLY_WILDCARDS = /^[*?]+$/;
const LIMIT_MS = 300;

/** Returns a function for one call of `tool`. Once its time is spent, lines spell out nothing, so restrictions hold. */
export function createOwnWords(tool: string, context: Context): OwnWords {
  const known = new Map<string, readonly RuleMatch[]>();
  let spentMs = 0;
  const judgeOnce = (key: string, judge: () => readonly JudgedCommand[]): readonly RuleMatch[] => {
    if (!known.has(key) && spentMs < LIMIT_MS) {
      const before = process.cpuUsage();
      known.set(key, runWithin(LIMIT_MS, judge)?.flatMap(({ findings }) => findings) ?? []);
      spentMs += process.cpuUsage(before).user / 1_000;
    }
    return known.get(key) ?? [];
  };
  return (line, part) => {
    if (line.kind === 'write') return namesPath(line, part, context) ? part.findings : [];
    if (line.kind === 'tool' || (line.isBare === true && part.words[0] === tool))
      return namesOneTool(line, tool) ? judgeOnce('', () => judgeToolCall({ tool, input: {} }, context)) : [];
    if (line.kind !== 'run') return [];
    const command = fillIn(line, part.words, context.home);
    return judgeOnce(command, () => judgeCommand(command, context));
  };
}

/** Returns the command of a line, in which `db:*` and `push|pull` have become the words that they match. */
function fillIn({ text }: RuleLine, words: readonly string[], home: string): string {
  return toPlainPattern(text)
    .split(/\s+/)
    .flatMap((word) => {
      if (ONLY_WILDCARDS.test(word)) return word === '**' ? [NEUTRAL, NEUTRAL] : [NEUTRAL];
      const names = word.split('|').filter((name) => !ONLY_WILDCARDS.test(name));
      const pattern = compileWord(names.map((name) => name.replace(/^~(?=\/|$)/, () => home)).join('|'));
      const matched = words.filter((each) => pattern.test(each) && !hasPlaceholder(each));
      return matched.length > 0 ? [...new Set(matched)].map(quoteForShell) : [names[0] ?? NEUTRAL];
    })
    .join(' ');
}

/** `*.md` matches any such file, but names only those of the project. */
function namesPath({ text }: RuleLine, { changes = [] }: Part, { project, home }: Context): boolean {
  const globs = splitNames(toPlainPattern(text))
    .filter((glob) => !/^[*?/]+$/.test(glob))
    .map((glob) => resolvePath(project, glob.replace(/^~(?=\/)/, () => home).replace(/\/$/, '/*')));
  return changes.some(({ path }) => globs.some((glob) => compileWord(glob).test(path)));
}

/** `db/drop_*` names what the tool does, and `db/*` does not. */
function namesOneTool({ text }: RuleLine, tool: string): boolean {
  return listToolGlobs(text).some((glob) => !/(?:^|\/|__|^mcp[_:]?)[*?]+$/i.test(glob) && matchesTool(glob, tool));
}
