import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Script } from 'node:vm';
import { getCacheFolder } from '../../config/cache-folder.ts';
import { readCodeCache, writeCodeCache } from './code-cache.ts';

/** The function that `scripts/quick-script.mjs` wraps around the commands. */
type Wrapper = (
  module: object,
  require: NodeJS.Require,
  scriptUrl: string,
  importLeftOut: (name: string) => Promise<unknown>,
) => void;

// The build replaces it. V8 compares only the length of a script with its cache.
declare const SCRIPT_HASH: string;

const SIGNAL_EXIT = 128;
// Each of them makes a command run other code, and a cache has only the code that ran.
const ACCESS_SETTINGS = ['MANDATE_URL', 'TEMPORAL_ADDRESS', 'DATABASE_URL'];

/**
 * Runs the command line from one script with V8's code cache, which saves most of the time to load modules. If the
 * command needs a part that the script lacks, such as an embedded server, it starts again with `runFullProgram`, so it
 * must have had no effect before. Only `do` loads that part instead.
 */
export function runScript(file: string, runFullProgram: () => Promise<void>): Promise<void> {
  const cache = findCacheFile();
  const cachedData = cache === undefined ? undefined : readCodeCache(cache);
  // The build writes ASCII, which is read fastest as Latin-1.
  const script = new Script(readFileSync(file, 'latin1'), { filename: file, cachedData });
  const isCached = cachedData !== undefined && script.cachedDataRejected !== true;
  return new Promise((resolve, reject) => {
    const module = { exports: { mandate: runFullProgram } };
    const wrapper = script.runInThisContext() as Wrapper;
    const url = pathToFileURL(file).href;
    const importLeftOut = (name: string): Promise<unknown> => {
      // It may have started its task already, and must not start another.
      if (process.argv[2] === 'do' && name !== 'command') return import(new URL(`../../${name}.js`, url).href);
      resolve(runFullProgram());
      return new Promise(() => undefined);
    };
    wrapper(module, createRequire(file), url, importLeftOut);
    module.exports.mandate().then(() => {
      // A command that failed has compiled too little, unlike a task that the user has stopped following.
      const hasRun = !process.exitCode || Number(process.exitCode) > SIGNAL_EXIT;
      if (!isCached && cache !== undefined && hasRun) writeCodeCache(cache, () => script.createCachedData());
      return resolve();
    }, reject);
  });
}

function findCacheFile(): string | undefined {
  const access = ACCESS_SETTINGS.map((name) => Number(Boolean(process.env[name]))).join('');
  const name = [process.argv[2], access, SCRIPT_HASH, process.version, process.arch].join('-');
  try {
    return join(getCacheFolder(process.env), 'commands', name);
  } catch {
    // The user has no home folder, as in some containers.
    return undefined;
  }
}
