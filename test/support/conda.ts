import { rm } from 'node:fs/promises';
import { execa } from 'execa';

const INSTALL_MS = 240_000;
const ATTEMPTS = 3;

/** Installs packages of conda-forge, separated by spaces, in a folder. Does nothing without micromamba. */
export async function installFromConda(specification: string, folder: string): Promise<void> {
  const micromamba = (args: readonly string[]) => execa('micromamba', args, { reject: false, timeout: INSTALL_MS });
  if ((await micromamba(['--version'])).exitCode !== 0) return;
  process.stderr.write(`Installing ${specification}, once\n`);
  for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1) {
    // A download that broke off leaves a part of the folder.
    await rm(folder, { recursive: true, force: true });
    const { exitCode, stderr } = await micromamba([
      'create',
      '-y',
      '-q',
      '-p',
      folder,
      '-c',
      'conda-forge',
      ...specification.split(' '),
    ]);
    if (exitCode === 0) return;
    process.stderr.write(`${stderr}\n`);
  }
}
