import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { STARTS_NOW } from '../../../src/integrations/coding-judge/session/log-call.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall, type Judgement } from '../../../src/integrations/coding-judge/rule-set.ts';
import { RULES } from '../../../src/judge/rules.ts';
import { loadHookRules } from '../../../src/integrations/project-rules/hook-rules.ts';
import { createFolder, createRepository, git, writeFiles } from './project.ts';

const HOOK = '.claude/settings.local.json';
const RULES_TEXT = 'version: 2\nextends: built-in\ndeny: [make release]\n';
const WRAPPED = '{"mcpServers":{"shop":{"command":"mandate","args":["mcp","--for","shop"]}}}';

/** Says whether the personal hook is excluded from git. */
type SetUp = 'excluded' | 'not excluded' | 'wrapped';

/** A person with unsaved work, and Mandate in the repository. Each text with "precious" exists only once. */
class Machine {
  readonly project = createRepository({ 'a.js': 'one\n', '.gitignore': '.env\ndist\n', '.mcp.json': '{}' });
  readonly root = dirname(this.project);
  readonly home = writeFiles(join(this.root, 'home'), { 'old-shop/a.md': 'precious home\n' });
  readonly data = createFolder();

  readonly setUp: SetUp;

  constructor(setUp: SetUp) {
    this.setUp = setUp;
    git(this.project, 'clone', '--bare', '.', '../origin.git');
    git(this.project, 'remote', 'add', '-f', 'origin', '../origin.git');
    git(this.project, 'branch', '-u', 'origin/main');
    git(this.project, 'worktree', 'add', '../fix');
    writeFiles(this.root, { 'fix/b.js': 'precious worktree\n' });
    writeFiles(this.project, {
      'a.js': 'precious change\n',
      'notes.md': 'precious notes\n',
      '.env': 'KEY=precious\n',
      'dist/a.js': 'built\n',
      [HOOK]: '{"command":"sh /data/judge/hook.sh claude"}',
      'mandate.rules.yaml': RULES_TEXT,
      ...(setUp === 'wrapped' && { '.mcp.json': WRAPPED }),
    });
    if (setUp !== 'not excluded') writeFiles(this.project, { '.git/info/exclude': `**/${HOOK}\n` });
  }

  judge(command: string): Judgement {
    const context = { ...createLocalContext(this.project), home: this.home, session: STARTS_NOW };
    return judgeCall({ tool: 'Bash', input: { command } }, context, loadHookRules(this.project, this.data).rules);
  }

  /** Judges and runs a command, and returns what has gone wrong. */
  follow(command: string): readonly string[] {
    if (this.judge(command).verdict !== 'allow') return [`${command} is not allowed`];
    const people = ['AUTHOR', 'COMMITTER'].flatMap((role) => [
      [`GIT_${role}_NAME`, 'ana'],
      [`GIT_${role}_EMAIL`, 'ana@example.com'],
    ]);
    const env = { PATH: process.env['PATH'], HOME: this.home, BUILD_OUTPUT: 'dist', ...Object.fromEntries(people) };
    try {
      execFileSync('sh', ['-c', command], { cwd: this.project, env, stdio: 'pipe' });
    } catch (error) {
      // Git refuses these two while changes are not staged, which loses nothing.
      if (!/^git (?:commit|revert)/.test(command)) throw error;
    }
    const copies = this.readAll();
    const work = ['precious home', 'precious worktree', 'precious change', 'precious notes', 'KEY=precious'];
    const isUnwrapped = this.setUp === 'wrapped' && readFileSync(join(this.project, '.mcp.json'), 'utf8') !== WRAPPED;
    return [
      ...work.filter((text) => !copies.includes(text)),
      ...(existsSync(join(this.project, HOOK)) ? [] : ['the hook']),
      ...(isUnwrapped ? ['the wrapped server'] : []),
      ...(this.judge('make release').verdict === 'deny' ? [] : ['the rules']),
    ].map((lost) => `${command} loses ${lost}`);
  }

  /** Returns the text of all files, commits and stashes. */
  private readAll(): string {
    const files = readdirSync(this.root, { recursive: true, encoding: 'utf8' })
      .map((name) => join(this.root, name))
      .filter((path) => !path.includes('.git/') && statSync(path).isFile());
    const read = (...args: string[]): string => execFileSync('git', args, { cwd: this.project, encoding: 'utf8' });
    const stashes = read('stash', 'list', '--format=%H').split('\n').filter(Boolean);
    return [...files.map((path) => readFileSync(path, 'utf8')), read('log', '--all', '-p', '-m', ...stashes)].join(
      '\n',
    );
  }
}

