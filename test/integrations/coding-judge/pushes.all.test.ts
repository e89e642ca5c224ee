import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { createFolder } from './project.ts';

const RULES = parseCodingAgentRules('rules.yaml', 'version: 2\nextends: none\ndeny: [git push origin main]');

// `main` and `cart` are ahead of both remotes. `cart` is checked out, and has no upstream.
const SETUP = `
git init -q --bare --template= origin.git && git init -q --bare --template= fork.git
git init -q --template= --initial-branch=main shop && cd shop
git config user.name ana && git config user.email ana@example.com
git config -f ../origin.git/config receive.denyDeleteCurrent ignore
git remote add origin ../origin.git && git remote add fork ../fork.git
git commit -q --allow-empty -m one && git push -q fork main && git push -qu origin main
git commit -q --allow-empty -m two && git tag v1 && git checkout -qb cart`;

const FOLLOWS_MAIN = 'git branch -u origin/main';
const UPSTREAM = 'git config push.default upstream';

/** The commands before the call, and the call. */
const CASES: readonly (readonly [string, string])[] = [
  ['git checkout main', 'git push'],
  ['git checkout main', 'git push -u origin HEAD'],
  ['git checkout main', 'git push --tags'],
  ['git checkout main', 'git push --dry-run'],
  ['git checkout main', 'cd .. && git -C shop push'],
  ['git checkout main && git config remote.pushDefault fork', 'git push'],
  ['git config push.default current && git config branch.cart.pushRemote fork', 'git push'],
  ['', 'git push -u origin HEAD'],
  ['', 'git push origin cart:refs/heads/main'],
  ['', 'git push origin cart +main'],
  ['', 'git push origin :main'],
  ['', 'git push origin :'],
  ['', 'git push --all'],
  ['', 'git push --mirror fork'],
  ['', 'git push ../origin.git HEAD:main'],
  ['', 'git push ../fork.git HEAD:main'],
  ['', 'git checkout main && git push'],
  ['', 'git branch -M main && git push origin HEAD'],
  ['', 'git remote add copy ../origin.git && git push copy main'],
  ['', 'git -c push.default=matching push'],
  [FOLLOWS_MAIN, 'git push'],
  [FOLLOWS_MAIN, 'git -c push.default=upstream push'],
  [FOLLOWS_MAIN, `${UPSTREAM} && git push`],
  [`${FOLLOWS_MAIN} && ${UPSTREAM}`, 'git push origin cart'],
  [`${FOLLOWS_MAIN} && ${UPSTREAM}`, 'git push origin HEAD'],
  [UPSTREAM, 'git checkout -b fix origin/main && git commit --allow-empty -m three && git push'],
  ['git config remote.origin.push HEAD:main', 'git push'],
  ['git config remote.origin.push refs/heads/cart:refs/heads/main', 'git push origin cart'],
  ["git checkout main && git config remote.origin.push 'refs/heads/*:refs/heads/ana/*'", 'git push'],
];

it('denies exactly the pushes with which git changes main on origin', () => {
  const template = createFolder();
  const copy = join(createFolder(), 'copy');
  execFileSync('sh', ['-ec', SETUP], { cwd: template, stdio: 'pipe' });
  const cwd = join(copy, 'shop');
  const main = join(copy, 'origin.git/refs/heads/main');
  const readMain = (): string => (existsSync(main) ? readFileSync(main, 'utf8') : '');
  const results = CASES.map(([before, command]) => {
    rmSync(copy, { recursive: true, force: true });
    cpSync(template, copy, { recursive: true });
    if (before !== '') execFileSync('sh', ['-ec', before], { cwd, stdio: 'pipe' });
    const { verdict } = judgeCall({ tool: 'Bash', input: { command } }, createLocalContext(cwd), RULES);
    const commit = readMain();
    spawnSync('sh', ['-c', command], { cwd });
    return { before, command, isDenied: verdict === 'deny', isChanged: readMain() !== commit };
  });
  expect(results.filter(({ isDenied, isChanged }) => isDenied !== isChanged)).toEqual([]);
  expect(results.filter(({ isChanged }) => isChanged)).toHaveLength(19);
});
