import { existsSync, rmSync } from 'node:fs';
import path from 'node:path';
import { replaceFile } from '../files/replace-file.ts';

// The database knows whether its last workers required proofs, but a restore or another worker can change that.
const MARKER = 'proofs-required';

/** Returns whether the folder's embedded server was started with MANDATE_TRUST_NAMESPACE=no, and not with `yes` since. */
export function areProofsRequired(dataFolder: string): boolean {
  return existsSync(path.join(dataFolder, MARKER));
}

export function setProofsRequired(dataFolder: string, areRequired: boolean): void {
  const file = path.join(dataFolder, MARKER);
  if (areRequired) replaceFile(file, '', { flush: true });
  else rmSync(file, { force: true });
}
