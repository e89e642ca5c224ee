import { existsSync } from 'node:fs';
import { lstat, opendir } from 'node:fs/promises';
import path from 'node:path';
import { listWorkspaceFolders } from '../../files/workspaces.ts';
import type { RetentionPeriod } from '../../policy/retention.ts';
import { PAGE } from '../../store/operations/pages.ts';
import type { Pruning } from '../../store/operations/retention.ts';

export interface WorkspaceFolder {
  readonly folder: string;
  /** Whether its run has an open request, an unknown outcome or undelivered work. */
  readonly isKept: boolean;
}

/** Yields the folders of the runs that are due. Folders that belong to no known run are never due. */
export async function* listDueWorkspaces(
  dataFolder: string,
  period: RetentionPeriod,
  pruning: Pruning,
): AsyncGenerator<WorkspaceFolder, void> {
  for (const root of listWorkspaceFolders(dataFolder)) {
    for await (const names of listFolderPages(root)) {
      const runs = await pruning.classifyRuns(names.flatMap(guessRunIds), period);
      for (const name of names) {
        const found = guessRunIds(name).flatMap((id) => runs.get(id) ?? []);
        if (found.length > 0 && !found.includes('recent'))
          yield { folder: path.join(root, name), isKept: found.includes('kept') };
      }
    }
  }
}

async function* listFolderPages(root: string): AsyncGenerator<string[], void> {
  if (!existsSync(root)) return;
  const names: string[] = [];
  for await (const entry of await opendir(root)) {
    if (entry.isDirectory()) names.push(entry.name);
    if (names.length === PAGE) yield names.splice(0);
  }
  if (names.length > 0) yield names;
}

/** Reverses the two ways in which `getWorkspacePath` writes the id of a run. */
function guessRunIds(name: string): string[] {
  const decoded = name.replaceAll(/\+(\d{2,5})\+/g, (_, code: string) => String.fromCharCode(Number(code)));
  return [...new Set([name, decoded, name.replaceAll('_', '/')])];
}

/** Returns the bytes of the files that this user can see in a folder. */
export async function measureFolder(folder: string): Promise<number> {
  let bytes = 0;
  for await (const entry of await opendir(folder).catch(() => [])) {
    const file = path.join(folder, entry.name);
    bytes += entry.isDirectory() ? await measureFolder(file) : ((await lstat(file).catch(() => undefined))?.size ?? 0);
  }
  return bytes;
}
