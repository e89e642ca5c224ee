import { createPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import { findAssignment, splitOutside, type Source } from './source.ts';

const MAX_DEPTH = 12;
const MAX_VALUES = 20;
// A value that code computes is not empty, unlike a variable that a shell lacks.
export const UNKNOWN = createPlaceholder('checked', 'value');

const HOME = /^(?:[\w.]*Path\.home\(\)|.*\bhomedir\(\)|Dir\.home)$/;
const CURRENT = /^(?:[\w.]*\b(?:getcwd|cwd)\(\)|Dir\.(?:pwd|getwd)|os\.curdir|__dirname|(?:\w+\.)?Path\(\))$/;
const TEMPORARY = /\b(?:mkdtemp|mkdtempSync|gettempdir|tmpdir|mktmpdir|TemporaryDirectory)\b/;
const ENVIRONMENT =
  /^(?:process\.env\.(\w+)|\$ENV\{(\w+)\}|(?:[\w.]*(?:environ|getenv|env|ENV)(?:\.get|\.fetch)?)[[(](§\d+§).*[\])])$/;
const JOINS =
  /(?:^|\.)(?:Path|PurePath|Pathname(?:\.new)?|join|resolve|str|String|expanduser|expandvars|expand_path|abspath|realpath|normpath|normalize|glob)$/;

/** Returns the texts that an expression for a path or a command can have. A list has one for each element. */
export function evaluate(expression: string, source: Source, at: number, scope: Scope, depth = 0): readonly string[] {
  const text = expression.trim().replace(/^(?:await |\w+ *=(?!=) *)/, '');
  const inner = (part: string, position = at): readonly string[] => evaluate(part, source, position, scope, depth + 1);
  if (depth > MAX_DEPTH) return [UNKNOWN];
  const sum = splitOutside(text.replaceAll(' . ', '+'), '+');
  if (sum.length > 1)
    return combine(
      sum.map((part) => inner(part)),
      (left, right) => left + right,
    );
  const steps = splitOutside(text, '/');
  if (steps.length > 1)
    return combine(
      steps.map((part) => inner(part)),
      joinPaths,
    );
  const literal = source.strings[Number(/^§(\d+)§$/.exec(text)?.[1])];
  if (literal !== undefined) {
    const parts = literal.isTemplate ? literal.text.split(/[$#]?\{([^{}]*)\}/) : [literal.text];
    const expanded = parts.map((part, index) =>
      index % 2 === 0
        ? [part]
        : inner(
            part
              .replaceAll(/["'](\w+)["']/g, '.$1')
              .replace(/\[(\.\w+)\]/, '$1')
              .replace('os.environ', 'process.env'),
          ),
    );
    return combine(expanded, (left, right) => left + right).map((value) =>
      value.replace(/^(?:~|\$HOME|\$ENV\{HOME\})(?=\/|$)/, () => scope.valueOfVariable('HOME')),
    );
  }
  if (HOME.test(text)) return [scope.valueOfVariable('HOME')];
  if (CURRENT.test(text)) return [scope.folder];
  const [, name, perlName, marker] = ENVIRONMENT.exec(text) ?? [];
  const variable = name ?? perlName ?? (marker === undefined ? undefined : inner(marker)[0]);
  if (variable !== undefined) return [scope.hasStoredVariable(variable) ? scope.valueOfVariable(variable) : UNKNOWN];
  if (/^\$?\w+$/.test(text)) {
    const assignment = findAssignment(source, text, at);
    return assignment === undefined ? [UNKNOWN] : inner(assignment.value, assignment.at);
  }
  if (/^[[(].*[\])]$/s.test(text) && splitOutside(text.slice(1), '')[0]?.length === text.slice(1, -1).trim().length)
    return splitOutside(text.slice(1), ',').flatMap((part) => (part === '' ? [] : inner(part)));
  const [, object = '', member] =
    /^(.+)\.(parent|(?:resolve|expanduser|absolute|as_posix|toString)\(\)|iterdir\(\))$/s.exec(text) ?? [];
  if (member !== undefined)
    return inner(object).map((path) =>
      member === 'parent' ? `${path}/..` : member === 'iterdir()' ? `${path}/*` : path,
    );
  const [, callee = '', args = ''] = /^((?:require\(§\d+§\))?[\w.]+)\((.*)\)$/s.exec(text) ?? [];
  if (TEMPORARY.test(callee)) return ['/tmp/tmp.new'];
  if (/\bdirname$/.test(callee)) return inner(args).map((path) => `${path}/..`);
  if (!JOINS.test(callee) || splitOutside(args, '')[0] !== args.trim()) return [UNKNOWN];
  return combine(
    splitOutside(args, ',').map((part) => inner(part)),
    joinPaths,
  );
}

function joinPaths(left: string, right: string): string {
  return `${left}/${right}`;
}

function combine(
  parts: readonly (readonly string[])[],
  join: (left: string, right: string) => string,
): readonly string[] {
  return parts.reduce((lefts, rights) =>
    lefts.flatMap((left) => rights.map((right) => join(left, right))).slice(0, MAX_VALUES),
  );
}
