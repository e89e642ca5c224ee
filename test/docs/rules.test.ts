import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Ajv } from 'ajv';
import { describe, expect, it } from 'vitest';
import { rulesJsonSchema } from '../../scripts/rules-schema.ts';
import { createDefaultRulesText } from '../../src/cli/agent/setup/default-rules.ts';
import { readRulesSchema } from '../../src/cli/rules/schema-file.ts';
import { parseYaml } from '../../src/files/yaml.ts';
import { lintRules } from '../../src/rules/lint/lint.ts';
import { loadRulesText } from '../../src/rules/file.ts';
import { runRuleTests } from '../../src/rules/run-tests.ts';
import { createFirstFile } from '../../src/server/overview/allow-line.ts';
import { withVersion } from '../support/with-version.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const read = (page: string) => readFileSync(path.join(ROOT, page), 'utf8');
const listYaml = (text: string) => [...text.matchAll(/^```yaml\n(.*?)^```/gms)].map(([, yaml = '']) => yaml);
const listFiles = (folder: string, end: string) =>
  readdirSync(path.join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(end))
    .map((name) => `${folder}/${name}`);

const validate = new Ajv({ allowUnionTypes: true, keywords: ['patternErrorMessage'] }).compile(rulesJsonSchema());
const fitsSchema = (text: string) => validate(parseYaml('rules', text).value);

describe('a rules file in the manual', () => {
  const files = ['README.md', ...listFiles('docs', '.md')].flatMap((page) =>
    listYaml(read(page))
      .filter((yaml) => /^(?:allow|ask|deny):|^- \{ (?:tool|run|read|write|rule):/m.test(yaml))
      .map((yaml, index) => ({ page, number: index + 1, yaml })),
  );

  it.each(files)('has no mistake and gets no warning: $page, $number', ({ yaml }) => {
    const part = yaml.startsWith('- ') ? `deny:\n${yaml}` : yaml;
    const file = /^version:/m.test(part) ? part : `version: 2\n${part}`;
    const { rules, faults } = loadRulesText('manual', file);

    expect(faults).toBeUndefined();
    expect(lintRules(rules, { tools: new Map(), people: [], groups: ['ops', 'finance'] })).toEqual([]);
    expect(fitsSchema(file)).toBe(true);
  });

  it('fails its test as the guide prints it', () => {
    const [, section = ''] = read('docs/guides/rules.md').split('## Test your rules');

    const { failures } = runRuleTests('mandate.rules.yaml', listYaml(section)[0] ?? '');

    expect(failures).toEqual(section.match(/(?<=^ {2}failed ).*/gm));
  });
});

describe('a rules file that Mandate offers', () => {
  const sections = read('docs/guides/ready-made-rules.md').split(/^## /m).slice(1);
  const [invited] = listYaml(read('docs/guides/tools.md').split('## 2. Try a rule')[1] ?? '');
  const support = read('examples/support/mandate.rules.yaml');

  it.each([
    ...sections.map((text) => [`ready-made: ${text.split('\n', 1)[0]}`, listYaml(text)[0] ?? '']),
    ...listFiles('examples', 'mandate.rules.yaml').map((file) => [file, read(file)]),
    ["examples/support with the guide's line", support.replace('allow:', `  ${invited}allow:`)],
    ['init', createDefaultRulesText(false)],
    ['init --shadow', createDefaultRulesText(true)],
    ['init with the lines of its comments', createDefaultRulesText(false).replaceAll(/^ {2}# /gm, '  ')],
    ['a suggestion', createFirstFile("- { tool: Write, when: 'has(input.file_path)' }")],
  ])('passes its tests and fits the schema: %s', (_, text = '') => {
    const { passed, failures } = runRuleTests('rules', text);

    expect(failures).toEqual([]);
    expect(passed).toBeGreaterThan(0);
    expect(fitsSchema(text)).toBe(true);
  });
});

describe('the published schema of rules', () => {
  type Part = { properties: Record<string, { description?: string }> };
  const published = JSON.parse(readRulesSchema()) as Part & { definitions: Record<string, Part> };
  const { Line, Budget, ShownValue, Fact, Test } = published.definitions;

  it('matches the code; update it with: npm run schemas', () => {
    expect(published).toEqual(rulesJsonSchema());
  });

  it.each([
    ['zzzzzzzz: 1', published],
    ['ask: [{ zzzzzzzz: 1 }]', Line],
    ['allow: [{ tool: pay, budget: { zzzzzzzz: 1 } }]', Budget],
    ['ask: [{ tool: pay, show: { A: { zzzzzzzz: 1 } } }]', ShownValue],
    ['facts: { order: { zzzzzzzz: 1 } }', Fact],
    ['tests: [{ zzzzzzzz: 1 }]', Test],
  ])('describes exactly the fields that the parser offers for %s', (text, part) => {
    const offered = loadRulesText('rules', withVersion(text)).faults?.split('expected one of: ')[1]?.split(', ') ?? [];

    const described = Object.entries(part?.properties ?? {}).flatMap(([name, each]) => (each.description ? name : []));
    expect(described.toSorted()).toEqual(offered.toSorted());
    expect(fitsSchema(withVersion(text))).toBe(false);
  });

  it.each([
    ['', true],
    ['deny:\nask:\nallow: []\nfacts:\ntests:', true],
    ['approvers: ana, ben\nask: [{ tool: [pay, refund], except: pay, editable: amount, deadline: 1 hour 30m }]', true],
    ['allow: [{ run: make, budget: [{ max: 0.5, per: 1.5 days }], approvers: ana }]', true],
    ['facts: { a: { fetch: get_a, with: }, b: { fetch: get_b, each: context.a, with: { ids: [item, 1] } } }', true],
    ['tests: [{ tool: pay, input: , expect: ask, approvers: ana, at: 2030-12-24 18:00:00 Z }]', true],
    ['version: 3', false],
    ['extends: builtin', false],
    ['mode: enforced', false],
    ['wait: 5', false],
    ['deny: git push', false],
    ['deny: [{ rule: drop-date }]', false],
    ['deny: [{ because: never }]', false],
    ['deny: [{ run: make, tool: pay }]', false],
    ['ask: [{ tool: pay, quorum: two }]', false],
    ['ask: [{ tool: pay, deadline: 4hh }]', false],
    ['ask: [{ tool: pay, irreversible: no }]', false],
    ['ask: [{ tool: pay, show: { Amount: inptu.amount } }]', false],
    ['allow: [{ tool: pay, budget: { max: 5 } }]', false],
    ['facts: { order: shop/get_order }', false],
    ['tests: [{ run: make }]', false],
    ['tests: [{ run: make, expect: denied }]', false],
    ['tests: [{ run: make, expect: deny, at: 2030-12-24 }]', false],
  ])('judges %j as the parser does', (given, isValid) => {
    const text = withVersion(given);
    expect(loadRulesText('rules', text).faults === undefined).toEqual(isValid);
    expect(fitsSchema(text)).toEqual(isValid);
  });
});
