import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { built } from '../cli/support/built.ts';
import { installPythonPackages, PYTEST, PYTHON_FRAMEWORKS } from '../support/python.ts';
import { followPythonTutorial } from './python-tutorial.ts';
import { RUNS_REPETITIONS } from '../support/repetitions.ts';

const ROOT = path.resolve(fileURLToPath(new URL('../../', import.meta.url)));

let [folder, wheel] = ['', ''];
beforeAll(async () => {
  [folder] = await Promise.all([mkdtemp(path.join(tmpdir(), 'mandate-pip-')), built()]);
  await buildWheel(path.join(ROOT, 'dist', 'python'), folder);
  wheel = path.join(folder, (await readdir(folder))[0] ?? '');
});
afterAll(() => rm(folder, { recursive: true, force: true }));

it("builds a small wheel from its path, with types, without dependencies, and with Mandate's version", async () => {
  const { version } = JSON.parse(await readFile(path.join(ROOT, 'package.json'), 'utf8')) as { version: string };
  const { stdout: files } = await execa('python3', ['-m', 'zipfile', '--list', wheel]);

  expect(await readdir(folder)).toEqual([`mandate_tools-${version}-py3-none-any.whl`]);
  expect((await stat(wheel)).size).toBeLessThan(300_000);
  expect(files).toContain('mandate_tools/py.typed');
});

it('gives pytest the fixture mandate, with which its tests and the guide pass', async () => {
  const file = path.join(ROOT, 'test', 'tools', 'testing', 'test_fake_mandate.py');
  const guide = await readFile(path.join(ROOT, 'docs', 'guides', 'testing.md'), 'utf8');
  const example = path.join(folder, 'test_guide.py');
  await writeFile(example, /```python\n(.*?)```/s.exec(guide)?.[1] ?? '');
  const args = ['-B', '-m', 'pytest', '-v', '-p', 'no:cacheprovider', '--rootdir', folder, file, example];

  const { stdout } = await execa(await installPythonPackages(PYTEST), args, { env: { PYTHONPATH: wheel } });

  expect(stdout).toMatch(/test_guide\.py::\w+ PASSED/);
});

it.runIf(RUNS_REPETITIONS)('does what the tutorial shows, with the package from the wheel', async () => {
  expect(await followPythonTutorial(wheel)).toBeGreaterThan(0);
});

async function buildWheel(source: string, target: string): Promise<void> {
  const python = await installPythonPackages(PYTHON_FRAMEWORKS);
  await execa(python, ['-m', 'pip', 'wheel', '--quiet', '--wheel-dir', target, source]);
}
