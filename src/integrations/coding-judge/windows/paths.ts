import { posix } from 'node:path';
import type { Platform } from '../../../contract/platform.ts';

// A drive, or a share such as //server/projects.
const ROOT = /^(?:[a-z]:|\/\/[^/]+\/[^/]+)(?=\/|$)/i;
const DRIVE = /^([a-z]):(?=[\\/]|$)/i;
// How Git Bash, WSL and Cygwin name a drive.
const DRIVE_AS_FOLDER = /^\/(?:mnt\/|cygdrive\/)?([a-z])(?=\/|$)/i;
// These are on no drive, because Git Bash has its own.
const SHELL_FOLDERS = /^\/(?:tmp|dev|etc|proc|usr|bin)(?:\/|$)/;
// How Windows names the files of WSL.
const WSL_SHARE = /^[\\/]{2}wsl(?:\$|\.localhost)[\\/][^\\/]+/i;

export function hasDrive(path: string): boolean {
  return DRIVE.test(path);
}

/** Returns whether an absolute path is on a drive or a share of Windows. */
export function isWindowsPath(path: string): boolean {
  return ROOT.test(path.replaceAll('\\', '/'));
}

/** Returns the platform that a folder's path suggests, for a path or a stored call that names none. */
export function inferPlatform(folder: string): Platform {
  return isWindowsPath(folder) ? 'windows' : 'linux';
}

/** Joins paths as the shells of Windows do. The result has the form `c:/folder` or `//server/share/folder`. */
export function resolveWindowsPath(folder: string, path: string): string {
  const given = path
    .replaceAll('\\', '/')
    .replace(/^\/\/[?.]\/(?=[a-z]:)/i, '')
    .replace(DRIVE_AS_FOLDER, '$1:');
  if (SHELL_FOLDERS.test(given)) return posix.resolve(given);
  const ownRoot = ROOT.exec(given)?.[0];
  if (ownRoot !== undefined) return joinRoot(ownRoot, given.slice(ownRoot.length));
  const root = ROOT.exec(folder)?.[0];
  if (given.startsWith('/')) return joinRoot(root ?? 'c:', given);
  if (root === undefined) return posix.resolve('/', folder, given);
  return joinRoot(root, `${folder.slice(root.length)}/${given}`);
}

function joinRoot(root: string, rest: string): string {
  const name = hasDrive(root) ? root.toLowerCase() : root;
  return name + posix.resolve(`/${rest}`);
}

/** Returns the name that WSL has for a path of Windows, which a command may pass to `cmd.exe` or `wslpath`. */
export function toWslPath(path: string): string {
  if (!hasDrive(path) && !WSL_SHARE.test(path)) return path;
  return path
    .replace(WSL_SHARE, '/')
    .replace(DRIVE, (_, drive: string) => `/mnt/${drive.toLowerCase()}`)
    .replaceAll('\\', '/');
}

/** Returns whether an operand of `scp` or `rsync` has the form `HOST:PATH`. On Windows, `c:/` is no host. */
export function namesHost(operand: string, platform: Platform): boolean {
  return /^[^/.~][^/]*:/.test(operand) && !(platform === 'windows' && hasDrive(operand));
}
