import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { judgeHere } from '../../../src/integrations/hook/judge-here.ts';
import { placeCall } from '../../../src/config/session-project.ts';
import type { HookCall } from '../../../src/integrations/coding-judge/hook/message.ts';
import { createFolder, git, writeFiles } from './project.ts';
import { withVersion } from '../../support/with-version.ts';

const RULES = 'mandate.rules.yaml';
const START = 'version: 2\nextends: built-in\n';
const SHOP = `${START}deny:
  - make release
  - npm publish
  - git tag
  - ./ship.sh
  - docker compose down
  - cat docs/plan.md
  - { read: .env }
  - { write: migrations/** }
  - { tool: git/git_reset }
`;

type Given = string | Pick<HookCall, 'tool' | 'input'>;

/** A home folder with the projects `code/shop` and `code/blog`. `mandate init` has run in the first. */
class Home {
  readonly root = createFolder({
    [`code/shop/${RULES}`]: withVersion(SHOP),
    'code/shop/.env': 'KEY=1',
    'code/shop/migrations/1.sql': 'select 1',
    'code/shop/tools/all.sh': 'cd /tmp && make release',
    'code/shop/package.json': { scripts: { all: 'make release' } },
    'code/blog/.env': 'KEY=2',
    'code/blog/migrations/1.sql': 'select 1',
  });

  constructor(files: Readonly<Record<string, string>> = {}) {
    writeFiles(this.root, { 'data/judge/hooked-projects': this.path('code/shop'), ...files });
    symlinkSync(this.path('code/shop'), this.path('link'));
    symlinkSync(this.path('code/shop/.env'), this.path('settings'));
    vi.stubEnv('HOME', this.root);
    onTestFinished(() => void vi.unstubAllEnvs());
  }

  path(name: string): string {
    return join(this.root, name);
  }

  call(given: Given, folder = 'code'): HookCall {
    const use = typeof given === 'string' ? { tool: 'Bash', input: { command: given } } : given;
    return { client: 'claude', session: '', folder: this.path(folder), ...use };
  }

  judge(given: Given, folder?: string, more: Partial<HookCall> = {}): ReturnType<typeof judgeHere> {
    return judgeHere({ ...this.call(given, folder), ...more }, this.path('data/judge'));
  }

  async listMisjudged(
    verdict: string,
    calls: readonly Given[],
    folder?: string,
    more?: Partial<HookCall>,
  ): Promise<Given[]> {
    const misjudged: Given[] = [];
    for (const call of calls)
      if ((await this.judge(call, folder, more)).decision.verdict !== verdict) misjudged.push(call);
    return misjudged;
  }
}

const tool = (name: string, input: HookCall['input']): Given => ({ tool: name, input });
const grep = (input: HookCall['input']): Given => tool('Grep', { pattern: 'KEY', output_mode: 'content', ...input });

const IN_SHOP: readonly Given[] = [
  'cd shop && make release',
  'cd shop/migrations; make release',
  '(cd shop; make release)',
  'bash -c "cd shop && make release"',
  'pushd shop; pushd ../blog; cd migrations; popd; make release',
  'cd ../link && make release',
  'for name in */; do (cd "$name" && git tag v1); done',
  'for name in $(ls); do git -C "$name" tag v1; done',
  'cd shop && ssh build make release',
  'git -C shop tag v1',
  'git -C .. -C code/shop tag v1',
  'git --git-dir=shop/.git tag v1',
  'GIT_DIR=shop/.git git tag v1',
  'npm --prefix shop publish',
  'npm --prefix shop run all',
  'make -C shop release',
  'make --directory=shop release',
  'env -C shop make release',
  'uv --directory shop run make release',
  'docker compose -f shop/compose.yml down',
  'docker run -v ./shop:/app builder make release',
  'shop/ship.sh',
  'bash shop/tools/all.sh',
  'cat shop/docs/plan.md',
  'cat shop/.env',
  'cat */.env',
  'cat ../settings',
  'wc -l < shop/.env',
  'git -C shop show HEAD:.env',
  'grep -r KEY .',
  'grep -r KEY ~',
  'echo x > shop/migrations/2.sql',
  'sed -i s/1/2/ */migrations/1.sql',
  'rm -r shop/migrations',
  'rm -r shop',
  'mv shop old',
  'rm -r s*',
  tool('exec_command', { cmd: 'make release', workdir: 'shop' }),
  tool('Read', { file_path: '~/link/.env' }),
  tool('Write', { file_path: 'shop/migrations/2.sql', content: '' }),
  tool('apply_patch', { command: '*** Begin Patch\n*** Update File: shop/migrations/1.sql\n*** End Patch' }),
  tool('mcp__git__git_reset', { repo_path: 'shop' }),
  grep({}),
];

const ELSEWHERE: readonly Given[] = [
  'make release',
  'cd shop && ls; cd ../blog && make release',
  '(cd shop; ls); make release',
  'pushd shop; cd migrations; popd; make release',
  'ls shop && make release',
  'git tag shop',
  'git -C blog grep KEY',
  'cat blog/.env shop/package.json',
  'cp shop/package.json blog/migrations/2.sql',
  'rm -rf shop/dist blog/dist',
  'rm -rf */node_modules',
  'for name in */; do (cd "$name" && rm -rf node_modules); done',
  'find . -name "*.pyc" -delete',
  'grep -r KEY blog',
  'grep -r --exclude-dir=shop KEY .',
  'grep -r --include=*.js KEY .',
  tool('mcp__git__git_reset', { repo_path: 'blog' }),
  grep({ path: 'blog' }),
];

it('applies lines only to what acts in their project', async () => {
  const home = new Home();
  expect(await home.listMisjudged('deny', IN_SHOP)).toEqual([]);
  expect(await home.listMisjudged('allow', ELSEWHERE)).toEqual([]);
});

