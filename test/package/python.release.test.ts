import { execa } from 'execa';
import { expect, it } from 'vitest';
import { followPythonTutorial } from './python-tutorial.ts';

const ROOT = new URL('../../', import.meta.url);

it.each(['packages/python', 'src/python'])('does what the tutorial shows, with %s of a git URL', async (folder) => {
  const { stdout: commit } = await execa('git', ['rev-parse', 'HEAD'], { cwd: ROOT });
  const source = `git+${ROOT.href.replace(/\/$/, '')}@${commit}#subdirectory=${folder}`;

  expect(await followPythonTutorial(source)).toBeGreaterThan(0);
});
