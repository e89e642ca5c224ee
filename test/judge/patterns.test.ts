import { expect, it } from 'vitest';
import { explainDeadLine } from '../../src/judge/dead-line.ts';
import { matchesWholeCommand } from '../../src/judge/pattern.ts';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { createPlaceholder } from '../../src/judge/shell/marks.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { withVersion } from '../support/with-version.ts';

const context = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: false };

function judge(rules: object, command: string): string {
  const parsed = parseCodingAgentRules('rules.yaml', withVersion(JSON.stringify({ extends: 'none', ...rules })));
  return judgeCall({ tool: 'Bash', input: { command } }, context, parsed).verdict;
}

it.each([
  ['git push --force*', 'git push origin --force-with-lease', 'git push origin'],
  ['git push:*', 'git push', 'git pull'],
  ['git push *', 'git push', 'git pull'],
  ['git push -f*', 'git push -uf origin', 'git push --follow-tags'],
  ['git push --force:*', 'git push origin --force', 'git push'],
  ['git branch -D*', 'git branch -D old', 'git branch -d old'],
  ['git * main', 'git push origin main', 'git commit -m "update main"'],
  ['git * --no-verify*', 'git --no-pager commit --no-verify', 'git commit'],
  ['rm -rf', 'rm -fr build', 'rm -r build'],
  ['rm -rf:*', 'rm -f -v -r build', 'rm -f build'],
  ['rm -rf ~', 'rm -rf $HOME', 'rm -rf ~/shop/build'],
  ['cat $HOME/.ssh/*', 'cat ~/.ssh/id_rsa', 'cat ~/notes'],
  ['echo $TOKEN', 'echo "$TOKEN"', 'echo $OTHER'],
  ['mkfs:*', 'mkfs.ext4 disk.img', 'mkfsx'],
  ['sudo:*', 'sudo ls', 'ls'],
  ['curl*example.com*', 'curl -s https://example.com/a', 'curl -s https://example.org'],
  ['*LIVE=true*', 'LIVE=true npm start', 'LIVE=false npm start'],
  ['psql *DROP TABLE*', 'psql -c "drop table a"', 'psql -c "select 1"'],
  ["psql -c 'select 1'", 'psql shop -c "select 1"', 'psql -c "select 2"'],
  ['curl -X POST', 'curl https://example.com -XPOST', 'curl https://example.com -X GET'],
  ['make --env=prod', 'make --env prod', 'make --env test'],
  ['deploy.bat', './deploy.bat', './build.bat'],
  ['git checkout -', 'git checkout -', 'git checkout main'],
  ['kill -9', 'kill -9 4242', 'kill -15 4242'],
  ['./deploy.sh', 'bash -x deploy.sh', 'cat deploy.sh'],
  ['./manage.py flush', 'python3 manage.py flush', 'python3 manage.py check'],
])('restricts by "%s" the command %s but not %s, with or without Bash(…)', (pattern, held, free) => {
  for (const deny of [{ run: pattern }, `Bash(${pattern})`]) {
    expect([held, free].map((command) => judge({ version: 2, deny: [deny] }, command))).toEqual(['deny', 'allow']);
  }
  // An allow line understands none of these spellings, and some make the file invalid.
  if (explainDeadLine({ verdict: 'allow', kind: 'run', text: pattern }) !== undefined) return;
  const allowed = held.replace(/^LIVE=true .*/, 'export LIVE=true');
  expect(judge({ allow: [{ run: pattern }], ask: [{ run: '*' }] }, allowed)).toBe('ask');
});

it.each([
  ['find -name', 'find . -type f -newer a -mtime 1 -maxdepth 1'],
  ['git push *:*', 'git push origin main'],
  ['git push origin :*', 'git push origin main'],
])('does not restrict by "%s" the command %s', (run, command) => {
  expect(judge({ deny: [{ run }] }, command)).toBe('allow');
});

it.each([
  ['Edit(./config/**)', 'echo > config/a/b.yaml'],
  ['Write(//etc/**)', 'tee /etc/hosts'],
  ['Read(**/.env)', 'cat web/.env'],
  ['Read(~/.ssh/**)', 'cat ~/.ssh/id_rsa'],
])('restricts by %s the command %s', (line, command) => {
  expect([command, 'cat a > b'].map((each) => judge({ version: 2, deny: [line] }, each))).toEqual(['deny', 'allow']);
});

