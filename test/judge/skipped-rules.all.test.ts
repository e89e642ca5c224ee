import { expect, it } from 'vitest';
import { loadRulesText } from '../../src/rules/file.ts';
import type { ShownRules } from '../../src/server/rules/rule-sets.ts';
import { tryRules } from '../../src/server/rules/try-rules.ts';

const RULES = `version: 2
allow:
  - { tool: send_email, when: 'input.to.endsWith("@acme.com")' }
  - { tool: send_invite, when: 'input.to.endsWith("@acme.com")' }
  - { tool: archive, when: input.isOld }
  - { run: make, when: input.command > 3 }
`;

function trial(sort: ShownRules['sort'], tool: string, input: string): ReturnType<typeof tryRules> {
  const loaded = loadRulesText('rules', RULES);
  const shown = { sort, id: '/project/mandate.rules.yaml', name: '', origin: '', source: undefined, loaded };
  return tryRules(shown, { tool, input, facts: '' }, { mayReadFiles: false });
}

it.each([
  ['agent', 'send_email', '{"to": ["a@acme.com"]}', /line 3 .*endsWith/],
  ['agent', 'archive', '{"isOld": "yes"}', /line 5 .*true nor false/],
  ['project', 'mail/send_email', '{"to": ["a@acme.com"]}', /line 3 .*endsWith/],
  ['project', 'make a && make b', '', /line 6 /],
] as const)('reports the failed condition of an allow rule once: %s, %s', (sort, tool, input, error) => {
  expect(trial(sort, tool, input)).toMatchObject({ errors: [expect.stringMatching(error)] });
});

it.each(['a@acme.com', 'a@example.com'])('reports no error for a condition that is true or false: %s', (to) => {
  expect(trial('agent', 'send_email', JSON.stringify({ to }))).toMatchObject({ errors: [] });
});
