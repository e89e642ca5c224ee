import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadCodingAgentRules } from '../../../src/rules/file.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { findProjectFolder } from '../../../src/judge/project.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { createFolder, createRepository, git, judgeIn, listMisjudged, writeFiles } from './project.ts';
import { withVersion } from '../../support/with-version.ts';

const NO_PUSH = { 'mandate.rules.yaml': withVersion('deny: [git push]\n') };

it('does not take an empty .git for a repository', () => {
  const above = createFolder({
    'shop/mandate.rules.yaml': withVersion('deny: [git push]\n'),
    'shop/src/a.js': '',
    'blog/a.js': '',
  });
  mkdirSync(join(above, '.git'));

  expect(findProjectFolder(join(above, 'shop/src'))).toBe(join(above, 'shop'));
  expect(findProjectFolder(join(above, 'blog'))).not.toBe(above);
  expect(judgeIn(join(above, 'shop/src'), 'git push').verdict).toBe('deny');
});

it('applies the nearest rules file', () => {
  const project = createRepository({
    ...NO_PUSH,
    'web/mandate.rules.yaml': withVersion('ask: [git push]\n'),
    'api/a.js': '',
  });

  expect(judgeIn(join(project, 'web'), 'git push').verdict).toBe('ask');
  expect(judgeIn(join(project, 'api'), 'git push').verdict).toBe('deny');
});

it('applies a rules file that ends in .yml, unless the folder also has the usual one', () => {
  const short = withVersion('ask: [git push]\n');
  const project = createRepository({ ...NO_PUSH, 'mandate.rules.yml': short, 'web/mandate.rules.yml': short });

  expect(judgeIn(join(project, 'web'), 'git push').verdict).toBe('ask');
  expect(judgeIn(project, 'git push').verdict).toBe('deny');
});

it.each(['rm *.y*ml', 'rm -r web', 'touch web/mandate.rules.yaml', 'echo > docs/a.md'])(
  'judges %s the same under both names of the rules file',
  (command) => {
    const [usual, short] = ['yaml', 'yml'].map((end) => {
      const rules = withVersion('extends: built-in\ndeny: [{ write: docs/* }]\n');
      const project = createRepository({ [`mandate.rules.${end}`]: rules, [`web/mandate.rules.${end}`]: rules });
      return judgeIn(project, command).verdict;
    });

    expect(short).toBe(usual);
  },
);

it('applies the rules of a repository in its submodules and worktrees', () => {
  const project = writeFiles(createRepository(), NO_PUSH);
  git(project, 'submodule', 'add', createRepository(), 'lib');
  git(project, 'worktree', 'add', '../fix');

  expect(judgeIn(join(project, 'lib'), 'git push').verdict).toBe('deny');
  expect(judgeIn(join(project, '../fix'), 'git push').verdict).toBe('deny');
});

it('reads no devices and pipes', () => {
  const project = createRepository();
  execFileSync('mkfifo', ['pipe', 'package.json'], { cwd: project });
  const commands = ['head -c 32 /dev/urandom | base64', 'cat /dev/zero', 'cat < pipe', 'sh pipe', 'npm test'];

  expect(listMisjudged(project, 'allow', commands)).toEqual([]);
});

it('reports a rules file that is a device, and applies the built-in rules', () => {
  const project = createRepository();
  symlinkSync('/dev/zero', join(project, 'mandate.rules.yaml'));

  expect(loadCodingAgentRules(project).faults).toContain('is not a regular file');
  expect(judgeIn(project, 'npm publish').verdict).toBe('ask');
});

it('recognizes the project behind a symbolic link', () => {
  const project = createRepository({ 'src/a.js': '' });
  const link = join(createFolder(), 'link');
  symlinkSync(project, link);
  // Temporary folders may be deleted anyway, unless they are the home folder.
  const judge = (folder: string, command: string): string =>
    judgeCall({ tool: 'Bash', input: { command } }, { ...createLocalContext(folder), home: tmpdir() }).rule;

  for (const [folder, other] of [
    [project, link],
    [link, project],
  ] as const) {
    expect(judge(folder, `rm -rf ${other}/src ${other}/new/*`)).toBe('');
    expect(judge(folder, `rm -rf ${other}/.git`)).toBe('delete-project');
    expect(judge(folder, `rm -rf ${other}/*`)).toBe('delete-project');
  }
});

it('protects the history and the hooks of git in any case', () => {
  expect(
    listMisjudged(createRepository(), 'deny', ['rm -rf .GIT', 'rm -r .Git/Objects', 'rm .GIT/hooks/pre-push']),
  ).toEqual([]);
});
