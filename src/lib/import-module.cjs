// Imports the modules that the configuration file names. Plain JavaScript, since threads use it too.
'use strict';

exports.importModule = async function importModule(module) {
  try {
    return await import(module);
  } catch (error) {
    if (/\.[cm]?ts$/.test(module) && error?.code === 'ERR_UNKNOWN_FILE_EXTENSION') {
      const advice = 'use Node 22.18 or newer, or compile it to JavaScript (.mjs)';
      throw new Error(`Node ${process.versions.node} cannot load TypeScript; ${advice}`, { cause: error });
    }
    const missing =
      error?.code === 'ERR_MODULE_NOT_FOUND' && /package '((?:@[^/']+\/)?[^/']+)'/.exec(error.message)?.[1];
    if (missing) throw new Error(`${error.message}; in that project, run: npm install ${missing}`, { cause: error });
    throw error;
  }
};
