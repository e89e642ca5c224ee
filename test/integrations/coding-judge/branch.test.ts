import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createExampleContext } from '../../../src/integrations/coding-judge/corpus.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { parseRulesFile } from '../../../src/rules/file.ts';
import { judgeCallInProject } from '../../../src/server/agent-calls/judge-call.ts';
import { createRepository, git, judgeIn, listMisjudged } from './project.ts';

const ON_MAIN = "branch == 'main'";
const NO_COMMITS = { deny: [{ run: 'git commit', when: ON_MAIN, because: 'main is protected' }] };

function parse(rules: object) {
  return parseRulesFile('rules', JSON.stringify({ version: 2, extends: 'none', ...rules })).rules;
}

function judgeOn(branch: string, command: string, rules: object = NO_COMMITS, tool = 'Bash') {
  return judgeCall({ tool, input: { command } }, createExampleContext({ context: { branch } }), parse(rules));
}

describe('the branch of a command', () => {
  it.each([
    ['main', 'git switch fix && git add . && git commit'],
    ['main', 'git checkout -b fix origin/main 2>&1 && (cd src; git commit)'],
    ['main', "git checkout -t origin/fix && bash -c 'git commit'"],
    ['main', 'git switch typo; NAME=fix; git switch -c "$NAME" && git commit'],
    ['main', 'git worktree add -b fix ../fix && cd ../fix && git commit'],
    ['main', 'for name in a b; do git switch $name && git commit; done'],
    ['fix', 'git commit && git switch main'],
    ['fix', 'ssh build git switch main && git commit'],
    ['fix', 'git checkout main -- a.js; git checkout -p main; git commit'],
    ['fix', 'git -C ../other switch main; git commit'],
  ])('is certainly not main, starting on %s: %s', (branch, command) => {
    expect(judgeOn(branch, command).verdict).toBe('allow');
  });

  it.each([
    ['main', 'git commit && git switch fix && git commit'],
    ['main', 'git -C ../other switch fix && git commit'],
    ['main', 'git checkout fix -- a.js && git commit'],
    ['fix', 'git commit && git switch main && git commit'],
    ['fix', 'git checkout -B main && git commit'],
  ])('is main, starting on %s: %s', (branch, command) => {
    expect(judgeOn(branch, command)).toMatchObject({ verdict: 'deny', because: 'main is protected' });
  });

  it.each([
    'git switch b; git commit',
    'git switch b\ngit commit',
    'git switch b || git commit',
    'git switch b && ls || true && git commit',
    'true || git switch b && git commit',
    '! git switch b && git commit',
    'git switch b | cat && git commit',
    'git switch b | git commit',
    'git switch b & git commit',
    '(git switch b; true) && git commit',
    'echo $(git switch b) && git commit',
    'find . -exec git switch b \\; && git commit',
    'while true; do git commit; git switch main; done',
    'git switch - && git commit',
    'git switch "$NAME" && git commit',
    'git checkout $(git branch --show-current) && git commit',
    'git switch --detach b && git commit',
    'git checkout origin/main && git commit',
    'git branch -M main && git commit',
    'git rebase origin/main main && git commit',
    'gh pr checkout 7 && git commit',
    'gh pr merge --delete-branch && git commit',
    'git -C "$REPO" switch main && git commit',
    'cd "$REPO" && git commit',
    'GIT_DIR=../other/.git git commit',
    'ssh build git commit',
    'for d in */; do git -C $d commit; done',
    "git submodule foreach 'git commit'",
    'find . -name .git -execdir git commit \\;',
  ])('is missing, so the denial applies: %s', (command) => {
    expect(judgeOn('fix', command)).toMatchObject({
      verdict: 'deny',
      because: "Mandate can't tell which branch the call would run on, so the rule applies: main is protected",
      instead: expect.stringContaining('separate call'),
    });
  });

  it.each([
    ['git switch fix && git commit', 'allow'],
    ['git switch fix; git commit', 'deny'],
  ])('follows PowerShell: %s', (command, verdict) => {
    expect(judgeOn('main', command, NO_COMMITS, 'PowerShell').verdict).toBe(verdict);
  });
});

