import { writeFile } from 'node:fs/promises';
import { execa } from 'execa';
import { quoteForShell } from '../../src/values/plain-text.ts';

const LOADER = '/usr/bin/ld.so';

/**
 * Writes a script that starts the `temporal` program with less processor time, and returns its path. Returns the program
 * itself where the script does not work.
 *
 * At each start, the server computes a checksum of its process's executable, which has 600 MB in conda-forge's build.
 * Started by glibc's loader, it reads the loader instead.
 */
export async function writeLauncher(program: string, script: string): Promise<string> {
  if ((await execa(LOADER, [program, '--version'], { reject: false })).failed) return program;
  // Fewer garbage collections, for more memory, and no threads that spin while they look for work.
  await writeFile(script, `#!/bin/sh\nGOGC=800 GOMAXPROCS=1 exec ${LOADER} ${quoteForShell(program)} "$@"\n`, {
    mode: 0o755,
  });
  return script;
}
