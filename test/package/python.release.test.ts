import { execa } from 'execa';
import { expect, it } from 'vitest';
import { followPythonTutorial } from './python-tutorial.ts';

const ROOT = new URL('../../', import.meta.url);

it('does what the tutorial shows, with a git URL', async () => {
  const { stdout: commit } = await execa('git', ['rev-parse', 'HEAD'], { cwd: ROOT });
  const source = `git+${ROOT.href.replace(/\/$/, '')}@${commit}#subdirectory=packages/python`;

  expect(await followPythonTutorial(source)).toBeGreaterThan(0);
});
