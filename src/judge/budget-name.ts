import { cacheByText } from '../values/cache-by-text.ts';

const TOKEN = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w.]+|[^\s()]/gs;

/**
 * Returns the name under which the uses of a budget are stored. It ignores the spelling of the line: spaces, quotes,
 * parentheses, `100.0` for `100`, or `input["to"]` for `input.to`. A change here needs a migration.
 */
export const toBudgetKey = cacheByText((name): string => {
  const plain = name.replaceAll(/\s*\[\s*(["'])([a-z_]\w*)\1\s*\]/gi, '.$2').replaceAll(/\bmcp__(\S+?)__/g, '$1/');
  return (plain.match(TOKEN) ?? [])
    .flatMap((token) => {
      if (/^["']./s.test(token)) return `"${token.slice(1, -1).replaceAll(/\\(["'])/g, '$1')}"`;
      return /^\d+\.\d+$/.test(token) ? String(Number(token)) : token.split(/(\.)/).filter((part) => part !== '');
    })
    .join(' ');
});

/** Returns a short stand-in for a key, because conditions can be long. */
export function digestBudgetKey(key: string): string {
  // Loaded on demand, because a hook must start fast.
  const { createHash } = process.getBuiltinModule('node:crypto');
  return createHash('sha256').update(key).digest('base64url').slice(0, 11);
}

/** Returns whether the lines of two keys can be about the same tool or program, or both about files. */
export function overlapsBudget(key: string, other: string): boolean {
  const [a, b] = [readBudgetSubject(key), readBudgetSubject(other)];
  if (a.kind !== b.kind) return false;
  return a.kind === 'write' || a.names.some((name) => b.names.some((each) => mayEqual(name, each)));
}

/** Returns the part of a key that decides which others it overlaps. */
export function readBudgetSubject(key: string): { readonly kind: string; readonly names: readonly string[] } {
  const [, kind = '', pattern = ''] = /^(\w+) (.*?) (?:when|:) /s.exec(key) ?? [];
  if (kind === 'run') return { kind, names: [pattern.split(' ', 1).join('')] };
  // A tool can be written with or without its server.
  const names = pattern.replaceAll(' ', '').toLowerCase().split(/[|,]/);
  return { kind, names: names.map((name) => name.slice(name.lastIndexOf('/') + 1)) };
}

function mayEqual(a: string, b: string): boolean {
  const begins = (glob: string, name: string): boolean =>
    glob.includes('*') && name.startsWith(glob.slice(0, glob.indexOf('*')));
  return a === b || begins(a, b) || begins(b, a);
}

/** Returns whether a budget has a total for each value of `by`. */
export function isSplitBudget(key: string): boolean {
  return key.includes(' @ by ');
}

/** Returns whether the uses of an earlier budget mean anything in another. One total cannot be split afterwards. */
export function canInheritUses(key: string, earlier: string): boolean {
  const countsCalls = (each: string): boolean => / : calls(?: @ |$)/.test(each);
  const isAlike = countsCalls(key) === countsCalls(earlier) && (isSplitBudget(earlier) || !isSplitBudget(key));
  return isAlike && overlapsBudget(key, earlier);
}
