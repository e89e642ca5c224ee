#!/usr/bin/env node
'use strict';
const { existsSync } = require('node:fs');
const path = require('node:path');
const { pathToFileURL } = require('node:url');

// People and scripts call these often, so they start from a cached script.
const QUICK_COMMANDS = ['inbox', 'approve', 'reject', 'runs'];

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
  // The full program has the help as a stored text.
  if (!QUICK_COMMANDS.includes(words[0]) || ['--help', '-h'].includes(words.at(-1))) return runFullProgram();
  const { runScript } = require(path.join(folder, 'quick', 'run-script.cjs'));
  return runScript(path.join(folder, 'quick', 'script.cjs'), runFullProgram);
}

async function runFullProgram() {
  const { mandate } = await import(pathToFileURL(program).href);
  await mandate();
}
