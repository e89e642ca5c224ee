// Imports the modules that the configuration file names. Plain JavaScript, since threads use it too.
'use strict';
const { existsSync } = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { fileURLToPath, pathToFileURL } = require('node:url');

const TYPESCRIPT = /^file:.*\.[cm]?ts$/;
// Node's own support for TypeScript lacks enums, for example, and imports of `./cloud` or `./cloud.js` for `cloud.ts`.
const NEEDS_TSX = /MODULE_NOT_FOUND|UNKNOWN_FILE_EXTENSION|UNSUPPORTED_/;
// Keeps tsx away from Mandate's imports.
const SCOPE = { namespace: 'mandate' };

// Shared, so that a file that two modules import is only loaded once.
let esmLoader;
let commonJsLoader;

exports.importModule = async function importModule(module) {
  try {
    const tsx = TYPESCRIPT.test(module) ? findTsx(module) : undefined;
    return await (tsx === undefined ? import(module) : importWithTsx(module, tsx));
  } catch (error) {
    throw addAdvice(error, module);
  }
};

async function importWithTsx(module, tsx) {
  const file = fileURLToPath(module);
  const type = readModuleType(file);
  if (type === 'module') {
    esmLoader ??= import(tsx.esmApi).then(({ register }) => register(SCOPE));
    return (await esmLoader).import(module, module);
  }
  if (type === undefined) {
    // Node goes first, because it accepts a top-level await here, whereas tsx compiles the file to CommonJS.
    try {
      return await import(module);
    } catch (error) {
      if (!(error instanceof SyntaxError) && !NEEDS_TSX.test(error?.code)) throw error;
    }
  }
  commonJsLoader ??= require(tsx.commonJsApi).register(SCOPE);
  return commonJsLoader.require(file, file);
}

/** Returns the entry points of the tsx that the module's project has installed. */
function findTsx(module) {
  try {
    const project = createRequire(module);
    const manifest = project.resolve('tsx/package.json');
    // In the CommonJS build of this API in tsx 4.23.18, `register` can't find its own hooks.
    const esmApi = path.join(path.dirname(manifest), require(manifest).exports['./esm/api'].import.default);
    return { esmApi: pathToFileURL(esmApi).href, commonJsApi: project.resolve('tsx/cjs/api') };
  } catch {
    return undefined;
  }
}

function readModuleType(file) {
  if (file.endsWith('.ts')) return readPackageType(path.dirname(file));
  return file.endsWith('.mts') ? 'module' : 'commonjs';
}

function readPackageType(folder) {
  const manifest = path.join(folder, 'package.json');
  if (existsSync(manifest)) return require(manifest).type;
  const parent = path.dirname(folder);
  return parent === folder ? undefined : readPackageType(parent);
}

function addAdvice(error, module) {
  const advise = (message) => new Error(message, { cause: error });
  if (TYPESCRIPT.test(module) && error?.code === 'ERR_UNKNOWN_FILE_EXTENSION') {
    const advice = 'use Node 22.18 or newer, install tsx in your project, or compile it to JavaScript (.mjs)';
    return advise(`Node ${process.versions.node} cannot load TypeScript; ${advice}`);
  }
  if (error?.code !== 'ERR_MODULE_NOT_FOUND') return error;
  const missing = /package '((?:@[^/']+\/)?[^/']+)'/.exec(error.message)?.[1];
  if (missing !== undefined) return advise(`${error.message}; in that project, run: npm install ${missing}`);
  if (TYPESCRIPT.test(module) && error.url && existsSync(new URL(error.url.replace(/(?:\.js)?$/, '.ts'))))
    return advise(`${error.message}; import it with the extension .ts, or install tsx in your project`);
  return error;
}
