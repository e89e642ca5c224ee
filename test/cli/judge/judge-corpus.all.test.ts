import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let cli: Cli;
let file: string;
beforeAll(async () => {
  cli = await openCli();
  file = join(cli.folder, 'calls.json');
});
afterAll(async () => cli.remove());

const CALL = { tool: 'Bash', input: { command: 'git push --force origin main' } };

it.each([
  ['deny', 0, '1 of 1 calls were judged as expected'],
  [
    'allow',
    1,
    'expected allow, got deny (rewrite-shared-branch): git push --force origin main\n0 of 1 calls were judged as expected',
  ],
])('compares the expected verdict %s and exits with code %i', async (verdict, exitCode, stdout) => {
  await writeFile(file, JSON.stringify([{ ...CALL, verdict }]));

  expect(await cli.run(['judge', '--corpus', file])).toEqual({ exitCode, stdout, stderr: '' });
});

it('names the line of each unknown or missing verdict', async () => {
  const calls = [
    { ...CALL, verdict: 'denied' },
    { ...CALL, verdict: 'deny' },
  ];
  await writeFile(file, JSON.stringify([...calls, CALL], undefined, '\t'));

  expect(await cli.run(['judge', '--corpus', file])).toEqual({
    exitCode: 2,
    stdout: '',
    stderr: [
      `mandate: ${file}:7:3: [0].verdict: must be one of allow, ask, deny, given "denied"`,
      `mandate: ${file}:16:2: [2].verdict: is missing; must be one of allow, ask, deny`,
    ].join('\n'),
  });
});

it('prints the first budget of a call as an object, and all as a list', async () => {
  const file = join(cli.folder, 'budgets.yaml');
  await writeFile(file, 'version: 2\nallow: [{ tool: pay, budget: [{ max: 1, per: 1h }, { max: 5, per: 1d }] }]');

  const { stdout } = await cli.run(['judge', '--rules', file, '--tool', 'pay', '{}', '--json']);

  expect(JSON.parse(stdout)).toMatchObject({ budget: { seconds: 3_600 }, budgets: [{}, { seconds: 86_400 }] });
});
