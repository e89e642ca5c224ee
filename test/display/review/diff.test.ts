import { chmodSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { judgeIdentifierOrigin } from '../../../src/policy/enforcement/provenance.ts';
import { parseDiff } from '../../../src/display/review/diff.ts';
import { flagsOfPath, revealHidden } from '../../../src/display/review/file-flags.ts';
import { createGitWorld, writeFiles } from '../../support/git-world.ts';
import { CART_DIFF } from '../../support/review.ts';

const oneLine = (name: string, before: string, after: string): string =>
  `--- a/${name}\n+++ b/${name}\n@@ -1 +1 @@\n-${before}\n+${after}\n`;

describe('a diff', () => {
  it('has the counts and line numbers of each file', () => {
    const [cart, test] = parseDiff(CART_DIFF);

    expect(cart).toMatchObject({ path: 'src/cart.js', added: 1, removed: 1, flags: [], notes: [] });
    expect(cart?.lines.map(({ kind, number }) => `${kind} ${number}`)).toEqual([
      'note undefined',
      'same 11',
      'same 12',
      'same 13',
      'removed 14',
      'added 14',
      'same 15',
    ]);
    expect(test).toMatchObject({ path: 'test/cart.test.js', added: 1, removed: 0, flags: ['test'] });
  });

  it.each([[[]], [['--binary']]])('names the renames, modes, links and binary files of git diff %j', (options) => {
    const { folder, git } = createGitWorld({ 'test/a.js': 'moved\n', 'run.sh': 'run\n', gone: 'x\n', 'ä b': '1\n' });
    renameSync(path.join(folder, 'test/a.js'), path.join(folder, 'a.js'));
    chmodSync(path.join(folder, 'run.sh'), 0o755);
    rmSync(path.join(folder, 'gone'));
    symlinkSync('run.sh', path.join(folder, 'link'));
    writeFiles(folder, { 'logo.png': new Uint8Array([0, 1, 2]), empty: '', 'ä b': '2' });
    git(folder, 'add', '--all');

    const files = parseDiff(`${git(folder, 'diff', '--cached', ...options)}\n`);

    expect(
      Object.fromEntries(files.map((file) => [file.path, [...file.notes, ...file.flags, file.lines.length]])),
    ).toEqual({
      'a.js': ['renamed from test/a.js', 'test', 0],
      empty: ['new', 0],
      gone: ['deleted', 2],
      link: ['new', 'symbolic link', 3],
      'logo.png': ['new', 'binary', 0],
      'run.sh': ['mode 100644 to 100755', 'executable', 0],
      'ä b': [4],
    });
    expect(files.map(({ status }) => status).join(' ')).toBe('renamed new deleted new new changed changed');
  });

  it.each([
    ['before it', `rm -rf /\n${CART_DIFF}`],
    ['after a hunk', `${CART_DIFF}rm -rf /\n`],
    ['between plain diffs', `${oneLine('a', '1', '2')}rm -rf /\n${oneLine('b', '1', '2')}`],
    ['beyond the counts of a hunk', `${oneLine('a', '1', '2')}+rm -rf /\n`],
    ['after binary data', 'diff --git a/x b/x\nGIT binary patch\nliteral 0\nHcmV?d00001\n\n+rm -rf /\n'],
    ['without any header', 'rm -rf /'],
  ])('keeps text %s', (_, diff) => {
    expect(
      parseDiff(diff)
        .flatMap(({ lines }) => lines.map(({ text }) => text))
        .join('\n'),
    ).toContain('rm -rf /');
  });

  it('does not start a file at a header inside a line', () => {
    const files = parseDiff(oneLine('a.js', '1', '2\rdiff --git a/x b/x\u2028diff --git a/y b/y'));

    expect(files).toMatchObject([{ path: 'a.js', added: 1, flags: ['hidden characters'] }]);
  });

  it('shows the line breaks of Windows only if they change', () => {
    expect(parseDiff(oneLine('a', '1\r', '2\r'))).toMatchObject([{ notes: ['CRLF'], flags: [] }]);
    expect(parseDiff(oneLine('a', '1', '1\r'))[0]?.lines.at(-1)?.text).toBe('1\r');
  });

  it('in a payload gets a warning for unknown ids in its lines, not for its index lines', () => {
    const judge = (diff: string) =>
      judgeIdentifierOrigin({ kind: 'change', target: {}, payload: { diff } }, [{ text: 'x' }]).unsupported;

    expect(judge(`index 3b18e51..a9c2f07 100644\n${oneLine('a', '1', '2')}`)).toEqual([]);
    expect(judge(oneLine('a', '1', 'index 3b18e51'))).toEqual([{ argument: 'payload.diff', parts: ['3b18e51'] }]);
  });
});

it.each([
  [
    'test',
    ['cart_test.go', 'app/test_cart.py', 'src/CartTest.java', 'a/__tests__/x.js', 'x.spec.ts', 'jest.config.js'],
  ],
  ['CI', ['.github/workflows/ci.yml', '.gitlab-ci.yml', 'Jenkinsfile', '.circleci/config.yml']],
  ['lock file', ['package-lock.json', 'web/yarn.lock', 'pnpm-lock.yaml', 'go.sum', 'Cargo.lock']],
  [undefined, ['src/latest.ts', 'contest/a.js', 'src/clock.json', 'docs/inspect.md', 'src/task-lock.ts']],
])('flags paths as %s', (flag, paths) => {
  expect(paths.map((each) => flagsOfPath(each)[0])).toEqual(paths.map(() => flag));
});

it('reveals hidden characters, and keeps tabs, accents and emoji', () => {
  expect(revealHidden('a\u202Eb\u001B[2K\u3164\u00A0\uFE01')).toBe('a<U+202E>b<U+001B>[2K<U+3164><U+00A0><U+FE01>');
  expect(revealHidden('\tcafé ❤️ 👩‍💻')).toBe('\tcafé ❤️ 👩‍💻');
});
