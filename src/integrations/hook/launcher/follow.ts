import type * as ChildProcess from 'node:child_process';
import { existsSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { findNewestMandate, isSameBuild } from './find-mandate.ts';
import { compareVersions, LAUNCHER, readLauncherRecord } from './record.ts';

// Exists while a hook has the files renewed, and after a failure, so that a broken package delays only a few calls.
const RENEWING_FILE = 'renewing';
const RENEW_AGAIN_MS = 60_000;
const RENEW_TIMEOUT_MS = 10_000;

/** Has an upgraded Mandate replace the files of the hooks. If that fails, they keep judging as they are. */
export function followUpgrade(hookFolder: string): void {
  try {
    const record = readLauncherRecord(hookFolder);
    const newest = record && findNewestMandate(record);
    if (record === undefined || newest === undefined || isSameBuild(newest, record)) return;
    if (compareVersions(newest.version, record.version) < 0) return;
    const marker = join(hookFolder, RENEWING_FILE);
    const triedAt = statSync(marker, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (Math.abs(Date.now() - triedAt) < RENEW_AGAIN_MS) return;
    writeFileSync(marker, String(process.pid));
    const { spawnSync } = process.getBuiltinModule('node:child_process');
    const env = { ...process.env, MANDATE_DATA: dirname(hookFolder) };
    // Each command renews the files first, and this one does nothing else.
    spawnSync(process.execPath, [newest.program, '--version'], {
      env,
      stdio: 'ignore',
      timeout: RENEW_TIMEOUT_MS,
      windowsHide: true,
    });
    if (isSameBuild(newest, readLauncherRecord(hookFolder) ?? record)) rmSync(marker, { force: true });
  } catch {
    // A full disk must not stop the agent.
  }
}

/**
 * Repeats this command with the recorded Node and exits, if the current one is too old. Windows has no script that
 * could choose before, so its clients start the first `node` on their PATH.
 */
export function leaveOldNode(hookFolder: string): void {
  if (typeof process.getBuiltinModule === 'function') return;
  const { execPath, argv } = process;
  const node = readOptionalText(join(hookFolder, LAUNCHER.node)).trim();
  if (node === execPath || !existsSync(node)) throw new Error(`${execPath} is too old. Install Node 20.19 or newer.`);
  // oxlint-disable-next-line typescript/no-require-imports -- an import would delay each call
  const { spawnSync } = require('node:child_process') as typeof ChildProcess;
  process.exit(spawnSync(node, argv.slice(1), { stdio: 'inherit', windowsHide: true }).status ?? 2);
}
