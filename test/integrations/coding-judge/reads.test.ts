import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { loadCodingAgentRules } from '../../../src/rules/file.ts';
import { createRepository, judgeIn, listMisjudged, writeFiles } from './project.ts';

const LINES = [{ read: '.env|.env.*', except: ['.env.example'] }, { read: 'secrets/' }];

/** Git ignores `.env`, and tracks `config/secrets/key.yaml`. */
function createProject(rules: object = { deny: LINES }): string {
  const project = createRepository({
    'mandate.rules.yaml': { version: 2, ...rules },
    '.gitignore': '.env\n',
    '.env.example': '',
    'config/secrets/key.yaml': '',
    'src/a.js': '',
    'start.sh': 'source .env\n',
  });
  symlinkSync('.env', join(project, 'link'));
  return writeFiles(project, { '.env': '', 'web/.env': '', 'web/b.js': '' });
}

it.each(['deny', 'ask'])('holds the programs that show a file of %s, even if they are allowed', (verdict) => {
  const held = [
    'cat .env',
    'cat src/../.ENV',
    'cat link',
    'cat .e*',
    'cat config/*/*.yaml',
    'cd web && head -n 3 .env',
    'sudo tail config/secrets/key.yaml',
    'grep -i key .env',
    'grep -e key .env',
    'grep -rn key',
    'grep -r key web',
    'rg key config',
    'rg -uu key web',
    "rg -g '.env' key web",
    'git grep key',
    'git show HEAD:config/secrets/key.yaml',
    'sed -n 1p .env',
    "awk -F= '{print $2}' .env",
    'jq . config/secrets/key.yaml',
    'cp .env /tmp/copy',
    'dd if=.env',
    'base64 < .env',
    'echo "$(< .env)"',
    'while read line; do echo $line; done < .env',
    'source .env',
    'find . -name .env -exec cat {} +',
    'find web -type f | xargs cat',
    `python3 -c "print(open('.env').read())"`,
    `node -e "console.log(require('fs').readFileSync('.env', 'utf8'))"`,
    'pwsh -Command "Get-Content .env"',
  ];
  expect(listMisjudged(createProject({ allow: ['cat', 'grep'], [verdict]: LINES }), verdict, held)).toEqual([]);
});

it('leaves the commands alone that show no such file', () => {
  const free = [
    'cat .env.example src/a.js',
    'cat web/*',
    'cp .env.example .env',
    'echo A=1 >> .env',
    'ls -la .env config/secrets',
    'grep .env .gitignore',
    'grep -r key src',
    'grep -rl key .',
    "grep -r key . --include='*.js'",
    'grep -r key web --exclude=.env',
    'rg key web',
    'rg --hidden key web',
    'rg -t js key',
    'git status | rg key',
    'git commit -m .env',
    'sh start.sh',
  ];
  expect(listMisjudged(createProject(), 'allow', free)).toEqual([]);
});

it('holds the reading and searching tools of clients and MCP servers', () => {
  const project = createProject();
  const { rules } = loadCodingAgentRules(project);
  const lines = { pattern: 'key', output_mode: 'content' };
  const cases = [
    ['deny', 'Read', { file_path: join(project, '.env') }],
    ['allow', 'Read', { file_path: join(project, '.env.example') }],
    ['deny', 'read', { filePath: 'web/.env' }],
    ['deny', 'view', { path: '.env' }],
    ['deny', 'str_replace_editor', { command: 'view', path: '.env' }],
    ['deny', 'read_many_files', { include: ['config/**/*.yaml'] }],
    ['allow', 'read_many_files', { include: ['src/**'] }],
    ['deny', 'mcp__files__read_multiple_files', { paths: ['src/a.js', '.env'] }],
    ['deny', 'Grep', lines],
    ['deny', 'Grep', { pattern: 'key', path: '.env' }],
    ['deny', 'Grep', { ...lines, path: 'web', glob: '.env*' }],
    ['allow', 'Grep', { ...lines, path: 'web' }],
    ['allow', 'Grep', { ...lines, glob: '*.{js,ts}' }],
    ['allow', 'Grep', { pattern: 'key' }],
    ['deny', 'grep_search', { pattern: 'key', dir_path: 'config' }],
    ['allow', 'Glob', { pattern: '**/.env' }],
  ] as const;
  const judged = cases.map(([, tool, input]) => [
    judgeCall({ tool, input }, createLocalContext(project), rules).verdict,
    tool,
    input,
  ]);
  expect(judged).toEqual(cases);
});

it('names the file that a search would reach', () => {
  expect(judgeIn(createProject(), 'grep -r key web').because).toContain('web/.env');
});

it('shows an unknown variable in the path as it was typed', () => {
  expect(judgeIn(createProject(), 'cat $DIR/.env').because).toContain('$DIR/.env');
});

it('tells the agent how to repeat a denied grep without any restricted file', () => {
  const project = createProject({ deny: [{ read: '.env' }], ask: [{ read: 'secrets/' }] });
  const [, options] = judgeIn(project, 'grep -rn name .').instead?.split('"') ?? [];

  expect(options).toBe('--exclude=.env --exclude=key.yaml');
  expect(judgeIn(project, `grep -rn name . ${options}`).verdict).toBe('allow');
});

it.each(['rg -uu name', 'find . -type f | xargs grep name', 'git grep name', 'grep -rn name .'])(
  'names an allowed search instead of: %s',
  (command) => {
    const project = writeFiles(createProject(), { 'config/secrets/$(old) key': '' });
    const [, search = ''] = judgeIn(project, command).instead?.split('"') ?? [];

    expect(search).toBe('grep -rl PATTERN .');
    expect(judgeIn(project, search).verdict).toBe('allow');
  },
);
