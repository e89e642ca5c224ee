import { expect, it } from 'vitest';
import { parseYaml } from '../../src/files/yaml.ts';
import { loadRulesText } from '../../src/rules/file.ts';

const listFaults = (text: string): string[] => loadRulesText('rules', text).faults?.split('\n') ?? [];

/** Does what the errors say, and returns the data of the corrected file. */
function followAdvice(text: string): unknown {
  const lines = text.split('\n');
  for (const fault of listFaults(text)) {
    const [, number, line] = /^rules:(\d+):.*? change the line to: (.*)/.exec(fault) ?? [];
    if (line === undefined) throw new Error(`No corrected line in: ${fault}`);
    const index = Number(number) - 1;
    lines[index] = lines[index]?.replace(/\S.*/, () => line) ?? '';
  }
  expect(listFaults(lines.join('\n'))).toEqual([]);
  return parseYaml('rules', lines.join('\n')).value;
}

it('reports missing quotes once, with the corrected line', () => {
  expect(listFaults('deny:\n  - { tool: refund, when: input.to in ["card", "bank"] } # Lea\'s\n')).toEqual([
    `rules:2:27: this value needs quotes; change the line to: - { tool: refund, when: 'input.to in ["card", "bank"]' } # Lea's`,
  ]);
});

it('also reports a mistake that quotes would not correct', () => {
  expect(listFaults('deny:\n  - { tool: refund, wehn: input.to in [1, 2] }')).toEqual([
    expect.stringContaining('needs quotes'),
    expect.stringContaining('"wehn" is unknown'),
  ]);
});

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
  ['write', '{src,test}/**'],
  ['run', 'git commit -m "wip: x"'],
  ['run', 'kubectl delete pods,services'],
])('corrects the unquoted %s: %s', (name, value) => {
  const isPattern = ['tool', 'write', 'read', 'run'].includes(name);
  const rule = { ...(!isPattern && { tool: 'refund' }), [name]: value, deadline: '1h' };
  const fields = Object.entries(rule).map((field) => field.join(': '));

  for (const text of [
    `ask:\n  - { ${fields.join(', ')} }\n`,
    `ask: [{${fields.toReversed().join(', ')}}]`,
    `ask:\r\n- ${fields.join(' # why\r\n  ')}\r\n`,
    `ask:\n  - {\n      ${fields.join(',\n      ')},\n    }\n`,
  ]) {
    expect(listFaults(text).length).toBeLessThan(2);
    expect(followAdvice(text)).toEqual({ ask: [rule] });
  }
});

it.each([
  ['git commit -m "wip: x"', 'git commit -m "wip: x"'],
  ["{ tool: a, when: 'input.to == 'card'' }", { tool: 'a', when: "input.to == 'card'" }],
  ['{ tool: a, when: "input.to in ["a", "b"]" }', { tool: 'a', when: 'input.to in ["a", "b"]' }],
  ["{ tool: a, because: 'it's final' }", { tool: 'a', because: "it's final" }],
  ['{ write: *.md, except: [*.a.md, b.md] }', { write: '*.md', except: ['*.a.md', 'b.md'] }],
  [
    '{ tool: a, show: { Order id: input.id }, when: !input.a }',
    { tool: 'a', show: { 'Order id': 'input.id' }, when: '!input.a' },
  ],
])('corrects each line with %s', (written, rule) => {
  expect(followAdvice(`ask:\n  - ${written}\n  - ls\n  - ${written}\n`)).toEqual({ ask: [rule, 'ls', rule] });
});

it.each([
  '{ tool: refund when: input.amount > 5 }',
  'tool: refund, when: input.amount > 5',
  '{ tool: refund, when input.to in [1] }',
  '{ tool: refund, because: too much, when input.amount > 5 }',
  '{ tool: refund, pay }',
  '{ tool: refund, approvers: ana, ben }',
  '{ tool: refund, approvers: ["ana" "ben"] }',
  '{ tool: refund, when: input.to in [1, 2 }',
  '{ tool: refund',
  '{ tool: refund },',
  'run: "git push" --force',
  'run: "git push',
  '*misspelt',
  'run: make release #2 of the steps',
  'tool: refund\n    when: !input.a &&\n      input.b',
])('suggests no quotes that would hide the mistake in %j', (written) => {
  const faults = listFaults(`deny:\n  - ${written}\n`);

  expect(faults).not.toEqual([]);
  expect(faults.join()).not.toContain('needs quotes');
});

it("doesn't repeat a line of a file that can contain credentials", () => {
  expect(() => parseYaml('config', 'mail: { password: ab[1]c }')).toThrow(/^config:1:19: this value needs quotes$/);
});
