import { statSync } from 'node:fs';
import { join } from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { tryParseJson } from '../../../values/json.ts';

/*
 * Hooks and wrapped MCP servers start through the launcher, a script in the data folder. Their settings therefore name
 * neither a Node nor a package, both of which change with `nvm use` and with each upgrade.
 */

/** The names of its files, in the folder of the hooks. */
export const LAUNCHER = { script: 'mandate', program: 'mandate.cjs', record: 'launcher.json', node: 'node' } as const;

/** The copy of the judge in that folder. */
export const JUDGE_COPY = 'hook-program.cjs';

/** An installed package of Mandate. */
export interface InstalledMandate {
  /** The real path of its `bin/mandate.js`. */
  readonly program: string;
  readonly version: string;
  /** Changes whenever the package is installed or built again. */
  readonly build: string;
}

/** The package from which the launcher and the files of the hooks were copied. */
export interface LauncherRecord extends InstalledMandate {
  /** The folders of the person's PATH that had the command, because a client may have a shorter one. */
  readonly commandFolders: readonly string[];
  /** Identifies the copy of the judge, so that the next command replaces one that was changed. */
  readonly copy?: string | undefined;
}

export function readLauncherRecord(hookFolder: string): LauncherRecord | undefined {
  // The file may be missing, or empty after a power failure.
  return tryParseJson(readOptionalText(join(hookFolder, LAUNCHER.record))) as LauncherRecord | undefined;
}

/** Returns a text that changes with a file, or undefined if it is missing. npm gives all files the same time. */
export function stampFile(file: string): string | undefined {
  const stats = statSync(file, { throwIfNoEntry: false });
  return stats && [stats.ino, stats.size, stats.ctimeMs].join('-');
}

/** Returns a negative number if `a` is the older version. `1.0.0-rc.1` is older than `1.0.0`. */
export function compareVersions(a: string, b: string): number {
  if (a === b) return 0;
  const toKey = (version: string): string => {
    const marked = version.includes('-') ? version : `${version}~`;
    return marked.replace(/\d+/g, (number) => number.padStart(10, '0'));
  };
  return toKey(a) < toKey(b) ? -1 : 1;
}
