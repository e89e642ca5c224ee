import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { readConfigFile } from '../../src/config/file.ts';
import { ExpandedPipeline } from '../../src/contract/run/short-pipeline.ts';
import { runRuleTests } from '../../src/rules/run-tests.ts';
import { listCodeBlocks } from './code-blocks.ts';

const [MODEL = '', SERVERS = '', PIPELINE = '', RULES = '', APPROVERS = '', SETTINGS = ''] = listCodeBlocks(
  'docs/guides/production.md',
  'yaml',
);
const [README_PIPELINE = ''] = listCodeBlocks('README.md', 'yaml');

const readTemplate = (file: string) =>
  parse(readFileSync(new URL(`../../examples/mcp-run/${file}`, import.meta.url), 'utf8'));

it("keeps the template's server and rules", () => {
  expect(parse(SERVERS).mcp).toMatchObject(readTemplate('mandate.yaml').mcp);
  expect(parse(RULES).deny).toEqual(expect.arrayContaining(readTemplate('mandate.rules.yaml').deny));
});

it("gives a valid configuration when its settings are added to the template's", () => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-docs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'mandate.yaml');
  writeFileSync(file, stringify({ ...readTemplate('mandate.yaml'), ...parse(MODEL + SERVERS + SETTINGS) }));

  const { kinds, mcpServers } = readConfigFile(file);

  expect(kinds.map(({ name }) => name).toSorted()).toEqual(parse(PIPELINE).actions.toSorted());
  expect(mcpServers.map(({ name }) => name)).toEqual(parse(PIPELINE).reads);
});

it.each([
  ['on a laptop', PIPELINE],
  ['on a server', PIPELINE.replace(/(?:.*\n){2}$/, APPROVERS)],
  ['in the README', README_PIPELINE],
])('shows a valid pipeline %s', (_, text) => {
  expect(ExpandedPipeline.safeParse(parse(text)).error).toBeUndefined();
});

it('shows rules that pass their test', () => {
  expect(runRuleTests('mandate.rules.yaml', RULES)).toMatchObject({ passed: 1, failures: [] });
});
