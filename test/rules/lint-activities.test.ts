import { expect, it } from 'vitest';
import { parseWrittenConfig } from '../../src/config/file.ts';
import { sortKinds } from '../../src/config/kind-names.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { lintActionRules, lintRulesFile } from '../../src/rules/lint/lint-file.ts';
import { withVersion } from '../support/with-version.ts';

const written = [
  { name: 'book_leave', activity: 'CreateAbsence', taskQueue: 'hr' },
  { name: 'pay_bonus', activity: 'pay_bonuss', taskQueue: 'hr' },
  { name: 'notify', activity: 'notify', taskQueue: 'hr' },
];
const config = parseWrittenConfig({ kinds: written, rules: { kinds: written.map(({ name }) => name) } }, '/');
const kinds = sortKinds({ ...config, ruled: config.rules })!;

const load = (rule: unknown, verdict = 'allow') => ({
  rules: parseCodingAgentRules('rules.yaml', withVersion(JSON.stringify({ [verdict]: [rule] }))),
});
const KNOWN = { tools: new Map(), people: [], groups: [], kinds };

it.each([
  [{ tool: 'CreateAbsence' }, 'book_leave'],
  [{ tool: 'notify|Create*' }, 'book_leave'],
  [{ tool: 'pay_bonuss' }, 'pay_bonus'],
])('warns once that the allow rule %j names an activity, and suggests %s', (rule, kind) => {
  const warnings = [{ line: 1, message: expect.stringMatching(`names an activity.*did you mean ${kind}\\?`) }];

  expect(lintRulesFile(load(rule), KNOWN)).toEqual(warnings);
  expect(lintActionRules(load(rule), kinds)).toEqual(warnings);
});

it.each([{ tool: 'CreateAbsence' }, 'CreateAbsence'])('accepts the deny rule %j', (rule) => {
  expect(lintRulesFile(load(rule, 'deny'), KNOWN)).toEqual([]);
  expect(lintActionRules(load(rule, 'deny'), kinds)).toEqual([]);
});

it.each(['book_leave', 'notify', 'CreateAbsence|book_leave'])('accepts %s', (tool) => {
  expect(lintRulesFile(load({ tool }), KNOWN)).toEqual([]);
});

it("accepts a governed tool with an activity's name, except in the rules for actions", () => {
  const known = { ...KNOWN, tools: new Map([['CreateAbsence', new Set<string>()]]) };
  const loaded = load({ tool: 'CreateAbsence' });

  expect(lintRulesFile(loaded, known)).toEqual([]);
  expect(lintRulesFile(loaded, { ...known, kinds: { ...kinds, fields: {} } })).toHaveLength(1);
});
