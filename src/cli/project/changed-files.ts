import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';

// JSON is left out, because applications write their data to it.
const SOURCE = /\.(?:[cm]?[jt]sx?|py|go|java|kt|cs|rb|php|rs|ya?ml)$|^\.env$/;
const TEST = /[._](?:test|spec)\./;
const SKIPPED_FOLDER = /^(?:\..*|node_modules|venv|vendor|dist|build|target|tests?)$/;
// Bounds the cost in a large repository. The files nearest to its root come first.
const MAX_FILES = 2_000;

/**
 * Returns a function that lists the source files that have changed, each only once. It polls, because a recursive
 * `fs.watch` would cover `node_modules`. New files don't matter until a changed file refers to them.
 */
export async function trackChangedFiles(folder: string, ignored: readonly string[]): Promise<() => Promise<string[]>> {
  const unchanged = new Map<string, number | undefined>();
  for (const file of await listSources(folder)) if (!ignored.includes(file)) unchanged.set(file, await readTime(file));

  return async () => {
    const changed: string[] = [];
    for (const [file, time] of unchanged) {
      if ((await readTime(file)) === time) continue;
      unchanged.delete(file);
      changed.push(path.relative(folder, file));
    }
    return changed;
  };
}

async function listSources(root: string): Promise<string[]> {
  const folders = [root];
  const files: string[] = [];
  for (const folder of folders) {
    for (const entry of await readdir(folder, { withFileTypes: true }).catch(() => [])) {
      const { name } = entry;
      if (entry.isDirectory() && !SKIPPED_FOLDER.test(name)) folders.push(path.join(folder, name));
      else if (SOURCE.test(name) && !TEST.test(name)) files.push(path.join(folder, name));
      if (files.length === MAX_FILES) return files;
    }
  }
  return files;
}

async function readTime(file: string): Promise<number | undefined> {
  const stats = await stat(file).catch(() => undefined);
  return stats?.mtimeMs;
}
