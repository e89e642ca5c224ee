import { expect, it } from 'vitest';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import type { ClientToolCall } from '../../../src/judge/tool-names.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { withVersion } from '../../support/with-version.ts';

const context = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: false };
const bash = (command: string): ClientToolCall => ({ tool: 'Bash', input: { command } });
const EDIT = { tool: 'Write', input: { file_path: `${context.project}/mandate.rules.yaml` } };

function judge(call: ClientToolCall, lines = ''): string {
  const { verdict, rule } = judgeCall(
    call,
    context,
    parseCodingAgentRules('rules.yaml', withVersion(`extends: built-in\n${lines}`)),
  );
  return `${verdict} ${rule}`.trim();
}

it.each([
  ['ask: [{ tool: Write }]', EDIT],
  ['ask: [{ write: "*.yaml" }]', EDIT],
  ['ask: [{ write: "*.yaml" }]', bash('sed -i s/deny/allow/ mandate.rules.yaml')],
  ['allow: [{ tool: "*" }]\nask: [{ tool: Write }]', EDIT],
  ['ask: [mandate]', bash('mandate approve 1')],
  ['ask: [{ rule: change-guardrails, when: has(input.note) }, { tool: Write }]', EDIT],
])('denies a change of guardrails in spite of %j', (lines, call) => {
  expect(judge(call, lines)).toBe('deny change-guardrails');
});

it('asks about a change of guardrails if a line names that rule', () => {
  expect(judge(EDIT, 'ask: [change-guardrails]')).toBe('ask change-guardrails');
});

it.each([
  'git config mandate.check true',
  'git config --global Mandate.Setup ""',
  'git -C .. config --local --add mandate.check true',
  'git config -f .git/config --type bool --replace-all mandate.x true',
  'git config --unset mandate.check',
  'git config set --comment why mandate.check true',
  'git config unset --all mandate.check',
  'git config --rem mandate',
  'git config remove-section mandate',
  'git config --rename-section mine mandate',
  'git config -- mandate.check -x',
  'k=mandate; sh -c "git config $k.check true"',
  'rm -r .claude/mandate',
  'mv .claude/mandate/.gitignore old',
  'rm .git/mandate-wrapped',
])('denies %s', (command) => expect(judge(bash(command))).toBe('deny change-guardrails'));

it.each([
  'git config mandate.check',
  'git config --get-all mandate.check npm',
  'git config get mandate.check',
  'git config --get-regexp mandate',
  'git config user.name mandate.bot',
  'git config mandates.x 1',
])('allows %s', (command) => expect(judge(bash(command))).toBe('allow'));
