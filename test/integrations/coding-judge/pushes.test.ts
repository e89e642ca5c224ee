import { expect, it } from 'vitest';
import type { Context } from '../../../src/judge/context.ts';
import { judgeCall, type Judgement } from '../../../src/integrations/coding-judge/rule-set.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { withVersion } from '../../support/with-version.ts';

const ON_MAIN: Context = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: false };
const ON_FEATURE: Context = { ...ON_MAIN, branch: 'feature/cart' };

function judge(rules: object, command: string, context = ON_FEATURE): Judgement {
  const parsed = parseCodingAgentRules('rules.yaml', withVersion(JSON.stringify(rules)));
  return judgeCall({ tool: 'Bash', input: { command } }, context, parsed);
}

function listAllowed(rules: object, commands: readonly string[], context = ON_FEATURE): string[] {
  return commands.filter((command) => judge(rules, command, context).verdict === 'allow');
}

const TO_MAIN = [
  'git push origin HEAD:main',
  'git push origin feature:refs/heads/main',
  'git push origin +main',
  'git push origin :main',
  'git push origin a main',
  'git push -o ci.skip origin HEAD:main',
  'git push --recurse-submodules check origin HEAD:main',
  "git push origin 'refs/heads/*'",
  'git push --all',
  'git push --mirr',
  'git switch main && git push',
  'git checkout -t origin/main && git push',
  'git rebase origin/main main && git push',
  'GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=remote.origin.push GIT_CONFIG_VALUE_0=HEAD:main git push',
];
const UNKNOWN = [
  'git push origin $BRANCH',
  'git push $REMOTE main',
  'git push $FLAGS origin',
  'git checkout - && git push',
  'gh pr checkout 7 && git push',
  'cd $DIR && git push',
  'git --git-dir=/srv/blog.git push',
  'git -c include.path=other push',
  'git push git@example.com:acme/shop.git main',
];
const ELSEWHERE = [
  'git push',
  'git push -u origin HEAD',
  'git push origin $(git branch --show-current)',
  'git push origin feature/x',
  'git push origin main:feature/x',
  'git push origin tag v1',
  'git push --tags',
  "git push origin 'refs/heads/feature/*'",
  'git push $REMOTE feature/x',
  'cd $DIR && git push origin feature/x',
  'git checkout main && git pull && git checkout -b fix && git push',
  'git stash push',
];

it('restricts each push that may go to main, and no other', () => {
  expect(listAllowed({ deny: ['git push origin main'] }, [...TO_MAIN, ...UNKNOWN, ...ELSEWHERE])).toEqual(ELSEWHERE);
});

it.each([
  'git push origin main',
  'Bash(git push origin main:*)',
  'git push * main',
  'git push ** main',
  'git push *main',
  'git push origin main|master',
  'git push origin ma*',
  'git push origin HEAD:main',
  'git push origin refs/heads/main',
])('reads "%s" as a line about the destination', (run) => {
  const free = ['git push --tags', 'git push origin fix'];
  const commands = ['git push', 'git push -u origin @', 'git push origin $BRANCH', ...free];
  expect(listAllowed({ version: 2, ask: [{ run }] }, commands, ON_MAIN)).toEqual(free);
});

it.each([
  ['git push origin main', 'git push origin HEAD', 'git push fork HEAD'],
  ['git push origin', 'git push', 'git push fork'],
  ['git push origin release/*', 'git push origin HEAD:release/2', 'git push'],
  ['git push origin release/*', 'git push --all', 'git push --tags'],
  ['git push --force origin main', 'git push -f', 'git push'],
  ['git push --force origin main', 'git push origin +HEAD', 'git push origin +fix main'],
  ['git push --force', 'git push origin +fix', 'git push origin $BRANCH'],
  ['git push *--force*', 'git push -f', 'git push --all'],
  ['git push origin :main', 'git push -d origin main', 'git push --all'],
  ['git push --delete origin main', 'git push origin :main', 'git push'],
])('restricts on main by "%s" the command %s but not %s', (run, held, free) => {
  expect(listAllowed({ deny: [{ run }] }, [held, free], ON_MAIN)).toEqual([free]);
});

