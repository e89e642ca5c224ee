import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { createFolder, judgeIn, listMisjudged } from './project.ts';
import { withVersion } from '../../support/with-version.ts';

const context = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: false };

function judgeWrite(rules: object, path: string): string {
  const call = { tool: 'Write', input: { file_path: `${context.project}/${path}` } };
  return judgeCall(call, context, parseCodingAgentRules('rules.yaml', withVersion(JSON.stringify(rules)))).verdict;
}

const createProject = (rules: object): string =>
  createFolder({
    'mandate.rules.yaml': { version: 2, ...rules },
    'secrets/1': '',
    'config/prod.yaml': '',
    'src/a.js': '',
  });

it.each([
  ['db/**/*.sql', 'db/1.sql', 'db.sql'],
  ['a/**/b/**/c', 'a/x/b/c', 'a/c'],
  ['/secrets/', 'secrets/1', 'src/secrets/1'],
  ['/a.js', 'a.js', 'src/a.js'],
  ['secrets', 'src/secrets/a/1', 'my-secrets/1'],
  ['src/keys', 'src/keys/1', 'keys/1'],
  ['dev', 'dev/1', 'a.js'],
  ['/home/dev/shop/keys', 'keys/1', 'a.js'],
  ['secrets/1', 'secrets/a/../1', 'secrets/2'],
])('restricts by "write: %s" the file %s but not %s, and allows no more', (write, held, free) => {
  expect([held, free].map((path) => judgeWrite({ deny: [{ write }] }, path))).toEqual(['deny', 'allow']);
  expect(judgeWrite({ allow: [{ write }], ask: [{ tool: '*' }] }, held)).toBe('ask');
});

it.each(['deny', 'ask'])('holds the programs that change a file of %s', (verdict) => {
  const project = createProject({ allow: ['sed', 'rm'], [verdict]: [{ write: '*.lock|/secrets/|config/prod.yaml' }] });
  symlinkSync('secrets', join(project, 'link'));
  const held = [
    'sed -i s/a/b/ yarn.lock',
    "sed -i '' -e s/a/b/ yarn.lock",
    'sed -Ei.bak s/a/b/ a.txt yarn.lock',
    'perl -pi -e s/a/b/ yarn.lock',
    'cp a yarn.lock',
    'cp a secrets',
    'cp prod.yaml config',
    'cp a b.lock src/',
    'mv yarn.lock old',
    'mv -t src yarn.lock',
    'mv config old',
    'echo x | tee -a secrets/1',
    'rm -rf secrets',
    'rm -rf config',
    'rm config/*.yaml',
    'cd secrets && rm 1',
    'cd secrets && echo x > 1',
    'echo x > link/1',
  ];
  const free = [
    'sed s/a/b/ yarn.lock',
    'sed -i s/a/b/ src/a.js',
    "sed -i '' 's/^/#/w a.lock.txt' src/a.js",
    'cp yarn.lock copy.txt',
    'cp secrets/1 src',
    'cp a config',
    'rm -rf src',
    'rm config/*.json',
    'cat secrets/1',
  ];
  expect(listMisjudged(project, verdict, held)).toEqual([]);
  expect(listMisjudged(project, 'allow', free)).toEqual([]);
});

it('does not take the script of sed for a file', () => {
  const project = createProject({ deny: [{ write: 'secrets' }] });
  expect(judgeIn(project, 'sed -i s/secrets/keys/ src/a.js').verdict).toBe('allow');
});

it('keeps an exception for programs, which lifts neither other files nor built-in rules', () => {
  const project = createProject({
    extends: 'built-in',
    allow: [{ write: '.git' }],
    deny: [{ write: 'secrets', except: 'secrets/1' }],
  });
  expect(judgeIn(project, 'rm secrets/1').verdict).toBe('allow');
  expect(judgeIn(project, 'rm secrets/1 secrets/2')).toMatchObject({ verdict: 'deny', rule: 'secrets' });
  expect(judgeIn(project, 'rm -rf .git')).toMatchObject({ verdict: 'deny', rule: 'delete-project' });
});
