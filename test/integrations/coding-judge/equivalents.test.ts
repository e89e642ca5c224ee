import { expect, it } from 'vitest';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { createFolder } from './project.ts';
import { withVersion } from '../../support/with-version.ts';

const EXAMPLE = { project: '/home/dev/shop', home: '/home/dev', branch: 'fix', isDirty: false };

function judge(rules: object, command: string, context = EXAMPLE): string {
  const parsed = parseCodingAgentRules('rules.yaml', withVersion(JSON.stringify(rules)));
  return judgeCall({ tool: 'Bash', input: { command } }, context, parsed).verdict;
}

it.each([
  ['rm -rf', 'rm --recursive --force a', 'rm --recursive a'],
  ['rm -rf', 'rm -R --force a', 'rm -f -- --recursive'],
  ['Bash(rm -rf /srv/*)', 'rm -f --rec /srv/a', 'rm -f --rec a'],
  ['rm --recursive --force', 'rm -fR a', 'rm -f a'],
  ['cp -r', 'cp --recursive a b', 'cp --reflink a b'],
  ['chmod -R', 'chmod --recursive u+w a', 'chmod -r a'],
  ['git push -f', 'git push --force', 'git push --force-with-lease'],
  ['git push --force', 'git -C web push -uf', 'git push --follow-tags'],
  ['git clean -fd', 'git clean -d --force', 'git clean -dn'],
  ['git branch -D', 'git branch --delete -f old', 'git branch --delete old'],
  ['git branch --delete --force', 'git branch -D old', 'git branch -d old'],
  ['git commit --no-verify', 'git commit -nm a', 'git commit -mnew'],
])('restricts by "%s" the command %s but not %s', (run, held, free) => {
  expect([held, free].map((command) => judge({ deny: [{ run }] }, command))).toEqual(['deny', 'allow']);
});

it('lifts no denial by another form of an option', () => {
  const ask = ['rm -rf /home/dev/old'];
  const command = 'rm --recursive --force /home/dev/old';
  expect(judge({ version: 2, extends: 'built-in', ask }, command)).toBe('deny');
  expect(judge({ ask, deny: ['rm'] }, command)).toBe('deny');
  expect(judge({ version: 2, deny: [{ run: 'rm', except: ask }] }, command)).toBe('deny');
});

const [COMPOSED, DECOMPOSED] = ['m\u00FCller', 'mu\u0308ller'];

it.each([
  [COMPOSED, DECOMPOSED],
  [DECOMPOSED, COMPOSED],
])('restricts by %j the other form of its letters, and does not allow it', (written, called) => {
  expect(judge({ deny: [`notify ${written}`] }, `notify ${called}`)).toBe('deny');
  expect(judge({ deny: [`git push origin ${written}`] }, 'git push', { ...EXAMPLE, branch: called })).toBe('deny');
  expect(judge({ deny: [{ write: `${written}/` }] }, `touch a > ${called}/a`)).toBe('deny');
  const context = { ...createLocalContext(createFolder({ [`${called}.txt`]: '' }), true), branch: 'fix' };
  expect(judge({ deny: [{ read: `${written}.txt` }] }, 'grep -r a .', context)).toBe('deny');
  expect(judge({ allow: [`notify ${written}`], ask: ['notify'] }, `notify ${called}`)).toBe('ask');
  expect(judge({ ask: [`notify ${written}`], deny: ['notify'] }, `notify ${called}`)).toBe('deny');

  const rules = parseCodingAgentRules('rules.yaml', withVersion(`deny: [{ tool: ${written} }]`));
  expect(judgeTool({ tool: called, input: {} }, { rules }).verdict).toBe('deny');
  const ordered = parseCodingAgentRules(
    'rules.yaml',
    withVersion(`ask: [{ tool: ${written} }]\ndeny: [{ tool: '*' }]`),
  );
  expect(judgeTool({ tool: called, input: {} }, { rules: ordered }).verdict).toBe('deny');
  expect(judgeCall({ tool: `mcp__crm__${called}`, input: {} }, EXAMPLE, rules).verdict).toBe('deny');
});
