import { mkdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadRulesThroughCache } from '../../src/integrations/hook/cached-rules.ts';
import { listGone } from '../../src/cli/agent/check/gone.ts';
import { saveWrappedFile } from '../../src/config/mcp/wrapped.ts';
import { omitPersonalFiles } from '../../src/integrations/tasks/git/personal-files.ts';
import { getKeptPath } from '../../src/integrations/coding-judge/hook/kept-rules.ts';
import { createLocalContext } from '../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { loadHookRules } from '../../src/integrations/project-rules/hook-rules.ts';
import { createFolder, createRepository, git, writeFiles } from '../integrations/coding-judge/project.ts';
import { withVersion } from '../support/with-version.ts';

const FILE = 'mandate.rules.yaml';
const LINES = `mode: shadow
allow:
  - npm publish
  - { run: make mail, budget: { max: 3, per: 1d } }
deny:
  - make release
  - { tool: shop/refund, when: input.amount > 100 }
ask:
  - make deploy
`;
const WRAPPED = { mcpServers: { shop: { command: 'mandate', args: ['mcp', '--for', 'shop'] } } };

async function judge(folder: string, data: string, ...commands: readonly string[]): Promise<readonly string[]> {
  const { rules } = await loadRulesThroughCache(folder, join(data, 'judge'));
  return commands.map(
    (command) => judgeCall({ tool: 'Bash', input: { command } }, createLocalContext(folder), rules).verdict,
  );
}

it('keeps the restrictions of a stashed file, and ends its permissions', async () => {
  const [project, data] = [
    writeFiles(createRepository(), { [FILE]: withVersion(`${LINES}extends: none\n`) }),
    createFolder(),
  ];
  expect(await judge(project, data, 'npm publish', 'git commit -n')).toEqual(['allow', 'allow']);

  git(project, 'stash', '-u');
  const commands = ['make release', 'make deploy', 'make mail', 'npm publish', 'git commit -n', 'make'];
  expect(await judge(project, data, ...commands)).toEqual(['deny', 'ask', 'ask', 'ask', 'deny', 'allow']);
  const loaded = loadHookRules(project, data);
  expect(loaded).toMatchObject({ goneFile: join(project, FILE), rules: { isShadow: false } });
  expect(judgeTool({ tool: 'shop/refund', input: { amount: 101 } }, loaded).verdict).toBe('deny');
  expect(judgeTool({ tool: 'shop/refund', input: { amount: 1 } }, loaded).verdict).toBe('unmatched');

  git(project, 'worktree', 'add', '../fix');
  expect(await judge(join(project, '../fix'), data, 'make release')).toEqual(['deny']);

  git(project, 'stash', 'pop');
  expect(await judge(project, data, 'npm publish')).toEqual(['allow']);
});

it.each(['', ' \n\t\r\n', '# deny: [make release]\n', '\uFEFF', '---\n'])(
  'treats a file that was emptied to %j like a deleted one',
  (content) => {
    const [project, data] = [createFolder({ [FILE]: withVersion(LINES) }), createFolder()];
    const load = (): string => JSON.stringify(loadHookRules(project, data));
    load();
    rmSync(join(project, FILE));
    const deleted = load();

    writeFileSync(join(project, FILE), content);

    expect(load()).toEqual(deleted);
    expect(load()).toEqual(deleted);
  },
);

it('reports no loss for a file that has only ever had comments', () => {
  const [project, data] = [createFolder({ [FILE]: '# one' }), createFolder()];
  loadHookRules(project, data);

  expect(listGone(writeFiles(project, { [FILE]: '# two' }), data)).toEqual([]);
});

it("applies a branch's own file in place of the earlier one", async () => {
  const [project, data] = [createRepository({ [FILE]: withVersion('deny: [make one]') }), createFolder()];
  expect(await judge(project, data, 'make one')).toEqual(['deny']);

  git(project, 'switch', '-c', 'other');
  git(writeFiles(project, { [FILE]: withVersion('deny: [make two]') }), 'commit', '-am', 'two');
  expect(await judge(project, data, 'make one', 'make two')).toEqual(['allow', 'deny']);
});

it('adds the restrictions of a vanished file to the file further up', async () => {
  const files = { [FILE]: withVersion('deny: [make one]'), [`web/${FILE}`]: withVersion('deny: [make two]') };
  const [project, data] = [createRepository(files), createFolder()];
  const web = join(project, 'web');
  expect(await judge(web, data, 'make one', 'make two')).toEqual(['allow', 'deny']);

  rmSync(join(web, FILE));
  expect(await judge(web, data, 'make one', 'make two')).toEqual(['deny', 'deny']);
  expect(await judge(project, data, 'make two')).toEqual(['allow']);
});

it('gives a new project at the same path none of the old rules', async ({ skip }) => {
  const [project, data] = [createFolder({ [FILE]: withVersion('deny: [make one]') }), createFolder()];
  await judge(project, data);
  utimesSync(getKeptPath(project, join(data, 'judge')), 1e9, 1e9);
  rmSync(project, { recursive: true });
  mkdirSync(project);
  utimesSync(project, 1e9, 1e9);
  const { birthtimeMs } = statSync(project);
  if (birthtimeMs === 0) skip('this file system does not record when a folder was created');
  // The folder's last change must differ from its birth.
  while (statSync(project).ctimeMs === birthtimeMs) utimesSync(project, 1e9, 1e9);

  expect(await judge(project, data, 'make one')).toEqual(['allow']);
});

it('names each wrapped server that has gone', () => {
  const [project, data] = [
    createRepository({ '.mcp.json': { mcpServers: { shop: { command: 'shop' } } } }),
    createFolder(),
  ];
  const file = join(writeFiles(project, { '.mcp.json': WRAPPED }), '.mcp.json');
  const launch = { command: 'shop', args: [], env: {}, cwd: '.' };
  saveWrappedFile(data, {
    file,
    project,
    client: 'claude',
    servers: [{ name: 'shop', launch }],
    entries: {},
    before: '',
    after: '',
  });
  const list = (folder = project): string[] => listGone(folder, data).map(({ detail }) => detail);
  expect(list()).toEqual([]);

  git(project, 'worktree', 'add', '../fix');
  expect(list(join(project, '../fix'))).toEqual([expect.stringMatching(/fix\/.mcp.json is no longer wrapped$/)]);
  git(project, 'stash');
  expect(list()).toEqual([`shop in ${file} is no longer wrapped`]);
  rmSync(file);
  expect(list()).toEqual([`the wrapped server shop is gone from ${file}`]);
});

it('does not count the personal hook and wrapped servers among the changes to commit', () => {
  const hook = { '.claude/settings.local.json': 'sh /data/judge/hook.sh claude' };
  const project = writeFiles(createRepository(), { ...hook, '.mcp.json': WRAPPED });
  const names = ['.claude/', '.mcp.json', 'a.js'];

  expect(omitPersonalFiles(project, names)).toEqual(['a.js']);
  expect(omitPersonalFiles(writeFiles(project, { '.claude/notes.md': 'a' }), names)).toEqual(['.claude/', 'a.js']);
});
