import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { built } from '../cli/support/built.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS } from '../support/python.ts';
import { followPage } from './tutorial.ts';

const ROOT = path.resolve(fileURLToPath(new URL('../../', import.meta.url)));

let [folder, wheel] = ['', ''];
beforeAll(async () => {
  [folder] = await Promise.all([mkdtemp(path.join(tmpdir(), 'mandate-pip-')), built()]);
  const python = await installPythonPackages(PYTHON_FRAMEWORKS);
  await execa(python, ['-m', 'pip', 'wheel', '--quiet', '--wheel-dir', folder, path.join(ROOT, 'dist', 'python')]);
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

it.each([
  ['the wheel', async () => wheel],
  ['a git URL', gitUrl],
])('does what the tutorial shows, with the package from %s', async (_, source) => {
  const page = path.join(folder, 'python.md');
  const framework = PYTHON_FRAMEWORKS.find((each) => each.startsWith('pydantic-ai-slim'))?.replace(/\[.*\]/, '');
  const text = (await readFile(path.join(ROOT, 'docs', 'start', 'python.md'), 'utf8'))
    .replace('PATH_OF_MANDATE/dist/python pydantic-ai-slim', `--no-compile '${await source()}' ${framework}`)
    .replaceAll('PATH_OF_MANDATE', `'${ROOT}'`);
  await writeFile(page, text);

  expect(await followPage(page, path.join(ROOT, 'bin', 'mandate.js'))).toBeGreaterThan(0);
});

async function gitUrl(): Promise<string> {
  const { stdout: commit } = await execa('git', ['rev-parse', 'HEAD'], { cwd: ROOT });
  return `git+${pathToFileURL(ROOT).href}@${commit}#subdirectory=src/python`;
}
