import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { HookHome } from '../../integrations/hook/hook-home.ts';
import { BANK } from '../../integrations/mcp/support/mcp-world.ts';
import { withVersion } from '../../support/with-version.ts';

const HOOK = 'home/.claude/settings.json';
const RULES = 'shop/mandate.rules.yaml';
const TEXT = 'version: 2\nextends: built-in\ndeny: [make release, read: secret.txt]\n';

it('keeps the rules on after git stash and git clean, shows what has gone, and lets a person remove it', async () => {
  const home = new HookHome('.claude');
  const git = (...args: string[]): void => home.git('-C', 'shop', ...args);
  git('commit', '--quiet', '--allow-empty', '-m', 'one');
  const excluded = home.read('shop/.git/info/exclude');
  home.write(RULES, TEXT);
  await home.init();
  const read = { session_id: 's1', cwd: home.project, tool_name: 'Read', tool_input: { file_path: 'secret.txt' } };

  git('stash', '--quiet', '-u');
  git('clean', '-fdq');
  expect(home.read(RULES)).toBeUndefined();
  expect(await home.call('make release')).toContain('Denied by rule make release');
  expect(await home.runHook(HOOK, 'PreToolUse', read)).toContain('Denied by rule');
  expect(await home.call('mandate init --forget-rules')).toContain('change-guardrails');
  expect(await home.mandate(['judge', 'make release'])).toContain('Denied');

  git('worktree', 'add', '--quiet', '../fix');
  expect(await home.mandate(['status'], { cwd: 'fix' })).toMatch(/^hooks +installed for Claude Code/m);

  git('clean', '-fdxq');
  expect(await home.call('make release')).toContain('Denied by rule make release');
  rmSync(home.path(HOOK));
  const status = await home.mandate(['status']);
  expect(status).toContain(`the hook in ${home.path(HOOK)} is gone`);
  expect(status).toMatch(/mandate.rules.yaml is gone, so its allow rules no longer apply.*--forget-rules/);
  expect(await home.doctor()).toMatchObject({
    'hook claude': expect.stringMatching(/^fail: .* is gone/) as unknown,
    'rules file': expect.stringMatching(/^warn: .* is gone/) as unknown,
  });

  await home.init();
  expect(home.read(RULES)).toBe(TEXT);

  rmSync(home.path(RULES));
  expect(await home.mandate(['init', '--forget-rules'])).toContain('no longer apply');
  expect(await home.call('make release')).toBe('');
  expect(await home.mandate(['status'])).not.toContain('is gone');

  await home.mandate(['init', '--undo']);
  expect(home.read('shop/.git/info/exclude')).toBe(excluded);
  expect(await home.mandate(['status'])).not.toContain('is gone');
});

it('keeps the rules of an emptied file until a person restores or forgets them', async () => {
  const home = new HookHome('.claude');
  const read = { session_id: 's1', cwd: home.project, tool_name: 'Read', tool_input: { file_path: 'secret.txt' } };
  const fromOutside = { ...home.message('cd ../shop && make release'), cwd: home.path('home') };
  home.write(RULES, '# later\n');
  await home.init();
  home.write(RULES, TEXT);
  await home.call('ls');

  home.write(RULES, '# later\n');
  expect(await home.runHook(HOOK, 'PreToolUse', read)).toContain('Denied by rule');
  expect(await home.runHook(HOOK, 'PreToolUse', fromOutside, { cwd: 'home' })).toContain('Denied by rule');
  expect(await home.mandate(['judge', 'make release'])).toContain('Denied');
  expect(await home.mandate(['status'])).toContain('mandate.rules.yaml is empty');

  await home.init();
  expect(home.read(RULES)).toBe(`${TEXT}# later\n`);

  home.write(RULES, '');
  expect(await home.call('make release')).toContain('Denied by rule');
  await home.mandate(['init', '--forget-rules']);
  expect(await home.call('make release')).toBe('');
});

it('predicts the verdict on a wrapped tool from the rules of an emptied or deleted file', async () => {
  const home = new HookHome('.claude');
  const judge = async (): Promise<unknown> =>
    JSON.parse(await home.mandate(['judge', '--tool', 'bank/pay', '{}', '--json']));
  home.write('shop/.mcp.json', JSON.stringify({ mcpServers: { bank: { command: process.execPath, args: [BANK] } } }));
  home.write(RULES, withVersion('deny: [tool: bank/pay]'));
  await home.mandate(['mcp', 'wrap', '--yes']);
  await judge();

  home.write(RULES, '');
  expect(await judge()).toMatchObject({ verdict: 'deny' });
  rmSync(home.path(RULES));
  expect(await judge()).toMatchObject({ verdict: 'deny' });
});
