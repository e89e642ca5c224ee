import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openCli, type Cli } from '../support/mandate-cli.ts';
import { COMPLETED, createHome, TYPED } from './cases.ts';

let cli: Cli;
beforeAll(async () => {
  cli = await openCli();
});
afterAll(() => cli.remove());

it('completes commands, options, choices and files in bash', async () => {
  // After Tab, Control-A moves to the start, so that the completed line is printed instead of run.
  const keys = TYPED.map((line) => `${line}\t\u0001echo \n`);
  const input = ['eval "$(cat script)"\n', ...keys].join('');

  // Detached, an interactive shell leaves the terminal of the tests alone.
  const { stdout } = await execa('bash', ['--norc', '-i'], {
    ...(await createHome(cli, 'bash')),
    input,
    detached: true,
  });

  expect(stdout.split('\n')).toEqual(COMPLETED);
});

it('names the shells for an unknown one', async () => {
  const ended = await cli.run(['completion', 'tcsh']);

  expect(ended).toMatchObject({
    exitCode: 2,
    stdout: '',
    stderr: expect.stringContaining('bash, zsh, fish') as string,
  });
});
