import { existsSync, rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findRunningHookServer } from '../../../src/integrations/hook/hook-server.ts';
import { BANK } from '../../integrations/mcp/support/mcp-world.ts';
import { HookHome } from '../../integrations/hook/hook-home.ts';

const USERS = 'home/.claude/settings.json';

it('undoes the hooks and wrapped settings of all projects, stops Mandate, and keeps the data', async () => {
  const home = new HookHome('.claude', '.copilot');
  const own = '{ "model": "opus" }\n';
  const servers = JSON.stringify({ mcpServers: { bank: { command: process.execPath, args: [BANK] } } });
  home.git('init', '--quiet', home.path('blog'));
  home.write(USERS, own);
  home.write('blog/.mcp.json', servers);
  await home.init();
  await home.init([], { cwd: 'blog' });
  await home.mandate(['mcp', 'wrap', '--yes'], { cwd: 'blog' });
  expect(await home.mandate(['dev', '--detach'])).toMatch(/export TEMPORAL_ADDRESS=127\.0\.0\.1:\d+/);

  const listed = await home.mandate(['uninstall'], { cwd: 'home', all: true });
  for (const text of [USERS, 'blog/.mcp.json', 'stop Mandate', '--yes']) expect(listed).toContain(text);
  expect(home.read(USERS)).not.toBe(own);
  const done = await home.mandate(['uninstall', '--yes'], { cwd: 'home' });

  expect(home.read(USERS)).toEqual(own);
  expect(home.read('blog/.mcp.json')).toEqual(servers);
  for (const file of ['blog/.claude/mandate/.gitignore', 'home/.copilot/hooks/mandate.json'])
    expect(home.read(file)).toBeUndefined();
  expect(findRunningHookServer(home.path('data/judge'))).toBeUndefined();
  for (const kept of ['data', 'shop/mandate.rules.yaml'])
    expect(done.split('Left in place')[1]).toContain(home.path(kept));
  expect(existsSync(home.path('data/temporal.db'))).toBe(true);
  expect(await home.mandate(['uninstall'], { cwd: 'home' })).toContain('Nothing to undo');
});

it('removes the hooks after the data folder was deleted, as their denial advises', async () => {
  const home = new HookHome('.claude', '.copilot', '.codex', '.gemini');
  await home.init();
  rmSync(home.path('data'), { recursive: true });
  expect(await home.call('ls')).toContain('mandate uninstall');

  await home.mandate(['uninstall', '--yes']);

  expect(await home.mandate(['uninstall'])).toContain('Nothing to undo');
  expect(home.read(USERS) ?? '').not.toContain('hook.sh');
  expect(existsSync(home.path('data'))).toBe(false);
});

it('announces only the removals that it makes', async () => {
  const home = new HookHome('.claude', '.codex');
  const [shared, broken] = ['shop/.claude/settings.json', 'home/.codex/hooks.json'];
  await home.init(['--shared']);
  home.git('-C', 'shop', 'add', '.');
  home.git('-C', 'shop', 'commit', '--quiet', '-m', 'Share the hook');
  home.write(broken, `${home.read(broken)}}`);

  const output = await home.mandate(['uninstall', '--yes']);

  const list = (step: RegExp): unknown[] => [...output.matchAll(step)].map(([, file]) => file);
  expect(list(/^ +remove the hook +(\S+)/gm)).toEqual([home.path(USERS)]);
  expect(list(/^ +keep the hook +(\S+)/gm)).toEqual([home.path(shared), home.path(broken)]);
  expect([USERS, shared, broken].filter((file) => home.read(file)?.includes('hook.sh'))).toEqual([shared, broken]);
});
