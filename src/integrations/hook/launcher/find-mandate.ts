import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename, delimiter, dirname, isAbsolute, join } from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { compareVersions, stampFile, type InstalledMandate, type LauncherRecord } from './record.ts';

const PROGRAM = join('bin', 'mandate.js');
// pnpm keeps each version in a folder of its own, and links to the current one from beside its store.
const PNPM_STORE = /^(.*)[/\\]\.pnpm[/\\]/;
// pnpm, and npm on Windows, install a script in place of a link.
const SHIM_TARGET = /"\$basedir\/([^"]*\/bin\/mandate\.js)"/;

/** Returns the newest Mandate that is still installed. Among equal versions, the recorded one stays. */
export function findNewestMandate(record: LauncherRecord | undefined): InstalledMandate | undefined {
  const folders = [...(record?.commandFolders ?? []), ...listCommandFolders()];
  const paths = [...(record === undefined ? [] : listSuccessors(record.program)), ...folders.map(findCommandTarget)];
  const programs = new Set(paths.flatMap((path) => resolveLinks(path) ?? []));
  let newest: InstalledMandate | undefined;
  for (const program of programs) {
    const found = readInstalledMandate(program);
    if (found === undefined) continue;
    if (newest === undefined || compareVersions(found.version, newest.version) > 0) newest = found;
  }
  return newest;
}

/** Returns the folders of the PATH that have the command. Those of a project do not count, because agents write there. */
export function listCommandFolders(): string[] {
  const folders = new Set([...(process.env['PATH'] ?? '').split(delimiter), dirname(process.execPath)]);
  return [...folders].filter(
    (folder) => isAbsolute(folder) && !folder.includes('node_modules') && existsSync(join(folder, 'mandate')),
  );
}

/** Returns undefined for a package that is gone, is being built, or is of a version without the launcher. */
export function readInstalledMandate(program: string): InstalledMandate | undefined {
  const root = dirname(dirname(program));
  try {
    // The build writes this file last.
    const build = stampFile(join(root, 'dist', 'cli', 'help.json'));
    if (build === undefined || !existsSync(join(root, 'dist', 'cli', 'agent', 'launcher', 'launch.js')))
      return undefined;
    const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
    return { program, version, build };
  } catch {
    return undefined;
  }
}

export function isSameBuild(a: InstalledMandate, b: InstalledMandate): boolean {
  return a.program === b.program && a.version === b.version && a.build === b.build;
}

/** Returns the places at which a package manager puts the next version of a program. */
function listSuccessors(program: string): string[] {
  const [, top] = PNPM_STORE.exec(program) ?? [];
  if (top === undefined) return [program];
  const modules = basename(top) === 'node_modules' ? top : join(top, 'node_modules');
  return [program, join(modules, 'mandate', PROGRAM)];
}

function findCommandTarget(folder: string): string {
  const command = join(folder, 'mandate');
  if (resolveLinks(command)?.endsWith(PROGRAM) === true) return command;
  const [, target] = SHIM_TARGET.exec(readOptionalText(command)) ?? [];
  return target === undefined ? command : join(folder, target);
}

function resolveLinks(path: string): string | undefined {
  try {
    return realpathSync.native(path);
  } catch {
    return undefined;
  }
}