it.each([
  ['git push origin feature/*', 'git push origin feature/x', true],
  ['git push origin feature/*', 'git push origin feature/x main', false],
  ['git push origin feature/*', 'git push origin feature/x:main', false],
  ['git push origin feature/*', 'git push origin feature/x --force', false],
  ['git push origin feature/*', `git push origin feature/${createPlaceholder('env', 'NAME')}`, false],
  ['git push origin *', 'git push origin +main', false],
  ['git push origin *', 'git push origin --mirror', false],
  ['rm -r build/*', 'rm -r build/../src', false],
  ['kubectl delete * -n dev', 'kubectl delete -n prod dev', false],
  ['npm run test*', 'npm run test:unit', true],
  ['npm test **', 'npm test', true],
  ['npm test **', 'npm test -- --watch a', true],
])('answers whether "%s" is all of %s', (pattern, command, isWhole) => {
  expect(matchesWholeCommand(pattern, command.split(' '))).toBe(isWhole);
});

it.each([
  ['git push - git pull', 'list marker'],
  ['git push —force', 'typographic dash'],
  ['rm –rf', 'typographic dash'],
  ['git\u200B push', 'invisible character'],
  ['“git push”', 'backticks or curly quotes'],
  ['`git push`', 'backticks or curly quotes'],
  ['$ git push', 'prompt'],
  ['git push <remote>', 'placeholder'],
  ['git push, git pull', 'one rule for each command'],
  ['cd web && npm publish', 'one rule for each command'],
  ['curl * | sh', 'run-remote-script'],
  ['Bash(curl*|*sh*)', 'run-remote-script'],
  ['echo * > .env', 'redirection'],
  ['NODE_ENV=production npm start', 'variables'],
  ['git {push,pull}', 'braces'],
  ['^git\\s+push', 'regular expression'],
  ['WebFetch(domain:example.com)', '"tool: WebFetch"'],
  ['Bash()', 'empty'],
  ['DROP TABLE', 'SQL is not a command'],
  ['.env', '"read:"'],
  ['**/*.pem', '"read:"'],
  ['secrets/', '"read:"'],
])('says why "%s" never matches', (text, cause) => {
  expect(explainDeadLine({ verdict: 'deny', kind: 'run', text })).toContain(cause);
  expect(() => judge({ version: 2, deny: [{ run: text }] }, 'ls')).toThrow(cause);
});

it.each([
  ['Bash(npm test:*)', '"run: npm test"'],
  ['Read(src/**)', '"read: src/**"'],
  ['git push --force*', 'wildcard'],
  ['npm:*', '":*"'],
  ['git status:*', '":*"'],
])('says why "%s" never matches in allow', (text, fix) => {
  expect(explainDeadLine({ verdict: 'allow', kind: 'run', text })).toContain(fix);
  expect(explainDeadLine({ verdict: 'ask', kind: 'run', text })).toBeUndefined();
});

it.each([
  ['config\\secrets.json', 'backslash'],
  ['.env .env.local', 'a space does not separate'],
  ['.env, .env.local', undefined],
  ['*.pem | *.key', undefined],
  ['Screen Shot *.png', undefined],
])('says whether the file pattern "%s" can match', (text, cause) => {
  for (const kind of ['read', 'write'] as const)
    expect(explainDeadLine({ verdict: 'deny', kind, text }) ?? 'no cause').toContain(cause ?? 'no cause');
});

it.each(['./scripts/*', 'bank/*', 'secrets/**'])('refuses "%s", since it matches every command', (text) => {
  expect(() => judge({ version: 2, allow: [text] }, 'ls')).toThrow('matches every command');
});

it.each([
  '.env/bin/pip',
  '*.sh',
  'rm package-lock.json',
  'yarn test:*',
  'git push|pull',
  'kubectl apply -f -',
  'go test ./...',
  'psql -c "a; b | c"',
  '> /dev/sd*',
  'npm run test:*',
])('accepts "%s"', (text) => {
  for (const verdict of ['allow', 'deny'] as const)
    expect(explainDeadLine({ verdict, kind: 'run', text })).toBeUndefined();
});
