import { fileURLToPath } from 'node:url';

/** Speeds up the loading of Temporal's SDK. Run with the V8 options of a process, it writes the cache for that process. */
export const CODE_CACHE = fileURLToPath(new URL('code-cache.cjs', import.meta.url));

/**
 * V8 optimizes code and collects garbage in further threads, which pays only if cores are idle. That includes the HTTP
 * parser of `fetch`, which is WebAssembly: optimizing it takes as long as the rest of a small program.
 */
export const SHORT_LIVED_V8 = [
  '--no-opt',
  '--no-wasm-tier-up',
  '--no-wasm-dynamic-tiering',
  '--single-threaded-gc',
  '--min-semi-space-size=8',
];

/**
 * All cores are busy, so fewer garbage collections in one thread are cheaper. Some tests turn on `--expose-gc`, and a
 * change of options would invalidate the code cache for the rest of the process.
 */
export const LONG_LIVED_V8 = ['--max-semi-space-size=64', '--single-threaded-gc', '--expose-gc'];

/**
 * Options for a Node process that loads Temporal's SDK and lives for seconds. A small program is faster without them,
 * because they turn off the code cache of Node's own modules.
 */
export const SHORT_LIVED = [...SHORT_LIVED_V8, '--require', CODE_CACHE];
