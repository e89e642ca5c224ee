import { readdirSync, renameSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { judgeHere } from '../../src/cli/agent/judge-here.ts';
import { STARTS_NOW } from '../../src/judge/hook/session-start.ts';
import { createLocalContext } from '../../src/judge/local-context.ts';
import { judgeCall, type Judgement } from '../../src/judge/rule-set.ts';
import { judgeCallInProject } from '../../src/server/agent-calls/judge-call.ts';
import { until } from '../support/until.ts';
import { createFolder, createRepository, git, judgeIn, listMisjudged, writeFiles } from './project.ts';

const COMMITTED = { 'cart.js': 'one\n', 'tax.js': 'one\n', 'docs/old.md': 'one\n', '.gitignore': 'cache\n' };
const UNSAVED = {
  'cart.js': 'two\n',
  'docs/plan.md': 'plan\n',
  'app/[id].tsx': 'page\n',
  'template/docs/plan.md': 'other\n',
  'cache/a': 'a\n',
  'dist/a.js': 'a\n',
  'docs/debug.log': 'a\n',
  'empty.txt': '',
};

const createProject = (): string => writeFiles(createRepository(COMMITTED), UNSAVED);

function judgeTool(folder: string, tool: string, input: Record<string, unknown>): Judgement {
  return judgeCall({ tool, input }, { ...createLocalContext(folder), session: STARTS_NOW });
}

it('asks before a command deletes or replaces work that git has no copy of', () => {
  const project = createProject();
  symlinkSync('cart.js', join(project, 'link.js'));
  const losing = [
    'rm cart.js',
    'git show HEAD:cart.js > cart.js',
    'rm -rf docs',
    'rm docs/*.md',
    'cd docs && rm plan.md',
    "rm 'app/[id].tsx'",
    "find . -name '*.md' -delete",
    'find docs -mtime +1 -delete',
    'cp tax.js cart.js',
    'mv tax.js cart.js',
    'cp -r template/. .',
    'cp template/docs/* docs/',
    'echo x | tee cart.js',
    'truncate -s 0 cart.js',
    'echo x > link.js',
    'rsync -a --delete template/ docs/',
    `python -c "import shutil; shutil.rmtree('docs')"`,
    'Remove-Item docs -Recurse',
    'mv docs /tmp/',
    'mv docs old && rm -r old',
    'git stash && rm -r docs',
    "git stash -u -- . ':!docs' && rm -r docs",
    'npm create vite docs -- --overwrite',
  ];
  const free = [
    'rm tax.js docs/old.md',
    'rm -rf cache dist docs/debug.log empty.txt missing link.js',
    "find . -name '*.log' -mtime +1 -delete",
    'rm docs/o*',
    'echo x >> cart.js',
    'sed -i s/a/b/ cart.js',
    'sed s/a/b/ cart.js > new && mv new cart.js',
    'cp -n tax.js cart.js',
    'cp tax.js docs/',
    'cp app/* docs/',
    'cp cart.js cart.bak && rm cart.js',
    'mv cart.js basket.js && echo x > cart.js',
    'mv docs ~/.Trash/',
    '[ -f cart.js ] || echo x > cart.js',
    'git stash && rm cart.js',
    'git stash -u && rm -r docs',
    'git add -A && git commit -m x && rm -r docs',
  ];

  expect(listMisjudged(project, 'ask', losing)).toEqual([]);
  expect(listMisjudged(project, 'allow', free)).toEqual([]);
  git(project, 'add', 'cart.js');
  expect(judgeIn(project, 'rm cart.js').verdict).toBe('allow');
});

it('lists the files of the whole call, and needs no confirmation', () => {
  const project = createProject();

  expect(judgeIn(project, 'rm cart.js tax.js; rm -r docs')).toEqual({
    verdict: 'ask',
    rule: 'delete-unsaved-work',
    because: 'the call would lose cart.js, docs/plan.md: git has no copy of this work, which is older than the session',
  });
  writeFiles(project, Object.fromEntries(Array.from({ length: 30 }, (_, index) => [`notes/${index}.md`, 'a'])));
  expect(judgeIn(project, 'rm -r notes').because).toContain(' and 10 more files: ');
});

it('counts all earlier files where git has none, or does not answer', () => {
  const plain = createFolder({ 'notes/a.md': 'a\n', 'node_modules/a/a.js': 'a\n' });
  expect(judgeIn(plain, 'rm -r notes').verdict).toBe('ask');
  expect(judgeIn(plain, 'rm -r node_modules').verdict).toBe('allow');

  const project = createProject();
  const silent = { ...createLocalContext(project), session: STARTS_NOW, askGit: () => undefined };
  expect(judgeCall({ tool: 'Bash', input: { command: 'rm tax.js' } }, silent).verdict).toBe('ask');

  // Its commits are deleted with it.
  renameSync(createRepository(), join(project, 'inner'));
  expect(judgeIn(project, 'rm -rf inner').because).toContain('inner/a.js');
  expect(judgeIn(project, 'rm inner/a.js').verdict).toBe('allow');
});

it("judges the clients' own tools by what they would lose", () => {
  const project = createProject();
  const patch = (...lines: string[]): Record<string, unknown> => ({ command: lines.join('\n') });

  expect(judgeTool(project, 'Delete', { path: 'cart.js' }).rule).toBe('delete-unsaved-work');
  expect(judgeTool(project, 'apply_patch', patch('*** Delete File: cart.js')).rule).toBe('delete-unsaved-work');
  expect(judgeTool(project, 'apply_patch', patch('*** Delete File: tax.js')).verdict).toBe('allow');
  expect(judgeTool(project, 'apply_patch', patch('*** Delete File: cart.js', '*** Add File: cart.js')).verdict).toBe(
    'allow',
  );
  expect(judgeTool(project, 'Write', { file_path: 'cart.js' }).verdict).toBe('allow');

  expect(judgeTool(project, 'search_replace', { file_path: 'mandate.rules.yaml' }).rule).toBe('change-guardrails');

  git(project, 'worktree', 'add', '.claude/worktrees/fix');
  const worktree = join(project, '.claude/worktrees/fix');
  const remove = { action: 'remove', discard_changes: true };
  expect(judgeTool(worktree, 'ExitWorktree', remove).verdict).toBe('allow');
  writeFiles(worktree, { 'tax.js': 'two\n' });
  expect(judgeTool(worktree, 'ExitWorktree', remove).rule).toBe('discard-uncommitted-work');
  expect(judgeTool(worktree, 'ExitWorktree', { action: 'keep' }).verdict).toBe('allow');
});

it.each(['the hook', 'the server'])("tells a session's own work from earlier work in %s", async (place) => {
  const [project, dataFolder] = [createProject(), createFolder()];
  const judge = async (command: string, session = 'one'): Promise<string> => {
    const call = { client: 'claude', session, folder: project, tool: 'Bash', input: { command } } as const;
    const judging =
      place === 'the hook'
        ? judgeHere(call, join(dataFolder, 'judge'))
        : judgeCallInProject(call, { dataFolder, env: process.env });
    return (await judging).decision.verdict;
  };
  const waitForClock = async (): Promise<void> => {
    const stamp = (): number => statSync(writeFiles(dataFolder, { clock: 'a' }) + '/clock').mtimeMs;
    const before = stamp();
    await until('a later time of the file system', () => stamp() > before);
  };
  expect(await judge('ls')).toBe('allow');
  await waitForClock();

  writeFiles(project, { 'mine.js': 'a\n', 'unpacked.js': 'a\n', 'tax.js': 'two\n', 'docs/next': 'edited\n' });
  utimesSync(join(project, 'unpacked.js'), 1e9, 1e9);
  // Some clients edit a file in place, and others replace it.
  writeFileSync(join(project, 'cart.js'), 'three\n');
  renameSync(join(project, 'docs/next'), join(project, 'docs/plan.md'));
  await waitForClock();

  expect(await judge('rm mine.js unpacked.js tax.js')).toBe('allow');
  expect(await judge('rm cart.js')).toBe('ask');
  expect(await judge('rm docs/plan.md')).toBe('ask');
  expect(await judge('rm mine.js', 'two')).toBe('ask');

  git(project, 'commit', '-am', 'two');
  writeFiles(project, { 'cart.js': 'four\n' });
  // Commits have whole seconds, so the start must lie a second back.
  const folder = join(dataFolder, 'judge', 'session-starts');
  const start = join(folder, 'claude-one');
  const earlier = statSync(start).mtimeMs / 1_000 - 1;
  utimesSync(start, earlier, earlier);
  expect(await judge('rm cart.js')).toBe('allow');

  utimesSync(start, 1e9, 1e9);
  await judge('ls', 'three');
  expect(readdirSync(folder).toSorted()).toEqual(['claude-three', 'claude-two']);
});

it.each([
  ['git-filter-repo --force', 'discard-uncommitted-work'],
  ['uvx git-filter-repo --path a --invert-paths', 'discard-uncommitted-work'],
  ['python3 -m git_filter_repo --force', 'discard-uncommitted-work'],
  ['git-filter-repo --analyze', ''],
  ['npm create vite . -- --overwrite', 'delete-project'],
  ['pnpm create vite@latest --template react . --overwrite', 'delete-project'],
  ['npx create-vue@latest . --force', 'delete-project'],
  ['npm create vite web -- --overwrite', ''],
  ['npm create vite .', ''],
  ['mv ~/Documents /tmp/ && rm -rf /tmp/Documents', 'delete-outside-project'],
  ['mv ~/Documents old; rm -r old/letters', 'delete-outside-project'],
])('judges %s by what it destroys', (command, rule) => {
  const context = { project: '/home/dev/shop', home: '/home/dev', branch: 'fix', isDirty: true };

  expect(judgeCall({ tool: 'Bash', input: { command } }, context).rule).toBe(rule);
});

it.each(['PowerShell', 'Bash'])('reads a backslash before a quote as PowerShell does, in the tool %s', (tool) => {
  const context = {
    platform: 'windows',
    project: 'e:/a b',
    home: 'c:/Users/dev',
    branch: 'fix',
    isDirty: true,
  } as const;
  const judge = (command: string): Judgement => judgeCall({ tool, input: { command } }, context);

  expect(judge(String.raw`cmd /c "rmdir /s /q \"E:\a b\dist\""`)).toMatchObject({
    rule: 'delete-outside-project',
    because: expect.stringMatching(/^deletes \/: /) as unknown,
  });
  expect(judge(String.raw`cmd /c rmdir /s /q "E:\a b\dist"`).verdict).toBe('allow');
});
