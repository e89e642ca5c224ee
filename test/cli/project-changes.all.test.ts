import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { trackChangedFiles } from '../../src/cli/project/changed-files.ts';

const SOURCES = ['pipeline.yaml', 'src/worker.py', 'src/actions/scale.ts'];
const OTHERS = ['rules.yaml', 'cloud.log', 'src/a.test.ts', 'node_modules/a/index.js', '.mandate-data/hook.cjs'];

it('reports each changed or deleted source file once, and no other files', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-changes-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = [...SOURCES, ...OTHERS].map((name) => join(folder, name));
  for (const file of files) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
    utimesSync(file, 0, 0);
  }
  const listChanged = await trackChangedFiles(folder, [join(folder, 'rules.yaml')]);
  expect(await listChanged()).toEqual([]);

  for (const file of files) writeFileSync(file, 'edited');
  rmSync(join(folder, 'pipeline.yaml'));

  expect(await listChanged()).toEqual(SOURCES);
  expect(await listChanged()).toEqual([]);
});
