import { mkdirSync } from 'node:fs';
import Sqlite from 'libsql';
import { expect, it } from 'vitest';
import { openStore } from '../../src/store/open.ts';
import { writeMigratedSqlite } from '../support/migrated-sqlite.ts';
import { openOn } from '../support/requests.ts';
import { HookHome } from '../integrations/hook/hook-home.ts';
import { withVersion } from '../support/with-version.ts';

it('reports a missing hook only in a project that uses hooks', async () => {
  const home = new HookHome('.claude', '.copilot');
  home.git('init', '--quiet', home.path('bot'));
  home.write('bot/mandate.rules.yaml', withVersion('ask:\n  - tool: refund\n'));

  const before = await home.mandate(['status'], { cwd: 'bot' });
  await home.init();
  const besideHooks = await home.mandate(['status'], { cwd: 'bot' });
  home.write('home/.copilot/hooks/mandate.json', '{}');

  expect(before).toMatch(/^rules +.*bot.mandate\.rules\.yaml$/m);
  expect(before + besideHooks).not.toContain('not governed');
  expect(await home.mandate(['status'])).toMatch(/^not governed +Copilot.* is gone; run: mandate init/m);
});

it('reports no failing hook in a project that has only rules for tools', async () => {
  const home = new HookHome('.claude');
  home.write('shop/mandate.rules.yaml', withVersion('ask:\n  - tool: refund\n'));

  const checks = JSON.parse(await home.mandate(['doctor', '--json'])) as { check: string; status: string }[];

  expect(checks.filter(({ status }) => status === 'fail')).toEqual([]);
  expect(checks.map(({ check }) => check)).toContain('coding agents');
});

it('tells a working hook of another version from one that judges no calls', async () => {
  const home = new HookHome('.claude');
  await home.init();
  const file = 'home/.claude/settings.json';
  const settings = JSON.parse(home.read(file) ?? '');
  const script = home.path('data/judge/hook.sh');

  settings.hooks.PreToolUse[0].hooks[0].command = `sh ${script} claude`;
  home.write(file, JSON.stringify(settings));
  const older = await home.mandate(['status']);
  const checks = JSON.parse(await home.mandate(['doctor', '--json']));
  delete settings.hooks.PreToolUse;
  home.write(file, JSON.stringify(settings));
  const onlyEvents = await home.mandate(['status']);

  expect(older).toMatch(/^hooks +installed for Claude Code/m);
  expect(older).toMatch(/^outdated +Claude Code: .*mandate init/m);
  expect(older).not.toContain('not governed');
  expect(checks).toContainEqual(expect.objectContaining({ check: 'hook claude', status: 'warn' }));
  expect(onlyEvents).toMatch(/^not governed +Claude Code/m);
});

it('warns of an approver who does not exist, and names the open requests that wait for her', async () => {
  const home = new HookHome();
  home.write('shop/mandate.rules.yaml', withVersion('ask:\n  - { tool: refund, approvers: [lea] }\n'));
  const rules = await home.mandate(['rules']);
  mkdirSync(home.path('data'), { recursive: true });
  await writeMigratedSqlite(home.path('data/mandate.db'));
  const store = await openStore({ file: home.path('data/mandate.db') });
  await store.principals.add(
    { id: 'ana', kind: 'person', groups: [], email: null },
    { by: 'ana', time: new Date().toISOString() },
  );
  await openOn(store, { title: 'Refund 90', approvers: [{ id: 'lea' }] });
  await openOn(store, { title: 'Refund 80', approvers: [{ id: 'lea' }, { id: 'ana' }] });
  await store.close();

  const status = await home.mandate(['status']);

  expect(rules).toMatch(/Warning: mandate.rules.yaml:2: there is no user "lea"/);
  expect(status).toMatch(/^problem +line 2: there is no user "lea"/m);
  expect(status).toMatch(/^too few approvers +Refund 90 .*mandate people invite lea$/m);
  expect(status).not.toMatch(/Refund 80 .*no user/);
});

it('reports an error of the count of unused approvals', async () => {
  const home = new HookHome();
  mkdirSync(home.path('data'), { recursive: true });
  await writeMigratedSqlite(home.path('data/mandate.db'));
  const database = new Sqlite(home.path('data/mandate.db'));
  database.exec('drop table later_calls');
  database.close();

  expect(await home.mandate(['status'])).toMatch(/^error +.*later_calls/m);
});