describe('a condition', () => {
  it('allows nothing while the branch is missing', () => {
    const rules = { ask: ['make deploy'], allow: [{ run: 'make deploy', when: "branch.startsWith('preview/')" }] };

    expect(judgeOn('main', 'git switch preview/a && make deploy', rules).verdict).toBe('allow');
    expect(judgeOn('main', 'git switch preview/a; make deploy', rules).verdict).toBe('ask');
  });

  it('needs no branch if its other part is false', () => {
    const rules = { deny: [{ run: 'git commit', when: `${ON_MAIN} && input.command.contains('wip')` }] };

    expect(judgeOn('main', 'git switch -; git commit', rules).verdict).toBe('allow');
  });

  it.each(['deploy', 'github/push_files', 'mcp__git__git_commit'])('is invalid for %s, which has no branch', (tool) => {
    expect(() => parse({ deny: [{ tool, when: ON_MAIN }] })).toThrow('write input.branch');
  });

  it('suggests quotes for a bare name', () => {
    expect(() => parse({ deny: [{ run: 'git commit', when: 'branch == main' }] })).toThrow("quotes, as in 'main'");
  });

  it('can name the item of a loop "branch"', () => {
    const rules = parse({ deny: [{ tool: 'git/push', when: `input.branches.exists(branch, ${ON_MAIN})` }] });
    const judge = (branches: string[]) =>
      judgeCall({ tool: 'mcp__git__push', input: { branches } }, createExampleContext({}), rules).verdict;

    expect(judge(['fix'])).toBe('allow');
    expect(judge(['main'])).toBe('deny');
  });
});

describe('in a real repository', () => {
  function createProject(rules: object = NO_COMMITS): string {
    const project = createRepository({ 'mandate.rules.yaml': { version: 2, ...rules }, Makefile: '', 'src/a.js': '' });
    git(project, 'worktree', 'add', '-b', 'fix', 'tree');
    return project;
  }

  it('tells branches from deleted files, tags and a detached HEAD', () => {
    const project = createProject();
    git(project, 'branch', 'v2.1');
    git(project, 'tag', 'stable');
    rmSync(join(project, 'Makefile'));
    const judgeAfter = (name: string) => judgeIn(project, `git checkout ${name} && git commit`).verdict;

    expect(['v2.1', 'only-remote', 'Makefile', 'stable'].map(judgeAfter)).toEqual(['allow', 'allow', 'deny', 'deny']);
    git(project, 'switch', '--detach');
    expect(judgeIn(project, 'git commit').verdict).toBe('deny');
  });

  it('knows the branch that a stopped rebase will update', () => {
    const project = createProject();
    const folders = [project, join(project, 'tree')];
    for (const folder of folders) expect(() => git(folder, 'rebase', '--root', '--exec', 'false')).toThrow('false');

    expect(folders.map((folder) => judgeIn(folder, 'git commit --amend'))).toMatchObject([
      { because: 'main is protected' },
      { verdict: 'allow' },
    ]);
  });

  it('follows a command into another checkout', () => {
    const project = createProject();
    const tree = join(project, 'tree');
    symlinkSync('../src', join(tree, 'link'));

    expect(listMisjudged(project, 'allow', ['cd tree && git commit', 'git -C tree commit'])).toEqual([]);
    expect(
      listMisjudged(tree, 'deny', [
        'git -C .. commit',
        'cd link && git commit',
        'cd $(git rev-parse --git-common-dir)/.. && git commit',
      ]),
    ).toEqual([]);
  });

  it('loses the branch if a move to another checkout may be skipped', () => {
    const project = createProject();
    const skippable = [
      'make && cd tree; git commit',
      'if make; then cd tree; fi; git commit',
      'cd tree/typo; git commit',
    ];
    const certain = [
      'make && cd tree && git commit',
      'cd tree; make && cd src; git commit',
      `make && cd src; cd ${project}/tree && git commit`,
    ];

    expect(listMisjudged(project, 'deny', skippable)).toEqual([]);
    expect(listMisjudged(project, 'allow', certain)).toEqual([]);
  });

  it('gives a file the branch of its own checkout', () => {
    const rules = { deny: [{ write: '*.js', when: ON_MAIN }] };
    const project = createProject(rules);
    const edit = (path: string) =>
      judgeCall({ tool: 'Edit', input: { file_path: path } }, createLocalContext(project), parse(rules)).verdict;

    expect(['src/a.js', 'tree/src/a.js'].map(edit)).toEqual(['deny', 'allow']);
    expect(listMisjudged(project, 'allow', ['rm tree/src/a.js', 'git switch -c b && rm src/a.js'])).toEqual([]);
    expect(judgeIn(join(project, 'tree'), 'echo > ../src/a.js').verdict).toBe('deny');
  });

  it('notices a switch while a call waits for approval', async () => {
    const folder = createProject({ ...NO_COMMITS, ask: ['git commit'] });
    git(folder, 'switch', '-c', 'other');
    const call = { client: 'claude', session: 's', folder, tool: 'Bash', input: { command: 'git commit' } } as const;
    const { decision, judgeAgain } = await judgeCallInProject(call, {});
    git(folder, 'switch', 'main');

    expect(decision.verdict).toBe('ask');
    expect((await judgeAgain()).verdict).toBe('deny');
  });
});
