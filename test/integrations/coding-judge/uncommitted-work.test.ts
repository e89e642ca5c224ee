import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCallInProject } from '../../../src/server/agent-calls/judge-call.ts';
import { createRepository, git, judgeIn, listMisjudged, writeFiles } from './project.ts';
import { withVersion } from '../../support/with-version.ts';

const FILES = { 'a.js': 'one\n', 'b.js': 'one\n', 'src/c.js': 'one\n', '.gitignore': '.env\nnode_modules\n' };

it('denies commands only if they lose files that are changed or new', () => {
  const project = writeFiles(createRepository(FILES), { 'new.js': 'new\n' });
  const restoring = [
    'git checkout .',
    'git checkout a.js',
    'git restore a.js',
    'git reset --hard main',
    'git rm -f a.js',
    'git rm b.js && git restore a.js',
  ];
  expect(listMisjudged(project, 'allow', restoring)).toEqual([]);
  expect(listMisjudged(project, 'deny', ['git clean -fd', 'git reset --hard origin/unknown'])).toEqual([]);

  writeFiles(project, { 'a.js': 'two\n' });
  rmSync(join(project, 'b.js'));
  const others = ['git restore b.js', 'git checkout main -- src', 'cd src && git checkout .', 'git clean -fd src'];
  expect(listMisjudged(project, 'deny', [...restoring, 'git stash push b.js && git reset --hard'])).toEqual([]);
  expect(listMisjudged(project, 'allow', [...others, 'git stash push a.js && git reset --hard'])).toEqual([]);
});

it('denies a reset to a commit that has a file of the same name as a new one', () => {
  const project = createRepository(FILES);
  git(project, 'rm', 'a.js');
  git(project, 'commit', '-m', 'two');
  writeFiles(project, { 'a.js': 'new\n' });

  expect(judgeIn(project, 'git reset --hard HEAD~1').verdict).toBe('deny');
  expect(judgeIn(project, 'git reset --hard HEAD').verdict).toBe('allow');
});

it('asks about the checkout that a command runs in', async () => {
  const main = createRepository(FILES);
  git(main, 'worktree', 'add', '../fix');
  git(main, 'worktree', 'add', '.trees/clean');
  const fix = writeFiles(join(main, '../fix'), { 'a.js': 'two\n' });
  const losing = [
    'git -C ../fix reset --hard',
    'cd ../fix && git restore a.js',
    'git worktree remove --force ../fix',
    'git worktree remove -f fix',
    'rm -rf ../fix',
    'git stash pop; git reset --hard',
  ];
  const harmless = ['cd ../fix && git push --force', 'git worktree remove --force .trees/clean', 'rm -rf .trees'];

  expect(listMisjudged(main, 'deny', losing)).toEqual([]);
  expect(listMisjudged(main, 'allow', [...harmless, 'echo two > ../fix/b.js'])).toEqual([]);
  expect(
    listMisjudged(fix, 'deny', ['cd ../shop && git push --force', 'rm -rf ../shop', 'rm -r ../shop/.git']),
  ).toEqual([]);
  expect(listMisjudged(fix, 'allow', ['git push --force', 'git -C ../shop reset --hard'])).toEqual([]);

  const judgeInServer = async (command: string): Promise<string> => {
    const call = { client: 'claude', session: '1', folder: main, tool: 'Bash', input: { command } } as const;
    return (await judgeCallInProject(call, { env: process.env })).decision.verdict;
  };
  expect(await judgeInServer('git -C ../fix reset --hard')).toBe('deny');
  expect(await judgeInServer('git reset --hard main')).toBe('allow');
});

it('asks about settings that git cannot restore', () => {
  const project = writeFiles(createRepository({ ...FILES, '.env.ci': 'A=1\n' }), {
    'node_modules/a': '',
    'notes/a': '',
  });
  const write = (): string =>
    judgeCall({ tool: 'Write', input: { file_path: join(project, '.env') } }, createLocalContext(project)).verdict;
  const losing = [
    'rm .env',
    'rm -f .env*',
    'echo A=1 > .env',
    'cp .env.example .env',
    'test -f .env && cp .env.example .env',
    '! [ -f .env ] || echo A=1 > .env',
    'if [[ -e .env ]]; then cp .env.example .env; fi',
    'if [ ! -f .env ]; then true; else cp .env.example .env; fi',
  ];
  expect(listMisjudged(project, 'allow', losing)).toEqual([]);
  expect(write()).toBe('allow');

  writeFiles(project, { '.env': 'KEY=1\n' });
  const harmless = [
    'rm -r notes .env.ci',
    'echo A=1 >> .env',
    '[ -f .env ] || cp .env.example .env',
    '[[ ! -f .env ]] && cp .env.example .env',
    'test -f .env && echo exists || cp .env.example .env',
    'if ! test -f .env; then cp .env.example .env; fi',
    'if [ -f .env ]; then cp .env .env.bak; fi; cp .env.example .env',
    'cp -n .env.example .env',
    'sed s/1/2/ .env > .env.tmp && mv .env.tmp .env',
  ];
  expect(listMisjudged(project, 'ask', losing)).toEqual([]);
  expect(listMisjudged(project, 'allow', harmless)).toEqual([]);
  expect(write()).toBe('ask');
  expect(judgeIn(project, 'git clean -fdX node_modules .env').verdict).toBe('deny');

  // This rule was the only one for such files before `delete-unsaved-work` existed.
  writeFiles(project, { 'mandate.rules.yaml': withVersion('deny: [discard-uncommitted-work]\nallow: [rm *]\n') });
  expect(judgeIn(project, 'rm .env')).toMatchObject({ verdict: 'deny', rule: 'discard-uncommitted-work' });
  const allowing = 'version: 2\nextends: built-in\nallow:\n  - { rule: delete-unsaved-work }\n';
  writeFiles(project, { 'mandate.rules.yaml': allowing });
  expect(judgeIn(project, 'rm .env')).toMatchObject({ verdict: 'deny', instead: expect.stringContaining('.env.bak') });
  writeFiles(project, { 'mandate.rules.yaml': `${allowing}  - { rule: discard-uncommitted-work }\n` });
  expect(judgeIn(project, 'rm .env').verdict).toBe('allow');
});
