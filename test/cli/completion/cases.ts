import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cli } from '../support/mandate-cli.ts';

/** What the user types after `mandate`, and what Tab adds. */
const CASES = [
  ['stan', 'ding'],
  ['standing wi', 'thdraw'],
  ['standing grant --max-u', 'ses'],
  ['standing --a', 'll'],
  ['--a', 'll'],
  ['completion z', 'sh'],
  ['new --language p', 'ython'],
  ['new --language=j', 'avascript'],
  ['new --language python --te', 'mplate'],
  ['reconcile --reason show --json abc did', '-not-happen'],
  ['run -i region=eu rel', 'ease.yaml'],
  ['run --as=ana rel', 'ease.yaml'],
  ['schedule rel', 'ease.yaml'],
  ['judge --corpus rel', 'ease.yaml'],
  ['approve rel', ''],
  ['run --as rel', ''],
  ['withd', ''],
] as const;

export const TYPED = CASES.map(([typed]) => `mandate ${typed}`);
export const COMPLETED = CASES.map(([typed, added]) => `mandate ${typed}${added}`);

/** Stores the script of a shell as `script` in a home folder with one pipeline, and returns how to start the shell. */
export async function createHome(cli: Cli, shell: string): Promise<{ cwd: string; env: Record<string, string> }> {
  const cwd = join(cli.folder, shell);
  await mkdir(cwd);
  await writeFile(join(cwd, 'release.yaml'), '');
  await writeFile(join(cwd, 'script'), (await cli.run(['completion', shell])).stdout);
  return { cwd, env: { HOME: cwd, ZDOTDIR: cwd, XDG_CONFIG_HOME: cwd, XDG_DATA_HOME: cwd, TERM: 'dumb' } };
}
