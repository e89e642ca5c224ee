// Checks the format and the lints of the Python files, and the types of the package, its merged copy and the examples.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { GOOGLE_ADK, installPythonPackages, PYTHON_FRAMEWORKS, PYTHON_SOURCE } from '../test/support/python.ts';
import { mergePythonPackage } from './python-module.mjs';

const CHECKERS = ['ruff==0.17.9', 'pyright==1.1.414'];
const ROOT = fileURLToPath(new URL('../', import.meta.url));

const [checkers, frameworks, adk] = await Promise.all([
  installPythonPackages(CHECKERS),
  installPythonPackages(PYTHON_FRAMEWORKS),
  installPythonPackages(GOOGLE_ADK),
]);
const project = mkdtempSync(join(tmpdir(), 'mandate-python-'));

async function check(args: readonly string[], cwd = ROOT): Promise<void> {
  const env = { PYRIGHT_PYTHON_IGNORE_WARNINGS: '1', RUFF_NO_CACHE: 'true' };
  const { failed } = await execa(checkers, ['-m', ...args], { cwd, env, stdio: 'inherit', reject: false });
  if (failed) process.exitCode = 1;
}

try {
  await check(['ruff', 'format', '--check']);
  await check(['ruff', 'check']);
  await check(['pyright', '--warnings', '--pythonpath', frameworks]);
  await check(['pyright', '--warnings', '--pythonpath', adk, 'examples/chat-adk']);
  // A project that copies the file has its own settings, and none of the frameworks.
  const copy = join(project, 'mandate_tools.py');
  writeFileSync(copy, mergePythonPackage(join(PYTHON_SOURCE, 'mandate_tools')));
  await check(['pyright', '--warnings', '--pythonpath', checkers, copy], project);
} finally {
  rmSync(project, { recursive: true, force: true });
}
