import os from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { installFromConda } from '../support/conda.ts';

const INSTALLED = path.join(os.homedir(), '.cache', 'mandate-test-compose');
const COMMANDS = [
  ['docker', 'compose'],
  [path.join(INSTALLED, 'bin', 'docker-compose')],
  [path.join(INSTALLED, 'lib', 'docker', 'cli-plugins', 'docker-compose')],
];

/** Returns the command of Docker Compose, or undefined if it is missing and cannot be installed. */
export async function installCompose(): Promise<readonly string[] | undefined> {
  return (await findCompose()) ?? (await installFromConda('docker-compose>=2', INSTALLED).then(findCompose));
}

async function findCompose(): Promise<readonly string[] | undefined> {
  for (const [program = '', ...args] of COMMANDS)
    if ((await execa(program, [...args, 'version'], { reject: false })).exitCode === 0) return [program, ...args];
  return undefined;
}
