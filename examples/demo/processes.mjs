// Runs ordinary `mandate` commands in a temporary data folder, and cleans up when the demo exits.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { say } from './terminal.mjs';

const MANDATE = join(import.meta.dirname, '../../bin/mandate.js');
// The demo must not reach your own servers, databases or notification channels.
const USER_SETTING = /^(?:MANDATE_(?!CACHE$)|TEMPORAL_(?!CLI_PATH$)|DATABASE_URL|OTEL_)/;
// Mandate's progress while it installs Temporal.
const INSTALLING = /only the first time|: \d+ s$|s so far/;

export const folder = mkdtempSync(join(tmpdir(), 'mandate-demo-'));
/** @type {import('node:child_process').ChildProcess[]} */
const children = [];

process.on('exit', () => {
  // Mandate's Temporal server exits with it, even after SIGKILL.
  for (const child of children) child.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130));

/**
 * Starts `mandate dev`: Mandate, its web UI and a Temporal server. It picks free ports, and keeps them on a restart.
 * @param {string} bankUrl
 * @returns {Promise<{ pid: number, address: string, signIn?: string, kill: () => Promise<void> }>}
 */
export async function startServer(bankUrl) {
  const child = spawnMandate(['dev', '--json'], { BANK_URL: bankUrl });
  let log = '';
  createInterface(child.stderr).on('line', (line) => {
    if (INSTALLING.test(line)) say(line);
    else log += `\n${line}`;
  });
  child.on('close', () => {
    if (!child.killed) throw new Error(`Mandate exited unexpectedly.${log}`);
  });

  const [line] = await once(createInterface(child.stdout), 'line');
  const { address, signIn, error } = JSON.parse(line);
  if (error) throw new Error(error.message);

  async function kill() {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  return { pid: Number(child.pid), address, signIn, kill };
}

/** @returns {Promise<number>} How many entries were verified. Throws if the ledger is broken. */
export async function verifyLedger() {
  const child = spawnMandate(['ledger', 'verify', '--json']);
  const [output, errors, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
  if (code !== 0) throw new Error(`The ledger didn't verify.\n${output}${errors}`);
  return JSON.parse(output).entries;
}

/**
 * @param {string[]} args
 * @param {Record<string, string>} [credentials]
 */
function spawnMandate(args, credentials) {
  const inherited = Object.entries(process.env).filter(([name]) => !USER_SETTING.test(name));
  const env = {
    ...Object.fromEntries(inherited),
    ...credentials,
    MANDATE_DATA: join(folder, 'data'),
    MANDATE_CONFIG: join(import.meta.dirname, 'mandate.yaml'),
    // A killed process can't delete its temporary files.
    TMPDIR: folder,
  };
  const child = spawn(process.execPath, [MANDATE, ...args], { cwd: folder, env });
  children.push(child);
  return child;
}
