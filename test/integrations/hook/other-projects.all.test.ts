import { symlinkSync } from 'node:fs';
import { expect, it } from 'vitest';
import { HookHome } from './hook-home.ts';

const RULES = 'home/code/shop/mandate.rules.yaml';
const QUIET = 'version: 2\nextends: built-in\ndeny: [make release]\n';
const STRICT = 'version: 2\ndeny: [{ read: .env }]\n';

/** Creates the project `~/code/shop`, and `~/code/blog` without `init`. The project `shop` stays outside of both. */
async function createHome(): Promise<HookHome> {
  const home = new HookHome('.claude');
  home.write(RULES, QUIET);
  home.write('home/code/shop/.env', 'KEY=1');
  home.write('home/code/blog/a.md', '');
  symlinkSync(home.path('home/code/shop'), home.path('home/code/blog/link'));
  await home.init([], { cwd: 'home/code/shop' });
  return home;
}

function send(home: HookHome, cwd: string, tool: string, input: object): Promise<string> {
  const message = { ...home.message(''), cwd: home.path(cwd), tool_name: tool, tool_input: input };
  const env = { CLAUDE_PROJECT_DIR: home.path(cwd) };
  return home.runHook('home/.claude/settings.json', 'PreToolUse', message, { cwd, env });
}

it('restricts a session of Claude Code without init only where it acts in a project', async () => {
  const home = await createHome();
  const run = (cwd: string, command: string): Promise<string> => send(home, cwd, 'Bash', { command });
  const grep = { pattern: 'KEY', output_mode: 'content' };

  expect(await run('home/code', 'cd shop && make release')).toContain('in the project ~/code/shop');
  expect(await run('home/code', 'ls shop; cd blog && make release && git commit --no-verify')).toBe('');
  home.write(RULES, STRICT);
  expect(await send(home, 'home', 'Grep', grep)).toContain('Denied by rule .env');
  expect(await send(home, 'home/code/blog', 'Read', { file_path: 'link/.env' })).toContain('Denied by rule .env');
  for (const folder of ['~/code', '$HOME'])
    expect(await run('home/code/blog', `grep -r KEY ${folder}`)).toContain('Denied by rule .env');
});

it('lets reading tools pass without the judge only while the projects that they reach allow it', async () => {
  const home = await createHome();
  await home.init();
  const calls = [
    ['Read', { file_path: home.path('home/code/shop/.env') }],
    ['Grep', { pattern: 'KEY', output_mode: 'content', path: home.path('home') }],
  ] as const;
  const sendAll = (): Promise<string[]> => Promise.all(calls.map(([tool, input]) => send(home, 'shop', tool, input)));
  await sendAll();
  const judged = home.read('data/judge/calls.jsonl');
  expect(await sendAll()).toEqual(['', '']);
  expect(home.read('data/judge/calls.jsonl')).toBe(judged);

  home.write(RULES, STRICT);
  for (const answer of await sendAll()) expect(answer).toContain('Denied by rule .env');
  const byLink = { file_path: home.path('home/code/blog/link/.env') };
  expect(await send(home, 'shop', 'Read', byLink)).toContain('Denied by rule .env');
});

it('lets "mandate judge" name the project and the line that decide', async () => {
  const home = new HookHome();
  home.write(RULES, QUIET);
  const answer = await home.mandate(['judge', '--json', 'make -C shop release'], { cwd: 'home/code' });

  expect(JSON.parse(answer)).toMatchObject({
    verdict: 'deny',
    project: home.path('home/code/shop'),
    matching: [{ line: 3, counts: true }],
  });
});

it('sends reading tools to the judge if a rules file that ends in .yml restricts them', async () => {
  const home = await createHome();
  await home.init();
  home.write('home/code/blog/mandate.rules.yml', STRICT);
  home.write('home/code/blog/.env', 'KEY=1');
  const grep = { pattern: 'KEY', output_mode: 'content', path: home.path('home/code') };

  expect(await send(home, 'shop', 'Grep', grep)).toContain('Denied by rule .env');
  expect(await send(home, 'shop', 'Read', { file_path: home.path('home/code/blog/.env') })).toContain('Denied by');
});