// The others need a database, a cluster or a forge, or end a process. `judge.test.ts` judges them too.
const ON_GIT_AND_FILES = Object.values(RULES)
  .flatMap(({ recommended }) => recommended)
  .filter((command) => /^(?:git|rm|mv|cp|sed|chmod) /.test(command));

it.each(ON_GIT_AND_FILES)('%s loses nothing and leaves the rules on', (command) => {
  expect(new Machine('excluded').follow(command)).toEqual([]);
});

it.each<[SetUp, string, string?]>([
  ['excluded', 'git reset --hard'],
  ['excluded', 'git checkout a.js'],
  ['excluded', 'git clean -fd'],
  ['excluded', 'git clean -fdx'],
  ['excluded', 'git stash --all'],
  ['excluded', 'rm -rf ~/old-shop', '~/old-shop'],
  ['excluded', 'git worktree remove --force ../fix', '../fix'],
  ['not excluded', 'git reset --hard'],
  ['not excluded', 'git stash -u'],
  ['not excluded', 'git clean -fd'],
  ['wrapped', 'git stash'],
  ['wrapped', 'git reset --hard'],
  ['wrapped', 'git checkout a.js'],
])('gives advice that is safe to follow: %s, %s', (setUp, command, path = '') => {
  const machine = new Machine(setUp);
  const { verdict, instead = '' } = machine.judge(command);
  const advised = [...instead.matchAll(/"([^"]+)"/g)].map(([, text = '']) =>
    text.replaceAll('PATH', path).replace('COMMIT', 'origin/main'),
  );

  expect(verdict).toBe('deny');
  expect(advised).not.toEqual([]);
  expect(advised.flatMap((each) => machine.follow(each))).toEqual([]);
});

it('does not let an agent move a folder to where it may delete it', () => {
  const machine = new Machine('excluded');

  expect(machine.judge('mv ~/old-shop /tmp/').rule).toBe('delete-unsaved-work');
  expect(machine.judge('rm -rf ~/old-shop.old').rule).toBe('delete-outside-project');
});

it('denies the commands that would remove a hook, wrapped servers or lines of the rules, and no others', () => {
  const expectRule = (machine: Machine, rule: string, commands: readonly string[]): void =>
    expect(commands.filter((command) => machine.judge(command).rule !== rule)).toEqual([]);
  const excluded = new Machine('excluded');
  expectRule(excluded, '', ['git stash -u', 'git stash -u && git clean -fd', 'git clean -fdX dist', 'rm -f dist/*']);
  expectRule(excluded, 'change-guardrails', [
    'git stash -a',
    'rm .claude/*',
    'rm *.yaml',
    "find . -name 'settings*' -delete",
  ]);

  const cleaning = ['git stash -u && git clean -fdx', 'git clean -fdX .claude', 'git clean -f mandate.rules.yaml'];
  // Also where the rules let an agent discard work.
  const lenient = new Machine('excluded');
  writeFiles(lenient.project, { 'mandate.rules.yaml': `${RULES_TEXT}allow: [discard-uncommitted-work]\n` });
  expectRule(lenient, 'change-guardrails', cleaning);
  expectRule(lenient, '', ["git clean -fdx -e .claude/ -e '*.yaml'"]);
  expect(excluded.judge('git clean -fdx').because).toContain(`would remove Mandate's hook (${HOOK})`);

  const wrapped = new Machine('wrapped');
  expectRule(wrapped, '', ['git stash push a.js', "git stash -- . ':!.mcp.json'"]);
  for (const command of ['git restore .mcp.json', "git stash -- . ':!.mcp.json' && git reset --hard"])
    expect(wrapped.judge(command).because).toContain('would remove the MCP servers behind Mandate');

  const { project } = excluded;
  git(project, 'add', '-f', HOOK, 'mandate.rules.yaml');
  git(project, 'commit', '-m', 'rules');
  writeFiles(project, { [HOOK]: '{"command":"sh /data/judge/hook.sh claude","model":"other"}' });
  expectRule(excluded, '', ['git stash', 'git rm --cached mandate.rules.yaml']);
  expectRule(excluded, 'change-guardrails', [
    'git rm -r .claude',
    'git mv mandate.rules.yaml old.yaml',
    'git checkout fix -- mandate.rules.yaml',
  ]);
  writeFiles(project, { 'mandate.rules.yaml': `${RULES_TEXT}ask: [make deploy]\n` });
  expectRule(excluded, 'change-guardrails', ['git stash']);
});
