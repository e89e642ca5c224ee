import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readRunInput } from '../../src/cli/run/run-input.ts';
import { loadPipeline } from '../../src/client.ts';

const folder = mkdtempSync(join(tmpdir(), 'mandate-large-'));
afterAll(() => rmSync(folder, { recursive: true }));

const START = 'name: &name large\nstages: [{ kind: gate, name: ask, approval: { approvers: [{ id: ana }] } }]\n';

function writePipeline(count: number, toLine: (index: number) => string, section = ''): string {
  const file = join(folder, 'pipeline.yaml');
  writeFileSync(file, START + section + Array.from({ length: count }, (_, index) => `${toLine(index)}\n`).join(''));
  return file;
}

it("refuses a file over the limit before it's parsed", async () => {
  const file = writePipeline(60_000, (index) => `k${index}: [1,`);

  await expect(loadPipeline(file)).rejects.toThrow('is larger than 500 KB');
});

it("refuses a run's input over the limit", async () => {
  const file = writePipeline(200_000, (index) => `k${index}: [1,`);

  await expect(readRunInput('run/large', file)).rejects.toThrow('is larger than 2 MB');
});

it.each<[string, (index: number) => string, string]>([
  ['unknown fields', (index) => `k${index}: 1`, ''],
  ['variables', (index) => ` k${index}: 1`, 'variables:\n'],
  ['aliases', (index) => `k${index}: *name`, ''],
])('answers a file within the limit that has 34,000 %s in seconds', async (_, toLine, section) => {
  const file = writePipeline(34_000, toLine, section);
  const before = process.cpuUsage();

  await loadPipeline(file).catch(() => undefined);

  expect(process.cpuUsage(before).user / 1e6).toBeLessThan(10);
});

it('finds a duplicate field among many', async () => {
  const file = writePipeline(1_001, (index) => ` k${index % 1_000}: 1`, 'variables:\n');

  await expect(loadPipeline(file)).rejects.toThrow(':1004:2: this field appears twice');
});
