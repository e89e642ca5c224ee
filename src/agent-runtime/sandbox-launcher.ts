import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { findProgram } from '../lib/find-program.ts';

// A socket of another program may have gone since it was listed, and bubblewrap would fail to cover it.
const SCRIPT = `#!/bin/sh
left=$#
while [ $left -gt 0 ]; do
  if [ "$1 $2" = '--ro-bind /dev/null' ]; then
    if [ -e "$3" ]; then set -- "$@" --ro-bind "\${0%/*}/empty" "$3"; fi
    shift 3; left=$((left - 3))
  else
    set -- "$@" "$1"
    shift; left=$((left - 1))
  fi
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
