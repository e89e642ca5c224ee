import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { createDefaultRulesText } from '../../src/cli/agent/setup/default-rules.ts';
import type { KnownAccount } from '../../src/contract/rules.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { lintRules } from '../../src/rules/lint/lint.ts';
import { withVersion } from '../support/with-version.ts';

const KNOWN = {
  tools: new Map([
    ['refund', new Set(['order', 'amount'])],
    ['bank/pay', new Set(['to', 'amount'])],
    ['mcp__github__delete_repo', new Set(['repo'])],
    ['get_user', new Set(['user_id'])],
    ['block_user', new Set<string>()],
  ]),
  people: ['ana', 'ben'],
  groups: ['finance'],
};

function lint(text: string): string[] {
  return lintRules(parseCodingAgentRules('rules.yaml', withVersion(text)), KNOWN).map(
    ({ line, message }) => `${line}: ${message}`,
  );
}

it.each([
  ['deny: [git push]\nallow: [git push origin wip]', /^2: .*never applies.*line 1.*write it as "except"/],
  ['version: 2\nallow: [git push origin wip]\ndeny: [git push]', /^2: .*never applies.*line 3.*write it as "except"/],
  ['version: 2\nallow: [{ tool: pay }]\nask: [{ tool: pay }]', /^2: .*never applies.*line 3/],
  ['version: 2\nallow: [kubectl get]\nask: [kubectl]', /^2: .*line 3.*write "kubectl get \*\*"$/],
  ['deny: [{ run: aws, except: [aws ec2 describe-*] }]', /^1: .*write "aws ec2 describe-\* \*\*"$/],
  ['allow: [{ run: make, budget: { max: 1, per: 1h, by: input.command } }]', /^1: .*"2>&1" starts a new one/],
  ['allow: [skip-checks]\ndeny: [skip-checks]', /^1: .*never applies.*line 2/],
  ['allow: [{ tool: pay, when: input.amount < 9 }]\ndeny: [{ tool: pay }]', /^1: .*never applies.*write it as "when"/],
  ['deny: [{ write: secrets }]\nallow: [{ write: secrets/a.md }]', /^2: .*never applies/],
  ['extends: built-in\nallow: [{ tool: "*" }]', /^2: .*every command/],
  ['deny: [{ tool: pay|refnud }]', /"refnud".*did you mean refund\?/],
  ['deny: [{ tool: bnak/* }]', /did you mean bank\/\*\?/],
  ['deny: [{ tool: deleteRepo }]', /did you mean delete_repo\?/],
  ['allow: [{ tool: bank }]', /is a server.*did you mean bank\/\*\?/],
  ['deny: [{ tool: pya }]', /did you mean pay\?/],
  ['ask: [{ tool: pay, approvers: [group:legal] }]', /the group "legal" has no members/],
  ['deny: [refnud]', /did you mean refund\?/],
  ['deny: [delete_rpeo]', /did you mean delete_repo\?/],
  ['deny: [{ tool: pay refnud }]', /"refnud".*did you mean refund\?/],
  ['allow: [{ tool: pay refund }]', /did you mean pay\|refund\?/],
  ['allow: [{ tool: Refund }]', /did you mean refund\?/],
  ['allow: [get_user]', /write "tool: get_user"/],
  ['deny: [{ tool: pay, when: has(input.ammount) && input.ammount > 9 }]', /"ammount"; did you mean amount\?/],
  ['ask: [{ tool: refund, editable: [amout] }]', /did you mean amount\?/],
  ['approvers: [anna]', /^undefined: .*did you mean ana\?/],
  ['approvers: ana ben', /did you mean \[ana, ben\]\?/],
  ['ask: [{ tool: pay, approvers: [finance] }]', /did you mean group:finance\?/],
  ['ask: [{ tool: pay, approvers: [group:finanse] }]', /did you mean group:finance\?/],
])('reports %j', (text, finding) => {
  expect(lint(text)).toEqual([expect.stringMatching(finding)]);
});

