import { chmodSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { STARTS_NOW } from '../../../src/integrations/coding-judge/session/log-call.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall, type Judgement } from '../../../src/integrations/coding-judge/rule-set.ts';
import { createFolder, createRepository, git, judgeIn, listMisjudged, writeFiles } from './project.ts';

const COMMITTED = { 'cart.js': 'one\n', 'tax.js': 'one\n', 'docs/old.md': 'one\n', '.gitignore': 'cache\ndist\n' };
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
    'diff tax.js cart.js; cp tax.js cart.js',
    'cat cart.js; echo x > new; mv new cart.js',
    'git show HEAD:cart.js > new && mv new cart.js',
    'head cart.js; echo x | tee cart.js',
    'test -f cart.js; cp tax.js cart.js',
    'mkdir docs; rm -r docs',
    'curl -sSo cart.js https://example.com/cart.js',
    'rsync -a template/ .',
    'git mv -f tax.js cart.js',
  ];
  const free = [
    'rm tax.js docs/old.md',
    'rm -rf cache dist docs/debug.log empty.txt missing link.js',
    "find . -name '*.log' -mtime +1 -delete",
    'rm docs/o*',
    'echo x >> cart.js',
    'sed -i s/a/b/ cart.js',
    'sed s/a/b/ cart.js > new && mv new cart.js',
    '{ echo x; cat cart.js; } | sort > new && mv new cart.js',
    'sort < cart.js | sponge cart.js',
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
    because: "the call would lose cart.js, docs/plan.md: git has no copy of this work, which is not the agent's own",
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

it('asks about data that git ignores, and not about caches and build output', () => {
  const data = ['db.sqlite3', 'infra/terraform.tfstate', 'data/raw/target.csv', 'notes.local.md', '.env.test', 'run'];
  const output = [
    'lib/a.js',
    'src/a.o',
    'src/b.js',
    'env/a.py',
    '.eslintcache',
    'cmake-build-debug/a',
    'test.db',
    'app',
  ];
  const scripts = { clean: 'rm -rf data', reset: 'rm db.sqlite3' };
  const ignored = [...data, ...output].map((name) => name.replace(/^(data|lib|env)\/.*/, '$1/'));
  const project = createRepository({
    '.gitignore': ignored.join('\n'),
    'src/b.ts': 'b\n',
    'package.json': { scripts },
  });
  writeFiles(project, Object.fromEntries([...data, ...output].map((name) => [name, 'a\n'])));
  writeFiles(project, { 'env/pyvenv.cfg': 'a\n', app: '\0', 'data/raw/other.csv': 'a\n' });
  for (const name of ['app', 'run']) chmodSync(join(project, name), 0o700);

  expect(
    judgeIn(project, `rm ${[...data, ...output].join(' ')}`)
      .because.match(/lose (.*?): /)?.[1]
      ?.split(', '),
  ).toEqual(data.toSorted());
  expect(listMisjudged(project, 'ask', ['rm -r data', 'git stash -u && : > db.sqlite3', 'npm run reset'])).toEqual([]);
  expect(listMisjudged(project, 'allow', ['npm run clean', 'git clean -fdX src lib env'])).toEqual([]);
  expect(judgeIn(project, 'git clean -fdX data').verdict).toBe('deny');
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