it('restricts a push that names no branch if git gives no answer', () => {
  const commands = ['git push', 'git push origin', 'git push origin feature/x'];
  const silent = { ...ON_FEATURE, askGit: () => undefined };
  expect(listAllowed({ deny: ['git push origin main'] }, commands, silent)).toEqual(['git push origin feature/x']);
});

it('asks git only about a push, and only for a line about pushes', () => {
  const asked: string[] = [];
  const context: Context = { ...ON_MAIN, askGit: (_, [name = '']) => void asked.push(name) };
  judge(
    { version: 2, extends: 'built-in', deny: ['git * main', 'docker push a', 'git stash push'] },
    'git push',
    context,
  );
  judge({ version: 2, deny: ['git push origin main'] }, 'git fetch && git log', context);
  expect(asked).toEqual([]);
  judge({ deny: ['git push origin main', 'git push origin dev'] }, 'git push', context);
  expect(asked).toEqual(['config']);
});

it('takes a push to main out of an allow line, but not out of its budget', () => {
  const line = { run: 'git push', except: ['git push origin main'] };
  const rules = { version: 2, allow: [line], ask: ['git push'] };
  expect([ON_MAIN, ON_FEATURE].map((each) => judge(rules, 'git push', each).verdict)).toEqual(['ask', 'allow']);
  const allow = [{ ...line, budget: { max: 3, per: '1h' } }];
  expect(judge({ ...rules, allow }, 'git push', ON_MAIN)).not.toHaveProperty('budget');
  expect(judge({ version: 2, allow }, 'git push', ON_MAIN)).toHaveProperty('budget');
});

it('turns no denial into a question by the destination', () => {
  const ask = ['git push --force origin main'];
  for (const rules of [
    { ask, deny: ['git push'] },
    { ask, extends: 'built-in' },
  ])
    expect(judge(rules, 'git push -f', ON_MAIN).verdict).toBe('deny');
});

const EXCEPTED = [
  'git push',
  'git push -u origin feature/x',
  'git push -qv --set-upstream origin HEAD',
  'git push origin HEAD:refs/heads/feature/x',
];
const NOT_EXCEPTED = [
  'git push -f',
  'git push --force-with-lease origin feature/x',
  'git push origin +feature/x',
  'git push origin :feature/x',
  'git push -d origin feature/x',
  'git push --tags origin feature/x',
  'git push --no-verify',
  'git push origin feature/x feature/y',
  'git push origin feature/x:main',
  'git push origin $COMMIT:feature/x',
  'git push origin feature/$NAME',
  'git push fork',
  'git push --all',
  'git -c core.sshCommand=true push',
  'git checkout main && git push',
  'git checkout - && git push',
];

it.each([
  { deny: [{ run: 'git push', except: ['git push origin feature/*'] }] },
  { deny: [{ run: 'git push', except: ['git push -u origin feature/*'] }] },
  { allow: ['git push origin feature/*'], ask: ['git push'] },
])('lets an exception follow the destination: %j', (rules) => {
  expect(listAllowed({ version: 2, ...rules }, [...EXCEPTED, ...NOT_EXCEPTED])).toEqual(EXCEPTED);
});

it('makes no exception for a push that the settings may send elsewhere', () => {
  const rules = { version: 2, deny: [{ run: 'git push', except: ['git push origin feature/*'] }] };
  const settings = 'push.default\nupstream\0branch.feature/cart.merge\nrefs/heads/main\0';
  const commands = ['git push', 'git push origin feature/cart'];
  expect(listAllowed(rules, commands, { ...ON_FEATURE, askGit: () => settings })).toEqual([]);
  expect(listAllowed(rules, commands, { ...ON_FEATURE, askGit: () => undefined })).toEqual(commands.slice(1));
});
