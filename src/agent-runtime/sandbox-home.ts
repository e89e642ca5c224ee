import { lstat, mkdir, mkdtemp, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readOptionalText } from '../files/read-file.ts';
import { MOVED_FOLDERS, SHARED_DOWNLOADS } from './sandbox-lists.ts';
import { addMavenProxy, MAVEN_SETTINGS } from './sandbox-proxy.ts';
import { listTokenFiles } from './sandbox-tokens.ts';

const CACHES = ['.cache', 'Library/Caches'];
const MAVEN_CACHES = ['.m2/repository', '.m2/wrapper'];
// Programs create their own folders in these.
const OPENED = ['.config', '.local/share', '.local/state', 'Library/Application Support', ...CACHES];

/**
 * Returns a writable home folder in `cache`, with links to the entries of the real one and with `given` in place of
 * theirs. It is filled only once, because programs may have left links in it afterwards.
 */
export async function ensureHome(cache: string, real: string, given: ReadonlyMap<string, Buffer>): Promise<string> {
  const home = path.join(cache, 'home');
  if ((await lstat(home).catch(() => undefined)) !== undefined) return home;
  const draft = await mkdtemp(`${home}-`);
  const tokens = listTokenFiles(real);
  const usual = tokens.includes(MAVEN_SETTINGS) ? '' : readOptionalText(path.join(real, MAVEN_SETTINGS));
  const maven = addMavenProxy(given.get(MAVEN_SETTINGS)?.toString() ?? usual);
  const files = new Map([...given, [MAVEN_SETTINGS, Buffer.from(maven)]]);
  // Some package managers fail at a file that is there but hidden.
  const replaced = [...files.keys(), ...tokens, ...MAVEN_CACHES];
  const opened = [...OPENED, ...replaced.map((name) => path.dirname(name))];
  const linkEntries = async (folder: string): Promise<void> => {
    for (const entry of await readdir(path.join(real, folder)).catch(() => [])) {
      const name = path.join(folder, entry);
      if (opened.some((each) => `${each}/`.startsWith(`${name}/`))) {
        await mkdir(path.join(draft, name));
        await linkEntries(name);
      } else if (!replaced.includes(name) && (!CACHES.includes(folder) || SHARED_DOWNLOADS.test(entry))) {
        await symlink(path.join(real, name), path.join(draft, name));
      }
    }
  };
  await linkEntries('.');
  for (const [name, content] of files) {
    await mkdir(path.dirname(path.join(draft, name)), { recursive: true });
    await writeFile(path.join(draft, name), content, { flag: 'wx', mode: 0o600 });
    const moved = MOVED_FOLDERS[path.dirname(name)];
    if (moved === undefined) continue;
    await mkdir(path.join(cache, moved), { recursive: true });
    await rm(path.join(cache, moved, path.basename(name)), { force: true });
    await symlink(path.join(home, name), path.join(cache, moved, path.basename(name)));
  }
  await rename(draft, home);
  return home;
}
