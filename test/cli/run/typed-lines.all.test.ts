import { execa } from 'execa';
import { expect, it } from 'vitest';
import { bundleProgram } from '../../support/bundle-program.ts';
import { within } from '../../support/until.ts';

const PROGRAM = await bundleProgram(new URL('children/close-input.ts', import.meta.url));

// The next socket would get a free descriptor 0, and Node aborts when that socket is closed.
it.each([
  { input: '/dev/null, as under a service manager', stdin: 'ignore' as const },
  { input: 'a pipe that stays open', stdin: 'pipe' as const },
])('lets the process exit without freeing descriptor 0 if its input is $input', async ({ stdin }) => {
  const ended = await within('the exit', execa(process.execPath, [PROGRAM], { stdin, reject: false }));

  expect(ended).toMatchObject({ exitCode: 0, stdout: 'taken' });
});
