import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { parseWrittenConfig } from '../../src/config/file.ts';
import { prepareTestRules } from '../../src/testing/rules.ts';

it.each([
  ['all', ['pay', 'refund', 'files/write_file']],
  [['pay'], ['pay', 'files/write_file']],
] as const)('keeps MCP tools under the rules with the kinds %j', (kinds, expected) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'mandate-test-rules-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const written = {
    kinds: ['pay', 'refund'].map((name) => ({ name, module: './kind.js' })),
    mcp: { files: { command: ['files'], actions: ['write_file'] } },
  };
  const config = readConfig({ MANDATE_DATA: folder }, parseWrittenConfig(written, folder));

  expect(prepareTestRules({ rules: { kinds, text: 'version: 2' } }, config).kinds).toEqual(expected);
});
