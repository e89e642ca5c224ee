import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { replaceFile } from '../../files/replace-file.ts';
import { followUpgrade, leaveOldNode } from './launcher/follow.ts';

/*
 * Loads `hook-program.cjs` from the same folder with V8's code cache, which saves half of its start-up time. Node has
 * this for modules only since version 22.
 */

// After other exit codes, some clients would run the call. At the end of a turn, this one would make the agent continue.
process.on('uncaughtException', (error) => {
  process.stderr.write(`Mandate could not judge this call: ${error.message}\n`);
  process.exit(process.argv[3] === 'event' ? 0 : 2);
});

const folder = dirname(process.argv[1] ?? '');
leaveOldNode(folder);
followUpgrade(folder);
const program = join(folder, 'hook-program.cjs');
// The name contains the time of the program's last change, because V8 compares only the length of the source.
const cacheName = `hook-program.${statSync(program).mtimeMs}.cache`;
const cache = join(folder, cacheName);
const cachedData = existsSync(cache) ? readFileSync(cache) : undefined;

// The build writes ASCII, which needs less memory as Latin-1.
const script = new Script(readFileSync(program, 'latin1'), { filename: program, cachedData });
script.runInThisContext();
if (cachedData === undefined || script.cachedDataRejected === true) process.once('exit', replaceCodeCacheFile);

function replaceCodeCacheFile(): void {
  try {
    for (const name of readdirSync(folder))
      if (name.endsWith('.cache') && name !== cacheName) rmSync(join(folder, name));
    // Includes the functions that were compiled for this call.
    replaceFile(cache, script.createCachedData());
  } catch {
    // The next call tries again.
  }
}
