import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { listParents, readRepository } from '../../../judge/project.ts';

/** The folder, within that of the hooks, with the last good version of each rules file. */
const KEPT_RULES_FOLDER = 'kept-rules';

/** Returns the path of the copy for the rules file in a folder. */
export function getKeptPath(folder: string, hookFolder: string): string {
  // Loaded on demand, because a hook whose rules are cached needs no digest.
  const { createHash } = process.getBuiltinModule('node:crypto');
  return join(hookFolder, KEPT_RULES_FOLDER, `${createHash('sha256').update(realpathSync(folder)).digest('hex')}.yaml`);
}

/** Returns whether a folder has a copy. A new folder at the path of a deleted project does not inherit its rules. */
export function hasKeptRules(folder: string, hookFolder: string): boolean {
  try {
    const { birthtimeMs, ctimeMs } = statSync(folder);
    // Systems that do not record a birth report the last change instead.
    return statSync(getKeptPath(folder, hookFolder)).mtimeMs >= (birthtimeMs === ctimeMs ? 0 : birthtimeMs);
  } catch {
    return false;
  }
}

/** Returns the nearest folder whose rules file has vanished, and would apply in place of the one that is `found`. */
export function findFolderOfGoneRules(
  folder: string,
  found: string | undefined,
  hookFolder: string,
): string | undefined {
  if (found === undefined && !existsSync(join(hookFolder, KEPT_RULES_FOLDER))) return undefined;
  const top = found === undefined ? undefined : dirname(found);
  for (const each of listParents(folder)) {
    // A worktree without a file has the rules of its main checkout.
    for (const place of new Set([each, readRepository(each)?.main ?? each])) {
      if (place === top) return undefined;
      if (hasKeptRules(place, hookFolder)) return place;
    }
  }
  return undefined;
}
