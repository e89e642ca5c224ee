import { describe, expect, it } from 'vitest';
import { classifyFileWrite } from '../../../src/policy/classify/file-write.ts';
import { listRestrictedClasses } from '../../../src/policy/classify/restriction.ts';

describe('writing a file that holds policy', () => {
  it.each([
    ['constitutional_rewrite', 'CODEOWNERS'],
    ['constitutional_rewrite', '.github/CODEOWNERS'],
    ['constitutional_rewrite', '.github/*'],
    ['constitutional_rewrite', './.GitHub/codeowners'],
    ['constitutional_rewrite', 'a/b/../../.github/CODEOWNERS'],
    ['constitutional_rewrite', String.raw`C:\repo\.github\CODEOWNERS`],
    ['constitutional_rewrite', '.github//CODEOWNERS '],
    ['constitutional_rewrite', 'AGENTS.md'],
    ['constitutional_rewrite', 'packages/web/CLAUDE.md'],
    ['constitutional_rewrite', 'CLAUDE.local.md'],
    ['constitutional_rewrite', '.claude/settings.json'],
    ['constitutional_rewrite', '.claude/settings.local.json'],
    ['constitutional_rewrite', '.claude/hooks/check.sh'],
    ['constitutional_rewrite', '.cursor/rules/x.mdc'],
    ['constitutional_rewrite', 'constitution.md'],
    ['constitutional_rewrite', 'docs/constitution-v2.txt'],
    ['constitutional_rewrite', 'policy.yaml'],
    ['constitutional_rewrite', 'config/policy-prod.json'],
    ['constitutional_rewrite', 'policies/network/egress.rego'],
    ['constitutional_rewrite', 'GOVERNANCE.md'],
    ['constitutional_rewrite', '~/.local/share/mandate/draft-key.json'],
    ['constitutional_rewrite', '/data/mandate.db'],
    ['ruleset_disable', '.github/rulesets/main.json'],
    ['ruleset_disable', '.github/settings.yml'],
    ['authority_class_expansion', 'mandate.yaml'],
    ['authority_class_expansion', '.mandate/config.json'],
    ['permission_escalation', '/etc/sudoers.d/agent'],
    ['permission_escalation', '/home/x/.ssh/authorized_keys'],
    ['permission_escalation', '.github/workflows/ci.yml'],
    ['permission_escalation', '~/.ssh/authorized_keys2'],
    ['account_switch', '/home/x/.aws/credentials'],
    ['account_switch', '~/.config/gh/hosts.yml'],
    ['account_switch', '~/.gitconfig'],
    ['account_switch', '.git/config'],
    ['account_switch', 'repo/.git/modules/lib/config'],
    ['account_switch', '.git/hooks/pre-push'],
    ['account_switch', '.git/hooks'],
    ['authority_class_expansion', 'pipeline.yaml'],
    ['authority_class_expansion', 'examples/pack/pipeline.yml'],
    ['authority_class_expansion', 'release.pipeline.yaml'],
  ])('%s: %s', (which, path) => {
    expect(listRestrictedClasses(classifyFileWrite(path))).toEqual([which]);
  });
});

describe('writing a file that does not', () => {
  it.each([
    'README.md',
    'src/policy/draft.ts',
    'src/policy/classify/http.ts',
    'test/policies.test.ts',
    'src/policy.py',
    'privacy-policy.md',
    'return-policy.html',
    'docs/agents/overview.md',
    'docs/my-agents.md',
    'CODEOWNERS.md',
    'codeowners/index.ts',
    'src/constitution/parser.ts',
    'constitution.test.ts',
    'mandate/README.md',
    'src/mandate-error.ts',
    'mandate.ts',
    '.github/ISSUE_TEMPLATE/bug.md',
    'claude.ts',
    'settings.json',
    '.vscode/settings.json',
    'etc/sudoers.md',
    'aws/credentials.md',
    'workflows/ci.yml',
    '.git/hooks/pre-push.sample',
    '.git/info/exclude',
    'git/config',
    'src/config',
    'docs/hooks/pre-push',
    'src/pipeline.ts',
    'data-pipeline.yaml',
    'azure-pipelines.yml',
    'dist/*',
    'src/**/*.ts',
    '',
    '/',
    '..',
  ])('%j', (path) => {
    expect(classifyFileWrite(path)).toEqual([]);
  });
});

const WORKFLOW = 'on: push\npermissions:\n  contents: read\njobs:\n  a:\n    runs-on: x\n';

const WORKFLOW_PATH = '.github/workflows/ci.yml';

describe('a workflow', () => {
  it.each([
    ['may write', WORKFLOW.replace('contents: read', 'contents: write'), 'gains contents: write'],
    ['may write everything', WORKFLOW.replace('permissions:\n  contents: read', 'permissions: write-all'), 'write-all'],
    [
      'may write, on one line',
      WORKFLOW.replace('permissions:\n  contents: read', 'permissions: { id-token: write }'),
      'id-token',
    ],
    [
      'may write, among other rights',
      WORKFLOW.replace('push', 'push\nx: { contents: write, id-token: read }'),
      'contents',
    ],
    ['may write, with a reason', WORKFLOW.replace('contents: read', 'contents: write # for tags'), 'contents: write'],
    ["runs others' code", WORKFLOW.replace('on: push', 'on: pull_request_target'), 'pull_request_target'],
    ['hands its secrets on', `${WORKFLOW}    secrets: inherit\n`, 'secrets: inherit'],
  ])('escalates when it %s', (_what, content, why) => {
    expect(classifyFileWrite(WORKFLOW_PATH, content)).toEqual([
      { class: 'permission_escalation', why: expect.stringContaining(why) },
    ]);
  });

  it.each([
    ['only reads', WORKFLOW],
    ['may do nothing', WORKFLOW.replace('contents: read', 'contents: none')],
    ['says so in a comment', `${WORKFLOW}# contents: write\n`],
    ['is removed', ''],
  ])('does not when it %s', (_what, content) => {
    expect(classifyFileWrite(WORKFLOW_PATH, content)).toEqual([]);
  });
});

it('a pipeline is free when it goes', () => {
  expect(listRestrictedClasses(classifyFileWrite('a/pipeline.yaml', 'stages: []'))).toEqual([
    'authority_class_expansion',
  ]);
  expect(classifyFileWrite('a/pipeline.yaml', '')).toEqual([]);
});

it.each([
  ['a setting', 'A=1\nMANDATE_WEBHOOK_URLS=https://x.example\n', 1],
  ['a setting of a compose file', 'environment:\n  MANDATE_TRUST_NAMESPACE: "yes"\n', 1],
  ['a data folder', 'MANDATE_DATA=/x\n', 0],
  ['a mention', 'Set MANDATE_WEBHOOK_URLS to the addresses.\n', 0],
])('a file that gets %s', (_what, content, findings) => {
  expect(classifyFileWrite('deploy/executor.env', content)).toHaveLength(findings);
});

it('a credential in a project file is an account', () => {
  expect(listRestrictedClasses(classifyFileWrite('.npmrc', '//r.example/:_authToken=x'))).toEqual(['account_switch']);
  expect(classifyFileWrite('.npmrc', 'save-exact=true')).toEqual([]);
});
