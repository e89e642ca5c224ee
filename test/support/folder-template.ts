import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

interface Entry {
  readonly name: string;
  readonly mode: number;
  /** Undefined for a folder. */
  readonly content: Buffer | undefined;
}

const templates = new Map<string, readonly Entry[]>();

/** Fills a folder with `create`. Later calls with the same key get a copy, so the files must not name the folder. */
export function createOnce(key: string, folder: string, create: () => void): void {
  const template = templates.get(key);
  if (template === undefined) {
    create();
    templates.set(key, readEntries(folder));
    return;
  }
  for (const { name, mode, content } of template) {
    if (content === undefined) mkdirSync(join(folder, name), { recursive: true });
    else writeFileSync(join(folder, name), content, { mode });
  }
}

function readEntries(folder: string): Entry[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
  return names.map((name) => {
    const stats = statSync(join(folder, name));
    return { name, mode: stats.mode, content: stats.isFile() ? readFileSync(join(folder, name)) : undefined };
  });
}
