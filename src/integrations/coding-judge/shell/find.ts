import type { Scope } from './scope.ts';

/** Returns patterns for the paths that `find` prints: its folders, and the names that it searches for below them. */
export function listPathPatternsPrintedByFind(args: readonly string[], scope: Scope): readonly string[] {
  const start = args.findIndex((arg) => /^[-(!]/.test(arg) && !/^-[HLPD]$/.test(arg));
  const given = (start < 0 ? args : args.slice(0, start)).filter((arg) => !/^-[HLPD]$/.test(arg));
  const tests = start < 0 ? [] : args.slice(start);
  const names = listSearchedNamePatterns(tests);
  const isShallow = tests.some((arg, index) => arg === '-maxdepth' && tests[index + 1] === '0');
  return (given.length === 0 ? ['.'] : given).flatMap((root) => {
    const folder = root.length > 1 ? root.replace(/\/$/, '') : root;
    if (isShallow) return [folder];
    const below = folder === '/' ? '' : folder;
    if (names.length === 0) return [`${below}/**`];
    return names.map((name) =>
      scope.resolvePath(name).startsWith(`${scope.resolvePath(folder)}/`) && name.includes('/')
        ? name
        : `${below}/**/${name.replace(/^\*\//, '')}`,
    );
  });
}

/** Returns the names and paths that `find` searches for, except excluded ones. */
function listSearchedNamePatterns(tests: readonly string[]): readonly string[] {
  return tests.flatMap((test, index) => {
    if (/^(?:!|-not)$/.test(tests[index - 1] ?? '')) return [];
    const value = tests[index + 1];
    if (test === '-empty') return ['(empty)'];
    if (/^-x?type$/.test(test) && value === 'l') return ['(link)'];
    // Such a test selects some files, as a name does.
    if (/^-(?:[mac](?:time|min)|newer\w*|size|samefile|inum|i?lname)$/.test(test)) return ['(selected)'];
    if (!/^-i?(?:name|path|wholename|regex)$/.test(test) || value === undefined || /^\*+$/.test(value)) return [];
    // `-path ./keep -prune -o …` excludes a folder.
    if (tests[index + 2] === '-prune' && tests[index + 3] === '-o') return [];
    return [value];
  });
}
