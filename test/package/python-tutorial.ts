import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { built } from '../cli/support/built.ts';
import { createFolder } from '../integrations/coding-judge/project.ts';
import { PYTHON_FRAMEWORKS } from '../support/python.ts';
import { followPage } from './tutorial.ts';

const ROOT = path.resolve(fileURLToPath(new URL('../../', import.meta.url)));

/** Follows the tutorial with the package that pip installs from `source`. Returns the number of steps. */
export async function followPythonTutorial(source: string): Promise<number> {
  const framework = PYTHON_FRAMEWORKS.find((each) => each.startsWith('pydantic-ai-slim'))?.replace(/\[.*\]/, '');
  const text = (await readFile(path.join(ROOT, 'docs', 'start', 'python.md'), 'utf8'))
    .replace('PATH_OF_MANDATE/dist/python pydantic-ai-slim', `--no-compile '${source}' ${framework}`)
    .replaceAll('PATH_OF_MANDATE', `'${ROOT}'`);
  return followPage(path.join(createFolder({ 'python.md': text }), 'python.md'), await built());
}
