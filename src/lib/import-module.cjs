// Imports the modules that the configuration file names. Plain JavaScript, since threads use it too.
'use strict';
const { createRequire } = require('node:module');
const { pathToFileURL } = require('node:url');

// Shared, so that a file that two modules import is only loaded once.
let tsx;

exports.importModule = async function importModule(module) {
  try {
    return await import(module);
  } catch (error) {
    if (/\.[cm]?ts$/.test(module) && error?.code === 'ERR_UNKNOWN_FILE_EXTENSION') {
      tsx ??= loadTsx(module);
      if (tsx !== undefined) return (await tsx).import(module, module);
      const advice = 'use Node 22.18 or newer, install tsx in your project, or compile it to JavaScript (.mjs)';
      throw new Error(`Node ${process.versions.node} cannot load TypeScript; ${advice}`, { cause: error });
    }
    const missing =
      error?.code === 'ERR_MODULE_NOT_FOUND' && /package '((?:@[^/']+\/)?[^/']+)'/.exec(error.message)?.[1];
    if (missing) throw new Error(`${error.message}; in that project, run: npm install ${missing}`, { cause: error });
    throw error;
  }
};

/** Returns the loader that the module's project has installed. Its namespace keeps it away from Mandate's imports. */
function loadTsx(module) {
  let manifest;
  try {
    manifest = createRequire(module).resolve('tsx/package.json');
  } catch {
    return undefined;
  }
  // In the CommonJS build of tsx 4.23.18, `register` can't find its own hooks.
  const api = require(manifest).exports['./esm/api']?.import.default;
  if (api === undefined) return undefined;
  return import(new URL(api, pathToFileURL(manifest)).href).then(({ register }) => register({ namespace: 'mandate' }));
}
