import { lstat, mkdir, mkdtemp, readdir, rename, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { SHARED_DOWNLOADS } from './sandbox-lists.ts';

const CACHES = ['.cache', 'Library/Caches'];
// Programs create their own folders in these.
const OPENED = ['.config', '.local/share', '.local/state', 'Library/Application Support', ...CACHES];

/**
 * Returns a writable home folder in `cache`, with links to the entries of the real one and with `files` in place of
 * theirs. It is filled only once, because programs may have left links in it afterwards.
 */
export async function ensureHome(cache: string, real: string, files: ReadonlyMap<string, Buffer>): Promise<string> {
  const home = path.join(cache, 'home');
  if ((await lstat(home).catch(() => undefined)) !== undefined) return home;
  const draft = await mkdtemp(`${home}-`);
  const opened = [...OPENED, ...[...files.keys()].map((name) => path.dirname(name))];
  const linkEntries = async (folder: string): Promise<void> => {
    for (const entry of await readdir(path.join(real, folder)).catch(() => [])) {
      const name = path.join(folder, entry);
      if (opened.some((each) => `${each}/`.startsWith(`${name}/`))) {
        await mkdir(path.join(draft, name));
        await linkEntries(name);
      } else if (!files.has(name) && (!CACHES.includes(folder) || SHARED_DOWNLOADS.test(entry))) {
        await symlink(path.join(real, name), path.join(draft, name));
      }
    }
  };
  await linkEntries('.');
  for (const [name, content] of files) {
    await mkdir(path.dirname(path.join(draft, name)), { recursive: true });
    await writeFile(path.join(draft, name), content, { flag: 'wx', mode: 0o600 });
  }
  await rename(draft, home);
  return home;
}
