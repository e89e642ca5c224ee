import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { compareVersions } from '../../../src/integrations/hook/launcher/record.ts';
import { CHECK_ANSWER, CHECK_COMMAND } from '../../../src/integrations/coding-judge/hook/check.ts';
import { BANK } from '../mcp/support/mcp-world.ts';
import { built } from '../../cli/support/built.ts';
import { HookHome } from './hook-home.ts';

const FORCED = 'git push --force origin main';
const RULE = 'rewrite-shared-branch';

/** Installs a copy of Mandate whose judge answers the test call with its version. */
async function install(home: HookHome, folder: string, version: string): Promise<void> {
  const source = dirname(dirname(await built()));
  rmSync(home.path(folder), { recursive: true, force: true });
  for (const name of ['bin', 'dist/cli', 'dist/chunks', 'docs/rules.schema.json'])
    cpSync(join(source, name), home.path(`${folder}/${name}`), {
      recursive: true,
      filter: (file) => !file.endsWith('.map'),
    });
  symlinkSync(join(source, 'node_modules'), home.path(`${folder}/node_modules`));
  home.write(`${folder}/package.json`, JSON.stringify({ name: 'mandate', type: 'module', version }));
  const judge = `${folder}/dist/cli/agent/hook-program.js`;
  home.write(judge, home.read(judge)?.replace(CHECK_ANSWER, `judge ${version}`) ?? '');
}

function link(home: HookHome, name: string, target: string): void {
  mkdirSync(dirname(home.path(name)), { recursive: true });
  rmSync(home.path(name), { force: true });
  symlinkSync(target, home.path(name));
}

async function run(home: HookHome, folder: string, ...args: string[]): Promise<string> {
  return (await execa(process.execPath, [home.path(`${folder}/bin/mandate.js`), ...args], home.place({}))).stdout;
}

async function findJudge(home: HookHome): Promise<string | undefined> {
  return /judge (\d[\d.]+)/.exec(await home.call(CHECK_COMMAND))?.[1];
}

it('follows upgrades by pnpm and npm and a moved package without init, and no older version', async () => {
  const home = new HookHome('.claude');
  const stored = (version: string): string => `global/.pnpm/mandate@${version}/node_modules/mandate`;
  await install(home, stored('1.9.0'), '1.9.0');
  await run(home, stored('1.9.0'), 'init', '--yes');
  const settings = home.read('home/.claude/settings.json');

  await install(home, stored('1.10.0'), '1.10.0');
  link(home, 'global/node_modules/mandate', home.path(stored('1.10.0')));
  expect(await findJudge(home)).toBe('1.10.0');
  expect(await run(home, stored('1.9.0'), 'init', '--yes')).toContain('keep using the newer Mandate 1.10.0');
  expect(await findJudge(home)).toBe('1.10.0');

  renameSync(home.path(stored('1.10.0')), home.path('moved'));
  expect(await home.call(FORCED)).toContain(RULE);
  await run(home, 'moved', '--version');
  await install(home, 'moved', '2.0.0');
  expect(await findJudge(home)).toBe('2.0.0');
  expect(home.read('data/judge/start.json')).toContain(home.path('moved'));
  expect(home.read('home/.claude/settings.json')).toBe(settings);

  rmSync(home.path('moved'), { recursive: true });
  link(home, 'bin/mandate', home.path(`${stored('1.9.0')}/bin/mandate.js`));
  expect(await findJudge(home)).toBe('2.0.0');
  expect(await run(home, stored('1.9.0'), 'init', '--yes')).toContain('downgraded from Mandate 2.0.0 to 1.9.0');
  expect(await findJudge(home)).toBe('1.9.0');
});

it('gives hooks without a launcher the current judge with the first command, and leaves their settings alone', async () => {
  const home = new HookHome('.claude');
  home.restoreRelease('0.3.0');
  const files = ['shop/.claude/settings.local.json', 'home/.codex/hooks.json'];
  const before = files.map((file) => home.read(file));

  await home.mandate(['--version']);

  for (const file of files) expect(await home.runHook(file, 'PreToolUse', home.message(FORCED))).toContain(RULE);
  expect(await home.runPlugin(FORCED)).toContain(RULE);
  expect(files.map((file) => home.read(file))).toEqual(before);
  expect(home.read('home/.claude/settings.json')).toBeUndefined();
  expect(home.read('data/judge/start.json')).toBeUndefined();
});

it.each(['0.9.0', '0.10.0'] as const)('is found by a hook of %s right after an upgrade', async (version) => {
  const home = new HookHome('.claude');
  home.restoreRelease(version);
  const settings = home.read('home/.claude/settings.json');

  await install(home, 'global/node_modules/mandate', '9.0.0');

  expect(await findJudge(home)).toBe('9.0.0');
  expect(await home.call(FORCED)).toContain(RULE);
  expect(home.read('home/.claude/settings.json')).toBe(settings);
});

it('starts hooks and wrapped servers when their Node is gone or broken, and an old one is first on the PATH', async () => {
  const home = new HookHome('.claude');
  home.write('shop/.mcp.json', JSON.stringify({ mcpServers: { bank: { command: process.execPath, args: [BANK] } } }));
  await home.init();
  await home.mandate(['mcp', 'wrap', '--yes']);
  home.write('bin/node', '#!/bin/sh\n[ "$1" = --version ] && echo v18.20.4');
  home.write('broken/node', '#!/bin/sh\nexit 134');
  link(home, 'home/.nvm/versions/node/v24.0.0/bin/node', process.execPath);
  const { command, args, env } = JSON.parse(home.read('shop/.mcp.json') ?? '').mcpServers.bank;
  const params = { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: { name: 'test', version: '1' } };
  const input = `${JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'initialize', params })}\n`;

  for (const node of ['gone/node', 'broken/node']) {
    home.write('data/judge/node', `${home.path(node)}\n`);
    expect(await home.call(FORCED)).toContain(RULE);
    home.write('data/judge/node', `${home.path(node)}\n`);
    const variables = { ...env, HOME: home.path('home'), PATH: home.path('bin') };
    expect(spawnSync(command, args, { cwd: home.project, env: variables, input, encoding: 'utf8' }).stdout).toContain(
      '"serverInfo"',
    );
    expect(home.read('data/judge/node')).toBe(`${process.execPath}\n`);
  }
});

it('orders versions by their numbers, with a prerelease before its release', () => {
  const ordered = ['0.9.0', '0.10.0-rc.2', '0.10.0-rc.10', '0.10.0', '1.0.0'];

  expect(ordered.toReversed().toSorted(compareVersions)).toEqual(ordered);
});
