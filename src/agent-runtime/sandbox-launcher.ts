import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { findProgram } from '../lib/find-program.ts';

const SCRIPT = `#!/bin/sh
for word; do
  shift
  if [ "$last $word" = '--ro-bind /dev/null' ]; then set -- "$@" "\${0%/*}/empty"; else set -- "$@" "$word"; fi
  last=$word
done
exec bwrap "$@"
`;

/**
 * Returns the settings with which a hidden file is empty on Linux. The runtime covers it with a device that cannot be
 * opened, and Yarn fails at that, because it reads the settings in each folder above the clone.
 */
export async function createLauncher(folder: string): Promise<{ readonly bwrapPath?: string }> {
  if (process.platform !== 'linux') return {};
  const bwrapPath = path.join(folder, 'launcher');
  await Promise.all([writeFile(bwrapPath, SCRIPT, { mode: 0o700 }), writeFile(path.join(folder, 'empty'), '')]);
  // Some machines run no programs from their temporary folder.
  return (await findProgram(bwrapPath, '/', '')).isExecutable ? { bwrapPath } : {};
}
