import { constants, existsSync } from 'node:fs';
import { copyFile, lstat, mkdir, mkdtemp, readdir, rename, rm, stat, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { followLinks, isInFolders } from '../files/inside.ts';
import { readOptionalText } from '../files/read-file.ts';
import { MOVED_FOLDERS, SCRIPT_FILE, SHARED_DOWNLOADS } from './sandbox-lists.ts';
import { addMavenProxy, MAVEN_SETTINGS } from './sandbox-proxy.ts';
import { listSecretPaths, type Confinement } from './sandbox-settings.ts';
import { listTokenFiles, SETTINGS_FILES } from './sandbox-tokens.ts';
import { readFilesWithoutTokens } from './settings-files.ts';

const CACHES = ['.cache', 'Library/Caches'];
const MAVEN_CACHES = ['.m2/repository', '.m2/wrapper'];
// Programs create their own folders in these.
const SHARED_FOLDERS = ['.config', '.local/share', '.local/state', 'Library/Application Support', ...CACHES];
// A tool's own folder and the folders in it, such as `.claude/logs` or `.local/share/uv/tools`.
const TOOL_FOLDER = /^(?:\.(?:config|cache|local\/share|local\/state)\/|\.)[^/]+(?:\/[^/]+)?$/;
// These limits keep the start quick, whatever the home folder holds.
const MAX_ENTRIES = 1_000;
const MAX_FILE_BYTES = 256 * 1024;
const LOG_FILE = /log[^/]*\.(?:txt|jsonl?)$|\.log$/i;

/**
 * Returns a home folder in `cache` that looks like the real one, but whose changes stay in it. The folders and small
 * files of tools are copies, and all else is a link. It is filled only once, because programs may have left links in it.
 */
export async function ensureHome(confinement: Confinement, real: string): Promise<string> {
  const { cache, homeFiles = new Map<string, Buffer>() } = confinement;
  const home = getSandboxHome(cache);
  if ((await lstat(home).catch(() => undefined)) !== undefined) return home;
  const draft = await mkdtemp(`${home}-`);
  const tokens = listTokenFiles(real);
  const files = new Map([...readFilesWithoutTokens(real), ...homeFiles]);
  const usual = tokens.includes(MAVEN_SETTINGS) ? '' : readOptionalText(path.join(real, MAVEN_SETTINGS));
  files.set(MAVEN_SETTINGS, Buffer.from(addMavenProxy(files.get(MAVEN_SETTINGS)?.toString() ?? usual)));
  // Some package managers fail at a file that is there but hidden.
  const replaced = [...files.keys(), ...tokens, ...MAVEN_CACHES];
  await mirrorHome({ real, resolved: followLinks(real), draft, replaced, secret: listSecretPaths(confinement, real) });
  for (const [name, content] of files) {
    await mkdir(path.dirname(path.join(draft, name)), { recursive: true });
    await writeFile(path.join(draft, name), content, { flag: 'wx', mode: 0o600 });
  }
  // Cargo also reads the folders above its own, and would get each setting twice.
  const plain = SETTINGS_FILES.filter(
    (name) =>
      !tokens.includes(name) &&
      existsSync(path.join(real, name)) &&
      !(name.startsWith('.cargo/') && isInFolders(cache, [real])),
  );
  for (const name of [...files.keys(), ...plain]) {
    const moved = MOVED_FOLDERS[path.dirname(name)];
    if (moved === undefined) continue;
    await mkdir(path.join(cache, moved), { recursive: true });
    await rm(path.join(cache, moved, path.basename(name)), { force: true });
    await symlink(path.join(home, name), path.join(cache, moved, path.basename(name)));
  }
  await rename(draft, home);
  return home;
}

export function getSandboxHome(cache: string): string {
  return path.join(cache, 'home');
}

interface Mirror {
  readonly real: string;
  /** `real` without links. */
  readonly resolved: string;
  readonly draft: string;
  /** The paths in the home folder that are left out. */
  readonly replaced: readonly string[];
  /** What the sandbox hides. It can hide the target of a link, but not a copy. */
  readonly secret: readonly string[];
}

/** Fills the draft level by level. If the entries run out, the largest folders of a level remain links. */
async function mirrorHome(mirror: Mirror): Promise<void> {
  const { real, draft, replaced } = mirror;
  const needed = [...SHARED_FOLDERS, ...replaced.map((name) => path.dirname(name))];
  const isNeeded = (folder: string): boolean => folder === '.' || needed.some((each) => isInFolders(each, [folder]));
  let left = MAX_ENTRIES;
  for (let folders = ['.']; folders.length > 0;) {
    const listed = await Promise.all(
      folders.map(async (folder) => ({ folder, names: await listNames(folder, mirror) })),
    );
    const opened: string[] = [];
    for (const { folder, names } of listed.toSorted((one, other) => one.names.length - other.names.length)) {
      if (names.length > left && !isNeeded(folder)) {
        await symlink(path.join(real, folder), path.join(draft, folder));
        continue;
      }
      left -= names.length;
      await mkdir(path.join(draft, folder), { recursive: true });
      const inner = await Promise.all(names.map(async (name) => (isNeeded(name) ? [name] : mirrorEntry(name, mirror))));
      opened.push(...inner.flat());
    }
    folders = opened;
  }
}

async function listNames(folder: string, { real, replaced }: Mirror): Promise<string[]> {
  const entries = await readdir(path.join(real, folder)).catch(() => []);
  return entries
    .filter((entry) => !CACHES.includes(folder) || SHARED_DOWNLOADS.test(entry))
    .map((entry) => path.join(folder, entry))
    .filter((name) => !replaced.includes(name));
}

/** Copies or links an entry. Returns its name instead if it is a folder of a tool. */
async function mirrorEntry(name: string, { real, resolved, draft, secret }: Mirror): Promise<string[]> {
  const [from, to] = [path.join(real, name), path.join(draft, name)];
  // The sandbox also hides places outside the home folder, such as /run.
  const place = followLinks(from);
  const isOpen = name.startsWith('.') && isInFolders(place, [resolved]) && !isInFolders(place, secret);
  const found = isOpen ? await lstat(from).catch(() => undefined) : undefined;
  const target = found?.isSymbolicLink() ? await stat(from).catch(() => undefined) : found;
  if (target?.isDirectory() && TOOL_FOLDER.test(name)) return [name];
  // A long log starts anew, because programs append to it.
  if (found?.isFile() && found.size > MAX_FILE_BYTES && LOG_FILE.test(name)) return [];
  const link = (): Promise<void> => symlink(from, to);
  // Scripts stay read-only, because they may be the user's hooks.
  const isCopied =
    found?.isFile() && found.size <= MAX_FILE_BYTES && (found.mode & 0o111) === 0 && !SCRIPT_FILE.test(name);
  await (isCopied ? copyFile(from, to, constants.COPYFILE_FICLONE).catch(link) : link());
  return [];
}
