// Hundreds of processes and workflow threads of the tests load the same 600 files of Temporal's SDK, and Node 20 has no
// cache for compiled code. With `--require`, this file loads them from one. Run as a program, it writes that cache.
'use strict';
const { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } = require('node:fs');
const Module = require('node:module');
const path = require('node:path');
const { cachedDataVersionTag, deserialize, serialize } = require('node:v8');
const { Script } = require('node:vm');

const PACKAGES = ['@temporalio/client', '@temporalio/worker', 'pg', 'libsql'];
const INSTALLED = path.join(__dirname, '..', '..', 'node_modules');
// A plain script can have neither of these.
const NEEDS_NODE = /^#!|\bimport\(/;

// The tag changes with V8's version and options, and the folder with each installation.
const { ino, mtimeMs } = statSync(path.join(INSTALLED, '@temporalio'));
const FILE = path.join(INSTALLED, '.cache', 'test-code', [cachedDataVersionTag(), ino, mtimeMs].join('-'));

// Node has no public hooks for `require` before version 22, and later versions change these private ones.
if (process.versions.node.startsWith('20.')) {
  const isWritten = existsSync(FILE);
  if (require.main === module && !isWritten) writeCache();
  else if (isWritten) useCache();
}

function useCache() {
  const { paths, code } = deserialize(readFileSync(FILE));
  hookResolution((key, resolve) => paths.get(key) ?? resolve());
  hookCompilation((source, filename) => code.has(filename) && compile(source, filename, code.get(filename)));
}

function writeCache() {
  const paths = new Map();
  const scripts = new Map();
  hookResolution((key, resolve) => paths.set(key, resolve()).get(key));
  hookCompilation(
    (source, filename) => !NEEDS_NODE.test(source) && scripts.set(filename, compile(source, filename)).get(filename),
  );
  for (const name of PACKAGES) require(name);

  // After a script has run, its cache also has the functions that it called.
  const code = new Map([...scripts].map(([filename, script]) => [filename, script.createCachedData()]));
  const unfinished = `${FILE}.${process.pid}`;
  mkdirSync(path.dirname(FILE), { recursive: true });
  writeFileSync(unfinished, serialize({ paths, code }));
  renameSync(unfinished, FILE);
}

function compile(source, filename, cachedData) {
  return new Script(Module.wrap(source), { filename, cachedData });
}

function hookResolution(findPath) {
  const original = Module._resolveFilename;
  Module._resolveFilename = (request, parent, isMain, options) => {
    const resolve = () => original.call(Module, request, parent, isMain, options);
    return options === undefined ? findPath(`${parent?.path}\0${request}`, resolve) : resolve();
  };
}

/** `findScript` returns false for a file that Node compiles itself. */
function hookCompilation(findScript) {
  const original = Module.prototype._compile;
  Module.prototype._compile = function (source, filename, format) {
    const script = format !== 'module' && findScript(source, filename);
    if (!script) return original.call(this, source, filename, format);
    const load = Object.assign((id) => this.require(id), {
      resolve: (request, options) => Module._resolveFilename(request, this, false, options),
      cache: require.cache,
      extensions: Module._extensions,
      // In a preloaded file, `require.main` stays undefined.
      // oxlint-disable-next-line typescript/no-deprecated
      main: process.mainModule,
    });
    return script.runInThisContext().call(this.exports, this.exports, load, this, filename, this.path);
  };
}
