import { covers, listAlternatives, matchesExample } from '../../judge/cover.ts';
import { compileWord, isOption } from '../../judge/pattern.ts';
import { toPlainPattern } from '../../judge/permission.ts';
import type { RuleLine } from '../../judge/rule-line.ts';

/** Returns whether some call matches both lines, apart from their conditions. */
function overlaps(first: RuleLine, line: RuleLine): boolean {
  if (covers(first, line) || covers(line, first)) return true;
  const examples = listAlternatives(first).flatMap((a) =>
    listAlternatives(line).flatMap((b) => combine(line.kind, a, b)),
  );
  return examples.some((example) => matchesExample(first, example) && matchesExample(line, example));
}

/** Returns texts that match both patterns, if any do. */
function combine(kind: RuleLine['kind'], a: string, b: string): string[] {
  if (kind === 'run') return [`${a} ${listOptions(b)}`, `${b} ${listOptions(a)}`].filter(() => isSameCommand(a, b));
  if (kind === 'tool' && !(a.includes('*') && b.includes('*'))) return [a, b];
  const inFolder = kind !== 'tool' && !/[.*][^/]*$/.test(b) ? [`${b}/${a}`] : [];
  return [a, b, a.replaceAll('*', () => b), b.replaceAll('*', () => a), ...inFolder];
}

function listOptions(command: string): string {
  return command
    .split(' ')
    .filter((word) => word.startsWith('-'))
    .join(' ');
}

/** `git status` could be given the option of `git --no-verify`, but that line is not about it. */
function isSameCommand(a: string, b: string): boolean {
  const [ours, theirs] = [a, b].map((command) => command.split(' ').filter((word) => !word.startsWith('-')).length);
  return ours === theirs || Math.min(ours ?? 0, theirs ?? 0) > 1 || listOptions(a + ' ' + b) === '';
}

/** Returns why an exception cannot do what it seems to: it names nothing that its line matches, or all of it. */
export function explainIdleException(exception: RuleLine, line: RuleLine): string | undefined {
  if (line.kind === 'rule') return undefined;
  const start = `"${exception.text}"`;
  const isOpen = line.kind !== 'run' || line.verdict === 'allow' || exception.text.endsWith('**');
  if (isOpen && covers(exception, line)) return `${start} leaves nothing for the rule to match; narrow it`;
  if (mayMeet(exception, line)) return undefined;
  const fix =
    line.kind === 'run'
      ? 'write the whole command, including the part that the rule matches'
      : 'use a pattern that the rule covers';
  return `${start} never matches, because it doesn't overlap with "${line.text}"; ${fix}`;
}

function mayMeet(exception: RuleLine, line: RuleLine): boolean {
  if (overlaps(exception, line)) return true;
  if (line.kind === 'run') return listAlternatives(exception).some((text) => mayContinue(text, line, exception));
  // A name without a server or a folder can be that of any: `delete_repo` is a case of `github/*`.
  const [ours = [], theirs = []] = [exception, line].map(listAlternatives);
  const withStart = (a: string, b: string): string[] => (a.includes('/') ? [] : [b.replace(/[^/]*$/, a), `${b}/${a}`]);
  return ours.some((a) =>
    theirs.some((b) =>
      [...withStart(a, b), ...withStart(b, a)].some(
        (each) => matchesExample(exception, each) && matchesExample(line, each),
      ),
    ),
  );
}

/** Returns whether a command can have the words of both patterns, as `git * main` and `git push` can. */
function mayContinue(command: string, line: RuleLine, exception: RuleLine): boolean {
  const words = command.split(' ');
  const needed = toPlainPattern(line.text).split(/\s+/);
  const isEither = (a: string, b: string): boolean => compileWord(a).test(b) || compileWord(b).test(a);
  if (!isEither(words[0] ?? '', needed[0] ?? '')) return false;
  if (words.includes('**')) return true;
  // The exception of an `allow` line ignores further words, so only those that both name must agree.
  const [ours = [], theirs = []] = [words, needed].map((all) => all.filter((word) => !isOption(word)));
  if (exception.verdict !== 'allow')
    return theirs.includes('**') || ours.every((word, index) => isEither(word, theirs[index] ?? '*'));
  const filled = words.map((word, index) =>
    /[*?]/.test(word) && isEither(word, needed[index] ?? '') ? (needed[index]?.split('|')[0] ?? word) : word,
  );
  return matchesExample(line, filled.join(' '));
}
