// Options of esbuild for the frequent commands with their libraries, as one script that V8 can cache.
import { join } from 'node:path';

// The files of the commands that bin/mandate.js runs from the script, as commands.ts imports them.
const COMMAND_FILES = ['./approval/inbox.ts', './approval/decide.ts', './run/runs.ts'];
// These load native code.
const EXTERNAL = ['libsql', 'pg'];
// A command that imports one of these starts again in the full program, so it must have had no effect before.
const LEFT_OUT = /\/(?:embedded-environment|traces)\.ts$/;
// An import of this module never resolves, because it looks like a promise.
const HAND_OVER = 'exports.then = () => runFullProgram();';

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
    plugins: [handOver],
    // A script has neither.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'scriptUrl' },
    banner: { js: '(function (module, require, scriptUrl, runFullProgram) {"use strict";' },
    footer: { js: '})' },
  };
}