it.each([
  'allow: [git push]\ndeny: [git push --force]',
  'allow: [git push origin wip, npm test, git status]\nask: [git push]\ndeny: [npm publish]',
  'ask: [git push]\ndeny: [git push --force]',
  'deny: [{ tool: bank }, { tool: refund get_user }]',
  'version: 2\nallow: [kubectl get]\nask: [kubectl delete]',
  'version: 2\nallow: [kubectl get, kubectl get pods, kubectl logs **]\nask: [kubectl]',
  'version: 2\nallow: [npm install, npm run list, make diff]\nask: [npm, make]',
  'version: 2\nallow: [{ write: .npmrc }]\ndeny: [{ write: ~/.npmrc }]',
  `allow: [{ run: make, budget: { max: 1, per: 1h, by: 'input.command.contains("prod")' } }]`,
  'ask:\n- { tool: refund }\n- { tool: refund, when: input.amount > 9, approvers: ben }',
  'allow: [{ tool: refund, budget: { max: 1, per: 1h } }]\ndeny: [{ tool: refund, when: input.amount > 9 }]',
  'version: 2\nallow: [git push origin]\ndeny: [git push --force]',
  'version: 2\nallow: [git push origin wip]\ndeny: [{ run: git push, except: [git push origin wip] }]',
  'allow: [npm run db:reset]\ndeny: [drop-data]\nextends: built-in',
  'allow: [{ tool: get_* }, { tool: github/* }]\ndeny: [{ tool: refund }]',
  'allow: [{ tool: get_* }]\nask: [{ tool: "*" }]',
  'allow: [{ tool: pay, when: input.amount < 9 }]\ndeny: [{ tool: pay, when: input.amount > 99 }]\nask: [{ tool: pay }]',
  'deny: [{ tool: set_user|unblock_user|set_*|Refund|cancel }, rm, pg_dump]',
  'approvers: ana, bob, carla\ndeny: [{ tool: pay, when: has(input.cc) }]',
  createDefaultRulesText(false),
])('reports nothing for %j', (text) => {
  expect(lint(text)).toEqual([]);
});

it('reports nothing for the examples', () => {
  const examples = new URL('../../examples/', import.meta.url);
  const files = readdirSync(examples).flatMap((name) =>
    name.includes('.')
      ? []
      : readdirSync(new URL(name, examples))
          .filter((file) => file.endsWith('.rules.yaml'))
          .map((file) => `${name}/${file}`),
  );
  expect(files).not.toEqual([]);
  for (const file of files) {
    const text = readFileSync(new URL(file, examples), 'utf8');
    expect(file).toEqual(file);
    expect(text.includes('extends: built-in')).toBe(true);
    expect(lint(text)).toEqual([]);
  }
});

it('reports a whole server once Cursor has called a tool without naming its server', () => {
  const known = { ...KNOWN, tools: new Map([['MCP:pay', new Set<string>()]]) };
  const count = (tool: string): number =>
    lintRules(parseCodingAgentRules('rules.yaml', withVersion(`deny: [{ tool: "${tool}" }]`)), known).filter(
      ({ message }) => message.includes('Cursor'),
    ).length;
  expect(['bank/*', 'mcp__bank', 'mcp__bank__*', 'bank/pay', '*/*'].map(count)).toEqual([1, 1, 1, 0, 0]);
});

it('reports a restriction of a whole server that cannot hold governed tools', () => {
  const count = (line: string): number => lint(line).filter((text) => text.includes('such as refund have no')).length;
  const denied = ['mcp__shop', 'mcp__shop__*', 'mcp__shop__refund', 'mcp__github', 'mcp__bank', 'shop/*'];

  expect(denied.map((tool) => count(`deny: [{ tool: "${tool}" }]`))).toEqual([1, 1, 0, 0, 0, 0]);
  expect(count('allow: [{ tool: mcp__shop }]')).toBe(0);
});

const ACCOUNTS: KnownAccount[] = [
  { id: 'ana', groups: ['finance'], state: 'active' },
  { id: 'ben', groups: ['legal'], state: 'disabled' },
  { id: 'cleo', groups: [], state: 'auditor' },
  { id: 'shop', groups: [], state: 'agent' },
];

it.each([
  ['approvers: [lea]', ['there is no user "lea"; run: mandate people invite lea']],
  ['ask: [{ tool: pay, approvers: [ben] }]', ['"ben" is deactivated; run: mandate people enable ben']],
  ['ask: [{ tool: pay, approvers: [cleo, shop] }]', ['"cleo" is an auditor', '"shop" is an agent']],
  ['ask: [{ tool: pay, approvers: [group:legal] }]', ['mandate people change ID --group legal']],
  ['ask: [{ tool: pay, approvers: [ana, group:finance], quorum: 2 }]', ['needs 2 approvals, but only ana']],
  ['approvers: [group:finance]\nask: [{ tool: pay, quorum: 2 }]', ['needs 2 approvals, but only ana']],
  ['ask: [{ tool: pay, approvers: [ana, group:finance] }]', []],
])('reports approvers who cannot decide: %j', (text, expected) => {
  const findings = lintRules(parseCodingAgentRules('rules.yaml', withVersion(text)), { ...KNOWN, accounts: ACCOUNTS });

  expect(findings.map(({ message }) => message)).toEqual(expected.map((part) => expect.stringContaining(part)));
});
