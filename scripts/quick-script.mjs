// Options of esbuild for the frequent commands with their libraries, as one script that V8 can cache.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

// The files of the commands that bin/mandate.js runs from the script, as commands.ts imports them.
const COMMAND_FILES = ['./approval/inbox.ts', './approval/decide.ts', './run/runs.ts'];
// These load native code.
const EXTERNAL = ['libsql', 'pg'];
// A command that imports one of these starts again in the full program, so it must have had no effect before.
const LEFT_OUT = /\/(?:embedded-environment|traces)\.ts$/;
// An import of this module never resolves, because it looks like a promise.
const HAND_OVER = 'exports.then = () => runFullProgram();';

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
  const isLeftOut = ({ path, importer, kind }) =>
    kind === 'dynamic-import' &&
    (importer === join(src, 'cli', 'commands.ts') ? !COMMAND_FILES.includes(path) : LEFT_OUT.test(path));
  const handOver = {
    name: 'hand-over',
    setup(build) {
      build.onResolve({ filter: /^\./ }, (found) =>
        isLeftOut(found) ? { path: 'all', namespace: 'hand-over' } : null,
      );
      build.onLoad({ filter: /^/, namespace: 'hand-over' }, () => ({ contents: HAND_OVER }));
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
    banner: { js: '(function (module, require, scriptUrl, runFullProgram) {"use strict";' },
    footer: { js: '})' },
  };
}
