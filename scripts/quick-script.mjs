// Options of esbuild for the frequent commands with their libraries, as one script that V8 can cache.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

// The files of the commands that bin/mandate.js runs from the script, as commands.ts imports them.
const COMMAND_FILES = ['./approval/inbox.ts', './approval/decide.ts', './run/runs.ts', './do/do.ts'];
// These load native code.
const EXTERNAL = ['libsql', 'pg'];
// The script lacks these modules. run-script.ts says what happens if a command imports one.
export const LEFT_OUT = ['dev/embedded-environment', 'temporal/traces'];

// Loading Temporal's message types takes a quarter of a decision, and a client needs only some of them.
const CLIENT_MESSAGES = {
  name: 'client-messages',
  setup(build) {
    build.onLoad({ filter: /@temporalio.proto.protos.json-module\.js$/ }, ({ path }) => {
      const [, before, json, after] = /^(.*?\.addJSON\()(\{.*\})(\);.*)$/s.exec(readFileSync(path, 'utf8'));
      const types = JSON.parse(json);
      // Those of workers, of Temporal Cloud's administration, and of the API's documents.
      delete types.coresdk;
      delete types.temporal.nested.api.nested.cloud;
      delete types.grpc.nested.gateway;
      return { contents: `${before}JSON.parse(${JSON.stringify(JSON.stringify(types))})${after}` };
    });
  },
};

export function getQuickOptions(src) {
  const findLeftOut = ({ path, importer, resolveDir, kind }) => {
    if (kind !== 'dynamic-import') return undefined;
    if (importer === join(src, 'cli', 'commands.ts')) return COMMAND_FILES.includes(path) ? undefined : 'command';
    return LEFT_OUT.find((name) => join(src, `${name}.ts`) === join(resolveDir, path));
  };
  const handOver = {
    name: 'hand-over',
    setup(build) {
      build.onResolve({ filter: /^\./ }, (found) => {
        const path = findLeftOut(found);
        return path === undefined ? null : { path, namespace: 'hand-over' };
      });
      // An import waits for this module, because it looks like a promise.
      build.onLoad({ filter: /^/, namespace: 'hand-over' }, ({ path }) => ({
        contents: `exports.then = (resolve, reject) => importLeftOut(${JSON.stringify(path)}).then(resolve, reject);`,
      }));
    },
  };
  return {
    entryPoints: { 'cli/quick/script': join(src, 'cli', 'mandate.ts') },
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'none',
    external: EXTERNAL,
    plugins: [handOver, CLIENT_MESSAGES],
    // A script has neither.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'scriptUrl' },
    banner: { js: '(function (module, require, scriptUrl, importLeftOut) {"use strict";' },
    footer: { js: '})' },
  };
}
