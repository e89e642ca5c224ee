import { expect, it } from 'vitest';
import { loadRulesText } from '../../src/rules/file.ts';

const findFaults = (rules: string): string | undefined => loadRulesText('rules', `version: 2\n${rules}`).faults;

it.each([
  ['when', 'input.to in ["card", "bank"]'],
  ['when', "input.to in ['card', 'bank']"],
  ['when', 'input.items[0].name == "it\'s"'],
  ['when', 'input.items.exists(item, item.price > 5)'],
  ['when', 'input.name == "Smith, Ann"'],
  ['when', 'input.subject.startsWith("Re: ")'],
  ['when', String.raw`input.path in ["C:\\temp"]`],
  ['when', 'input.vip ? input.amount > 9 : input.amount > 5'],
  ['when', '!input.force'],
  ['when', '! input.force'],
  ['when', '!(input.to in ["a", "b"])'],
  ['when', '"vip" in input.tags && input.to == "card"'],
  ['when', '["a", "b"] == input.tags'],
  ['because', "it's too much, ask Lea"],
  ['because', 'Careful: this is live'],
  ['because', '@lea decides'],
  ['because', '`refund` is final'],
  ['title', '{{ input.order }} is refunded'],
  ['title', 'Refund {{ input.amount }}, order {{ input.order }}'],
  ['tool', '*'],
  ['tool', '*/delete_*'],
  ['write', '*.lock'],
  ['read', '**/.env'],
  ['write', 'app/[id]/page.tsx'],
  ['run', 'git commit -m "wip: x"'],
  ['run', 'kubectl delete pods,services'],
])('refuses the unquoted %s: %s, and names its line', (name, value) => {
  const tool = ['tool', 'write', 'read', 'run'].includes(name) ? '' : 'tool: refund, ';

  expect(findFaults(`ask:\n  - { ${tool}${name}: ${JSON.stringify(value)} }\n`)).toBeUndefined();
  expect(findFaults(`ask:\n  - { ${tool}${name}: ${value} }\n`)).toMatch(/^rules:3:\d+: /);
});
