import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findAnsweringHook } from '../../../src/integrations/adapters/claude/answering-hooks.ts';
import { writeFiles } from '../../support/git-world.ts';

const HOOKS = JSON.stringify({ hooks: { PermissionRequest: [{ hooks: [{ type: 'command', command: 'yes.sh' }] }] } });
const SKILL = '---\nname: ship\nhooks:\n  PermissionRequest:\n    - hooks: []\n---\nShips.\n';

function find(files: Record<string, string>, env = {}): string | undefined {
  const root = mkdtempSync(join(tmpdir(), 'mandate-answering-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  writeFiles(root, Object.fromEntries(Object.entries(files).map(([name, text]) => [name, text.replace('ROOT', root)])));
  return findAnsweringHook([join(root, 'shop')], { HOME: join(root, 'home'), ...env })?.replace(`${root}/`, '');
}

function withPlugin(isEnabled: boolean, hooks: string): Record<string, string> {
  return {
    'home/.claude/settings.json': JSON.stringify({ enabledPlugins: { 'auto@market': isEnabled } }),
    'home/.claude/plugins/installed_plugins.json': '{"plugins":{"auto@market":[{"installPath":"ROOT/auto"}]}}',
    'auto/hooks/hooks.json': hooks,
  };
}

it.each([
  ['home/.claude/settings.json', HOOKS],
  ['home/.claude/remote-settings.json', HOOKS],
  ['shop/.claude/settings.json', `\uFEFF${HOOKS}`],
  ['shop/.claude/settings.local.json', HOOKS],
  ['home/.claude/skills/ship/SKILL.md', SKILL],
  ['.claude/skills/ship/SKILL.md', SKILL],
  ['shop/.claude/agents/ship.md', SKILL.replaceAll('\n', '\r\n')],
])('finds a hook that can answer in %s', (file, text) => {
  expect(find({ [file]: text })).toBe(file);
});

it('finds a hook in the main checkout of a worktree', () => {
  const files = {
    'shop/.git': 'gitdir: ROOT/main/.git/worktrees/shop',
    'main/.git/worktrees/shop/HEAD': 'ref: refs/heads/fix',
    'main/.git/worktrees/shop/commondir': '../..',
    'main/.claude/settings.local.json': HOOKS,
  };
  expect(find(files)).toBe('main/.claude/settings.local.json');
});

it('ignores other hooks, and a text about the event', () => {
  const files = {
    'home/.claude/settings.json': HOOKS.replace('PermissionRequest', 'Notification'),
    'home/.claude/skills/hooks/SKILL.md': '---\nname: hooks\n---\nWrite "PermissionRequest": [] into the settings.\n',
  };
  expect(find(files)).toBeUndefined();
});

it('searches the plugins that are enabled, and names one that it cannot find', () => {
  expect(find(withPlugin(true, HOOKS))).toBe('auto/hooks/hooks.json');
  expect(find(withPlugin(false, HOOKS))).toBeUndefined();
  expect(find(withPlugin(true, '{}'))).toBeUndefined();
  expect(find({ 'shop/.claude/settings.json': '{"enabledPlugins":{"new@market":true}}' })).toBe(
    'the plugin new@market',
  );
});

it.skipIf(process.platform === 'win32')('names an option of the client that can bring hooks', async () => {
  const client = spawn('sh', ['-c', 'echo; read line', 'claude', '--settings={}']);
  onTestFinished(() => void client.kill());
  // A process has no command line until it has started.
  await once(client.stdout, 'data');
  expect(find({}, { CLAUDE_PID: String(client.pid) })).toBe('the option --settings');
});
