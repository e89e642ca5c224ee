import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import { withFileLock } from '../../src/dev/lock.ts';

/** The folder of the pip package. As PYTHONPATH, it makes `mandate_tools` importable. */
export const PYTHON_SOURCE = fileURLToPath(new URL('../../packages/python', import.meta.url));

/** The versions that were tried last. */
export const PYTHON_FRAMEWORKS = [
  'langchain==1.7.2',
  'langchain-core==1.9.9',
  'langchain-openai==1.8.11',
  'langgraph==1.3.7',
  'langgraph-checkpoint-sqlite==3.2.0',
  'openai-agents==0.30.0',
  'pydantic-ai-slim[openai]==2.85.0',
  'claude-agent-sdk==0.2.207',
  'temporalio==1.39.0',
];

/** Google's ADK has its own environment, because its many dependencies would constrain the other frameworks. */
export const GOOGLE_ADK = ['google-adk==2.17.1'];

export const PYTEST = ['pytest==9.2.0'];

/** Returns the Python of a virtual environment with these packages, which pip installs once per machine. */
export async function installPythonPackages(packages: readonly string[]): Promise<string> {
  const cache = join(getCacheFolder(process.env), 'python');
  const folder = join(cache, digestOf([...packages]).slice(-12));
  const [python, mark] = [join(folder, 'bin', 'python'), join(folder, 'installed')];
  if (existsSync(mark) && existsSync(python)) return python;
  await mkdir(cache, { recursive: true });
  // A virtual environment cannot be moved, so it is made in its place.
  await withFileLock(`${folder}.lock`, {}, async () => {
    if (existsSync(mark) && existsSync(python)) return;
    process.stderr.write(`Installing ${packages.join(' ')}, once\n`);
    await execa('python3', ['-m', 'venv', '--clear', folder]);
    // Python compiles the few modules that a test imports.
    await execa(python, ['-m', 'pip', 'install', '--quiet', '--no-compile', ...packages]);
    await writeFile(mark, '');
  });
  return python;
}
