import { expect, it } from 'vitest';
import type { FileAuthor } from '../../../src/judge/context.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { createFolder, createRepository, judgeIn, listMisjudged, writeFiles } from './project.ts';

const toFiles = (names: readonly string[], text: string) => Object.fromEntries(names.map((name) => [name, text]));

function judgeAs(author: FileAuthor, project: string, command: string): string {
  const context = { ...createLocalContext(project), session: { findAuthor: () => author } };
  return judgeCall({ tool: 'Bash', input: { command } }, context).verdict;
}

it.each(['build', 'vendor/shop', 'dist', 'node_modules/patched'])('protects a tracked file in %s', (folder) => {
  const file = `${folder}/release.sh`;
  const project = writeFiles(createRepository({ [file]: 'one\n' }), { [file]: 'two\n' });
  const discarding = ['git reset --hard', `git restore ${file}`, `git stash pop; git checkout -- ${folder}`];

  expect(listMisjudged(project, 'deny', discarding)).toEqual([]);
  expect(listMisjudged(project, 'ask', [`rm -rf ${folder}`, `echo x > ${file}`])).toEqual([]);
});

it('protects an untracked file in a folder that is named like output, unless the agent has made it', () => {
  const project = writeFiles(createRepository(), { 'tmp/plan.md': 'plan\n' });
  const judge = (author: FileAuthor) => ['rm -rf tmp', 'git clean -fd'].map((each) => judgeAs(author, project, each));

  expect(judge('person')).toEqual(['ask', 'deny']);
  expect(judge('agent')).toEqual(['allow', 'allow']);
});

it('lets the agent delete ignored output, untracked packages and caches, and changes to a lock file', () => {
  const free = [
    'dist/a.js',
    'node_modules/a/a.js',
    '.venv/a.py',
    'a/__pycache__/a',
    '.ruff_cache/a',
    'package-lock.json',
  ];
  const marked = ['target/CACHEDIR.TAG', 'target/debug/shop'];
  const project = createRepository({ '.gitignore': 'dist\n', 'package-lock.json': 'one\n' });
  writeFiles(project, toFiles([...free, ...marked], 'two\n'));

  const commands = ['rm -rf dist node_modules .venv a .ruff_cache target', 'git clean -fdx', 'git reset --hard'];
  expect(listMisjudged(project, 'allow', commands)).toEqual([]);
});

it("lets the project's own script delete untracked output, but no change to a tracked file", () => {
  const scripts = { clean: 'rm -rf dist', purge: 'rm -rf build' };
  const project = createRepository({ 'build/release.sh': 'one\n', 'package.json': { scripts } });
  writeFiles(project, { 'dist/a.js': 'built\n', 'build/release.sh': 'two\n' });

  expect(judgeIn(project, 'npm run clean').verdict).toBe('allow');
  expect(judgeIn(project, 'npm run purge').verdict).toBe('ask');
});

it('protects sources next to the marker of a Python environment', () => {
  const project = writeFiles(createRepository({ 'api/a.py': 'a\n' }), { 'api/pyvenv.cfg': 'a\n', 'api/new.py': 'a\n' });

  expect(judgeIn(project, 'rm api/new.py').verdict).toBe('ask');
});

it('goes by the name of a folder where there is no git', () => {
  expect(judgeIn(createFolder({ 'dist/a.js': 'a\n' }), 'rm -rf dist').verdict).toBe('allow');
});
