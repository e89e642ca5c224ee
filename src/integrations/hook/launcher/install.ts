import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CODE_FOLDER, IS_SOURCE } from '../../../code-folder.ts';
import { replaceFile } from '../../../files/replace-file.ts';
import { QUIET_RULES_FOLDER } from '../../coding-judge/hook/quiet-tools.ts';
import { RULES_CACHE } from '../cached-rules.ts';
import { HOOK_FOLDER, STOPPED_FILE } from '../hook-server.ts';
import { createHookScript } from '../script/hook-script.ts';
import { START_FILE, type StartFile } from '../start-in-background.ts';
import { TOLD_FILE } from '../told-faults.ts';
import { listCommandFolders, readInstalledMandate } from './find-mandate.ts';
import { compareVersions, JUDGE_COPY, LAUNCHER, readLauncherRecord, stampFile, type LauncherRecord } from './record.ts';
import { findNewerInCharge, PROGRAM } from './this-mandate.ts';
import { LAUNCHER_SCRIPT } from './script.ts';
import { hasInstalledHooks } from '../../../files/hook/installed.ts';

const BUILT = new URL(IS_SOURCE ? '../dist/cli/agent/' : 'cli/agent/', CODE_FOLDER);
const FIRST_CALL_TIMEOUT_MS = 5_000;

/**
 * Writes the launcher and the files of the hooks. With `hooksMayStartServer`, a call that needs Mandate starts it in
 * the background. Returns what people must know about the version.
 */
export function installHookFiles(dataFolder: string, hooksMayStartServer: boolean): readonly string[] {
  const folder = join(dataFolder, HOOK_FOLDER);
  const notes = takeCharge(folder, true);
  for (const name of [START_FILE, STOPPED_FILE, TOLD_FILE]) rmSync(join(folder, name), { force: true });
  fillCodeCache(folder);
  if (hooksMayStartServer) writeStartFile(folder, readLauncherRecord(folder)?.program ?? PROGRAM);
  return notes;
}

/** Writes the launcher for wrapped servers. Returns what people must know about the version. */
export function installLauncher(dataFolder: string): readonly string[] {
  const folder = join(dataFolder, HOOK_FOLDER);
  return takeCharge(folder, hasInstalledHooks(dataFolder));
}

/** Returns the words with which a client starts Mandate. Windows cannot start the script. */
export function getLauncherWords(dataFolder: string): readonly string[] {
  const folder = join(dataFolder, HOOK_FOLDER);
  return process.platform === 'win32' ? ['node', join(folder, LAUNCHER.program)] : [join(folder, LAUNCHER.script)];
}

function takeCharge(folder: string, withHooks: boolean): readonly string[] {
  const newer = findNewerInCharge(folder);
  if (newer !== undefined && (!withHooks || existsSync(join(folder, JUDGE_COPY))))
    return [`Hooks and wrapped servers will keep using the newer Mandate ${newer.version} in ${newer.program}.`];
  const earlier = readLauncherRecord(folder);
  const { version } = writeLauncher(folder, { withHooks });
  const notes: string[] = [];
  if (earlier !== undefined && compareVersions(version, earlier.version) < 0)
    notes.push(`Hooks and wrapped servers were downgraded from Mandate ${earlier.version} to ${version}.`);
  if (/[/\\]_npx[/\\]/.test(PROGRAM))
    notes.push(
      "Mandate runs from npx's cache. If npm clears it, approvals and wrapped servers fail until you run Mandate again.",
    );
  return notes;
}

/**
 * Makes this package the one that the launcher starts. The files of the hooks are copies, so that calls are still judged
 * when the package is gone. Each is replaced in one step, because other hooks may be running.
 */
export function writeLauncher(folder: string, { withHooks }: { readonly withHooks: boolean }): LauncherRecord {
  const own = readInstalledMandate(PROGRAM);
  if (own === undefined) throw new Error(`${PROGRAM} is not built. Run "npm run build" in its folder.`);
  const write = (name: string, content: string | Buffer, mode = 0o600): void =>
    replaceFile(join(folder, name), content, { mode });
  const readBuilt = (name: string): Buffer => readFileSync(new URL(name, BUILT));
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  write(LAUNCHER.node, `${process.execPath}\n`);
  write(LAUNCHER.program, readBuilt('launcher/launch.js'));
  write(LAUNCHER.script, LAUNCHER_SCRIPT, 0o700);
  if (withHooks) {
    write(JUDGE_COPY, readBuilt('hook-program.js'));
    write('hook.cjs', readBuilt('hook.js'));
    write('post.bash', readBuilt('post.bash'));
    write('hook.sh', createHookScript(), 0o700);
    for (const name of [RULES_CACHE, QUIET_RULES_FOLDER]) rmSync(join(folder, name), { force: true, recursive: true });
    if (existsSync(join(folder, START_FILE))) writeStartFile(folder, own.program);
  }
  const earlierFolders = readLauncherRecord(folder)?.commandFolders.filter((each) => existsSync(each)) ?? [];
  const commandFolders = [...new Set([...listCommandFolders(), ...earlierFolders])];
  const record = { ...own, commandFolders, copy: stampFile(join(folder, JUDGE_COPY)) };
  write(LAUNCHER.record, JSON.stringify(record));
  return record;
}

/** Judges a harmless command, because the cache keeps only the code that the first call has needed. */
export function fillCodeCache(folder: string): void {
  const call = { cwd: dirname(folder), tool_name: 'Bash', tool_input: { command: 'cd . && true | cat' } };
  const options = { input: JSON.stringify(call), timeout: FIRST_CALL_TIMEOUT_MS, windowsHide: true };
  spawnSync(process.execPath, [join(folder, 'hook.cjs'), 'claude'], options);
}

function writeStartFile(folder: string, program: string): void {
  replaceFile(join(folder, START_FILE), JSON.stringify({ program } satisfies StartFile));
}
