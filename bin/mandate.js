#!/usr/bin/env node
'use strict';
const { existsSync, readFileSync } = require('node:fs');
const path = require('node:path');
const { pathToFileURL } = require('node:url');

// People and scripts call these often, so they start from a cached script.
const QUICK_COMMANDS = ['inbox', 'approve', 'reject', 'runs', 'do'];

const folder = path.join(__dirname, '..', 'dist', 'cli');
const program = path.join(folder, 'mandate.js');
if (!existsSync(program)) {
  process.stderr.write('mandate: not built yet; run "npm ci" (or "npm run build") in its folder.\n');
  process.exit(1);
}
// Node ends without a word when nothing is left to wait for, also in the middle of a command.
const brokenOff = () => {
  process.stderr.write('mandate: the command broke off; whether it did its work is not known.\n');
  process.exitCode = 1;
};
process.once('beforeExit', brokenOff);
void run(process.argv.slice(2)).then(() => process.off('beforeExit', brokenOff));

function run(words) {
  if (words[0] === 'hook' && words.length > 2) return runHook(words.slice(1));
  // The full program has the help as a stored text.
  if (!QUICK_COMMANDS.includes(words[0]) || ['--help', '-h'].includes(words.at(-1))) return runFullProgram();
  const { runScript } = require(path.join(folder, 'quick', 'run-script.cjs'));
  return runScript(path.join(folder, 'quick', 'script.cjs'), runFullProgram);
}

// Installed hooks run `mandate hook DATA_FOLDER CLIENT` when their own copy of this program is gone with that folder.
async function runHook([dataFolder, ...words]) {
  const file = path.join(folder, 'agent', 'hook-program.js');
  process.argv.splice(1, Infinity, path.join(dataFolder, 'judge', 'hook.cjs'), ...words);
  require('node:vm').runInThisContext(readFileSync(file, 'latin1'), { filename: file });
}

async function runFullProgram() {
  const { mandate } = await import(pathToFileURL(program).href);
  await mandate();
}
