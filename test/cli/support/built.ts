import { execFileSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { getCacheFolder } from '../../../src/config/cache-folder.ts';
import { withFileLock } from '../../../src/dev/lock.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

let building: Promise<string> | undefined;

/** Builds the program when a source is newer than the build, once for all test files that run at the same time. */
export function built(): Promise<string> {
  return (building ??= build());
}

/** Returns the settings with which a command in another home folder finds the tests' `temporal` program. */
export function temporalSettings(): Record<string, string> {
  const { TEMPORAL_CLI_PATH } = process.env;
  return { MANDATE_CACHE: getCacheFolder(process.env), ...(TEMPORAL_CLI_PATH !== undefined && { TEMPORAL_CLI_PATH }) };
}

async function build(): Promise<string> {
  const lock = join(tmpdir(), `mandate-build-${statSync(ROOT).ino}.lock`);
  await withFileLock(lock, {}, () => {
    if (isStale()) execFileSync(process.execPath, [join(ROOT, 'scripts', 'build.mjs')], { stdio: 'inherit' });
    return Promise.resolve();
  });
  return join(ROOT, 'bin', 'mandate.js');
}

/** Returns whether a source is newer than the last file that a build writes. */
export function isStale(): boolean {
  const help = statSync(join(ROOT, 'dist', 'cli', 'help.json'), { throwIfNoEntry: false });
  const changed = ['src', 'packages'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      // Python writes these while the tests run.
      .filter((file) => /\.\w+$/.test(file) && !file.includes('__pycache__'))
      .map((file) => statSync(join(ROOT, folder, file)).mtimeMs),
  );
  return help === undefined || Math.max(...changed) > help.mtimeMs;
}
