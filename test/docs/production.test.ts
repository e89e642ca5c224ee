import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { readConfigFile } from '../../src/config/file.ts';
import { ExpandedPipeline } from '../../src/contract/run/short-pipeline.ts';
import { runRuleTests } from '../../src/rules/run-tests.ts';
import { listCodeBlocks } from './code-blocks.ts';

const BLOCKS = listCodeBlocks('docs/guides/production.md', 'yaml');
const [MODEL = '', SERVERS = '', PIPELINE = '', RULES = '', APPROVERS = '', SETTINGS = '', ...LATER] = BLOCKS;
const [ITEM = '', EDITABLE = '', DEPARTMENTS = '', BUDGET = '', PRICED_MODEL = ''] = LATER;
const [README_PIPELINE = ''] = listCodeBlocks('README.md', 'yaml');

const readTemplate = (file: string) =>
  parse(readFileSync(new URL(`../../examples/mcp-run/${file}`, import.meta.url), 'utf8'));

it("keeps the template's server and rules", () => {
  expect(parse(SERVERS).mcp).toMatchObject(readTemplate('mandate.yaml').mcp);
  expect(parse(RULES).deny).toEqual(expect.arrayContaining(readTemplate('mandate.rules.yaml').deny));
});

it.each([
  ['at first', MODEL + SERVERS + SETTINGS],
  ['with a price and two departments', PRICED_MODEL + SERVERS + SETTINGS + DEPARTMENTS],
])("gives a valid configuration %s, when its settings are added to the template's", (_, settings) => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-docs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'mandate.yaml');
  writeFileSync(file, stringify({ ...readTemplate('mandate.yaml'), ...parse(settings) }));

  const { kinds, mcpServers } = readConfigFile(file);

  expect(kinds.map(({ name }) => name).toSorted()).toEqual(parse(PIPELINE).actions.toSorted());
  expect(mcpServers.map(({ name }) => name)).toEqual(parse(PIPELINE).reads);
});

it.each([
  ['on a laptop', PIPELINE],
  ['on a server', PIPELINE.replace(/(?:.*\n){2}$/, APPROVERS)],
  ['with items and a budget', PIPELINE + ITEM + BUDGET],
  ['in the README', README_PIPELINE],
])('shows a valid pipeline %s', (_, text) => {
  expect(ExpandedPipeline.safeParse(parse(text)).error).toBeUndefined();
});

it.each([
  ['at first', RULES],
  ['with an editable field', RULES + EDITABLE],
])('shows rules that pass their test %s', (_, rules) => {
  expect(runRuleTests('mandate.rules.yaml', rules)).toMatchObject({ passed: 1, failures: [] });
});
