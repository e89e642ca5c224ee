import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { CODE_FOLDER } from '../code-folder.ts';

/** The versions that tools/temporal/go.mod pins, and the cache folder for their programs. */
export interface TemporalPin {
  readonly moduleFolder: string;
  readonly cliVersion: string;
  readonly goVersion: string;
  /** Differs for each set of pinned versions and checksums. */
  readonly versionCacheFolder: string;
}

export async function readCachedPin(parentCacheFolder: string): Promise<TemporalPin> {
  const moduleFolder = fileURLToPath(new URL('../tools/temporal/', CODE_FOLDER));
  const module = await readFile(path.join(moduleFolder, 'go.mod'), 'utf8');
  const sums = await readFile(path.join(moduleFolder, 'go.sum'));
  const [, goVersion = ''] = /^go (\S+)/m.exec(module) ?? [];
  const [, cliVersion = ''] = /^\s*github\.com\/temporalio\/cli v(\S+)/m.exec(module) ?? [];
  const hash = createHash('sha256').update(sums).digest('hex').slice(0, 12);
  const folder = path.join(parentCacheFolder, 'temporal', `${cliVersion}-${hash}`);
  return { moduleFolder, cliVersion, goVersion, versionCacheFolder: folder };
}

export function toExecutableName(program: string): string {
  return process.platform === 'win32' ? `${program}.exe` : program;
}
