import { chmodSync, existsSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { expect, it } from 'vitest';
import { HookHome } from './hook-home.ts';

const USERS = 'home/.claude/settings.json';
const PERSONAL = 'shop/.claude/settings.local.json';
const FORCED = 'git push --force origin main';
const RULE = 'rewrite-shared-branch';

/** Sends a command to a hook, from a session of Claude Code that has started in a folder. */
function send(home: HookHome, start: string, command: string, { file = USERS, cwd = start } = {}): Promise<string> {
  const message = { ...home.message(command), cwd: home.path(cwd) };
  return home.runHook(file, 'PreToolUse', message, { cwd, env: { CLAUDE_PROJECT_DIR: home.path(start) } });
}

it('leaves a project without init alone, even with a rules file, and starts no program there', async () => {
  const home = new HookHome('.claude', '.codex');
  home.git('init', '--quiet', 'blog');
  await home.init();
  await home.init(['--agent', 'codex'], { cwd: 'blog' });

  expect(await send(home, 'blog', `cd . && ${FORCED}`)).toBe('');
  expect(home.read('data/judge/calls.jsonl') ?? '').not.toContain('blog');
  home.write('data/judge/hook.cjs', `require('node:fs').writeFileSync('started', ''); process.exit(1);`);
  expect(await send(home, 'blog', FORCED)).toBe('');
  expect(await send(home, 'blog', 'cat shop.js shopping/list')).toBe('');
  expect(existsSync(home.path('blog/started'))).toBe(false);
  // A broken or deleted Mandate stops only the projects that rely on it.
  expect(await send(home, 'blog', 'cd . && ls')).toBe('');
  expect(await send(home, 'blog', 'cat src/shop/cart.js')).toBe('');
  expect(await send(home, 'blog', 'cd ../shop && ls')).toContain('mandate doctor');
  rmSync(home.path('data'), { recursive: true });
  expect(await send(home, 'blog', 'ls')).toBe('');
  expect(await send(home, 'shop', 'ls')).toContain('mandate uninstall');
});

it('applies in subfolders and worktrees, to a session from above, after a move, and until --undo', async () => {
  const home = new HookHome('.claude');
  home.git('init', '--quiet', 'blog');
  await home.init([], { cwd: 'blog' });
  await home.init();
  home.write('shop/web/a.js', '');
  home.git('-C', 'shop', 'commit', '--quiet', '--allow-empty', '-m', 'Start');
  home.git('-C', 'shop', 'worktree', 'add', '--quiet', '../fix');

  for (const start of ['shop/web', 'fix']) expect(await send(home, start, FORCED)).toContain(RULE);
  expect(await send(home, '.', FORCED, { cwd: 'shop' })).toContain(RULE);
  renameSync(home.path('shop'), home.path('my store'));
  expect(await send(home, 'my store', FORCED)).toContain(RULE);
  const escaped = `rm ${home.root}/my\\ store/mandate.rules.yaml`;
  expect(await send(home, 'home', escaped)).toContain('change-guardrails');
  await home.mandate(['init', '--undo'], { cwd: 'blog' });
  expect(await send(home, 'blog', FORCED)).toBe('');
  expect(await send(home, 'my store', FORCED)).toContain(RULE);
  await home.mandate(['init', '--undo'], { cwd: 'my store' });
  expect(home.read(USERS)).toBeUndefined();
});

it('does not take linked settings in a repository of dotfiles for the hook of that project', async () => {
  const home = new HookHome('.claude', '.gemini');
  home.git('init', '--quiet', 'dotfiles');
  const files = ['.claude/settings.json', '.gemini/settings.json'];
  for (const file of files) {
    home.write(`dotfiles/${file}`, '{ "theme": "dark" }');
    symlinkSync(home.path(`dotfiles/${file}`), home.path(`home/${file}`));
  }
  await home.init();
  const installed = files.map((file) => home.read(`home/${file}`));

  expect(await send(home, 'dotfiles', `cd ../shop && ${FORCED}`)).toContain(RULE);
  await home.init([], { cwd: 'dotfiles' });
  await home.mandate(['init', '--undo'], { cwd: 'dotfiles' });
  expect(files.map((file) => home.read(`home/${file}`))).toEqual(installed);
});

/** Gives `shop` a personal hook, and `team` a shared and a personal one, as read-only user settings do. */
async function installInProjects(): Promise<HookHome> {
  const home = new HookHome('.claude');
  home.git('init', '--quiet', 'team');
  home.write(USERS, '{}');
  chmodSync(home.path(USERS), 0o444);
  await home.init();
  await home.init(['--shared'], { cwd: 'team' });
  chmodSync(home.path(USERS), 0o644);
  return home;
}

it('judges each call once beside the hooks in projects, and replaces the personal one', async () => {
  const home = await installInProjects();
  home.write('team/web/a.js', '');
  const kept = [PERSONAL, 'team/.claude/settings.json'];
  const readCommand = (file: string): unknown => JSON.parse(home.read(file) ?? '').hooks.PreToolUse;
  const before = kept.map(readCommand);
  await home.init([], { cwd: 'team' });
  home.git('-C', 'shop', 'commit', '--quiet', '--allow-empty', '-m', 'Start');
  home.git('-C', 'shop', 'worktree', 'add', '--quiet', '../fix');

  expect(kept.map(readCommand)).toEqual(before);
  expect(home.read('team/.claude/settings.local.json')).toBeUndefined();
  expect(await send(home, 'team', FORCED, { file: 'team/.claude/settings.json' })).toContain(RULE);
  expect(await send(home, 'team', FORCED)).toBe('');
  expect(await send(home, 'team/web', FORCED)).toContain(RULE);
  expect(await send(home, 'fix', FORCED, { file: PERSONAL })).toContain(RULE);
  expect(await send(home, 'fix', FORCED, { cwd: 'team' })).toBe('');
  expect(await home.mandate(['status'])).toMatch(/^outdated +Claude Code: .*settings\.local\.json/m);

  expect(await home.init([], { cwd: 'fix' })).toMatch(/settings\.local\.json +will have its hook moved/);
  expect(home.read(PERSONAL)).toBeUndefined();
  expect(await send(home, 'shop', FORCED)).toContain(RULE);
});

it('keeps a personal hook if the settings of the user are faulty, and removes it with --undo', async () => {
  const home = await installInProjects();
  await home.init([], { cwd: 'team' });
  // Claude Code ignores the whole file.
  home.write(USERS, `// mine\n${home.read(USERS)}`);

  expect(await home.init([], { all: true })).toContain('it has a comment');
  expect(await home.mandate(['status'], { cwd: 'team' })).toContain('it has a comment');
  expect(await send(home, 'shop', FORCED, { file: PERSONAL })).toContain(RULE);
  await home.mandate(['init', '--undo']);
  expect(existsSync(home.path('shop/.claude'))).toBe(false);
  expect(home.read('shop/.git/info/exclude')).not.toContain('.claude');
});

it('puts the hook into the project if the settings of the user are read-only, and names other such files', async () => {
  const home = new HookHome('.claude', '.codex');
  for (const file of [USERS, 'home/.codex/hooks.json']) {
    home.write(file, '{}');
    chmodSync(home.path(file), 0o444);
  }

  expect(await home.init([], { all: true })).toContain('hooks.json: it is read-only');
  home.git('-C', 'shop', 'clean', '-fdq');
  expect(home.read(USERS)).toBe('{}');
  expect(await send(home, 'shop', FORCED, { file: PERSONAL })).toContain(RULE);
  await home.mandate(['init', '--undo']);
  expect(home.read(PERSONAL)).toBeUndefined();
});