it('names the project, and cites the line and the version of its file', async () => {
  const home = new Home({ [`code/blog/${RULES}`]: `${START}allow: [make release]` });
  const { denial, cause } = await home.judge('cd ../shop && make release', 'code/blog');
  const inside = await home.judge('make release', 'code/shop');

  expect(denial).toContain('Denied by rule make release: in the project ~/code/shop, the rules file denies');
  expect(cause).toMatchObject({ line: 4, otherProject: home.path('code/shop') });
  expect(cause.source?.loaded.version).toHaveLength(64);
  expect(cause.source?.loaded.version).toBe(inside.cause.source?.loaded.version);
  expect(inside.denial).not.toContain('in the project');
});

it('gives a visitor the built-in rules only in projects with init', async () => {
  const home = new Home({ [`code/blog/${RULES}`]: withVersion(SHOP) });
  const calls = ['git commit --no-verify', 'cd blog && git commit --no-verify', 'cd blog && make release'];
  const visitor = { isVisitor: true } as const;

  expect(await home.listMisjudged('allow', calls, 'code', visitor)).toEqual([]);
  expect(await home.listMisjudged('deny', calls, 'code')).toEqual([]);
  expect(
    await home.listMisjudged('deny', ['cd shop && git commit --no-verify', 'rm -r ~/code'], 'code', visitor),
  ).toEqual([]);
});

it('lets no permission of another project lift a restriction of the session', async () => {
  const home = new Home({
    [`code/${RULES}`]: `${START}deny: [make mail]`,
    [`code/shop/${RULES}`]: `${START}allow: [make mail]`,
  });
  const afterCd = placeCall(home.call('make mail', 'code/shop'), { sessionFolder: home.path('code') });

  expect((await home.judge('cd shop && make mail')).decision.verdict).toBe('deny');
  expect((await home.judge('make mail', 'code', afterCd)).decision.verdict).toBe('deny');
  expect((await home.judge('make mail', 'code/shop')).decision.verdict).toBe('allow');
  expect((await home.judge('cd .. && make mail', 'code/shop')).decision.verdict).toBe('deny');
});

it('holds for a session that has entered a subfolder through a link', async () => {
  const home = new Home();
  symlinkSync(home.path('code/shop/tools'), home.path('tools'));

  expect((await home.judge('make release', 'tools')).decision.verdict).toBe('deny');
  expect((await home.judge('make release', 'link')).isRestrictedElsewhere).toBe(false);
});

it('follows the shadow mode, the last good version and the vanished file of the project', async () => {
  const home = new Home();
  const judge = (): ReturnType<typeof judgeHere> => home.judge('cd shop && make release');
  await judge();

  writeFiles(home.root, { [`code/shop/${RULES}`]: withVersion('deni: []') });
  expect((await judge()).denial).toMatch(/^Denied by rule make release.*\nThe rules file of \S+shop is invalid/s);
  rmSync(home.path(`code/shop/${RULES}`));
  expect((await judge()).decision.verdict).toBe('deny');
  writeFiles(home.root, { [`code/shop/${RULES}`]: withVersion(`mode: shadow\n${SHOP}`) });
  expect((await judge()).decision.verdict).toBe('allow');
});

it('asks the approvers of the project for as long as it says, also on the laptop of a team', async () => {
  const home = new Home({
    [`code/shop/${RULES}`]: `${START}approvers: [ana]\nwait: 7s`,
    [`code/blog/${RULES}`]: `${START}approvers: [ben]`,
  });
  const onLaptop = (folder: string): ReturnType<typeof judgeHere> =>
    judgeHere(home.call('cd ~/code/shop && npm publish', folder), home.path('data/judge'), { isTeam: true });
  const [ana, ben] = [{ approvers: [{ id: 'ana' }] }, { approvers: [{ id: 'ben' }] }];

  expect(await home.judge('cd shop && npm publish')).toMatchObject({
    decision: { terms: ana },
    rules: { waitSeconds: 7 },
  });
  const alone = await onLaptop('code');
  expect(alone.rules.approvers).toEqual(['ana']);
  expect((await onLaptop('code/blog')).decision.terms).toEqual({ ...ana, also: [ben] });
});

it('leaves a copy in a temporary folder to the agent, except for the lines of its file', async () => {
  const home = new Home();
  const copy = createFolder({ [RULES]: withVersion(SHOP), 'migrations/1.sql': '' });

  expect(await home.listMisjudged('allow', [`rm -rf ${copy}`, `cd ${copy} && rm -rf .git`])).toEqual([]);
  expect(await home.listMisjudged('deny', [`cd ${copy} && make release`])).toEqual([]);
});

it('ignores the rules file of an installed package', async () => {
  const rules = 'version: 2\ndeny: [cat]\n';
  const folders = ['node_modules/dep', '.venv/lib/site-packages/dep', 'services/pay'];
  const home = new Home(Object.fromEntries(folders.map((folder) => [`code/shop/${folder}/${RULES}`, rules])));
  const calls = folders.map((folder) => `cat ${folder}/index.js`);

  expect(await home.listMisjudged('allow', calls, 'code/shop')).toEqual(['cat services/pay/index.js']);
});

it('lets git remove or move an example as a whole, but not its rules file alone', async () => {
  const home = new Home({ [`code/shop/examples/pay/${RULES}`]: START });
  git(home.path('code/shop'), 'init');
  const whole = ['git rm -r examples/pay', 'git mv examples/pay examples/billing'];

  expect(await home.listMisjudged('allow', whole, 'code/shop')).toEqual([]);
  expect(await home.listMisjudged('deny', [`git rm examples/pay/${RULES}`], 'code/shop')).toEqual([]);
});
