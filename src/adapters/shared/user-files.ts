import { copyFile, mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { constants } from 'node:fs';
import { parse } from 'jsonc-parser';
import { readOptionalText } from '../../files/read-file.ts';

/** Returns the settings in a JSON file that may have comments, or an empty object. */
export function readJsonSettings(file: string): unknown {
  return (parse(readOptionalText(file)) as unknown) ?? {};
}

/**
 * Fills a folder with links to the user's files, so that the client has the user's login and instructions but keeps its
 * sessions apart. Settings are copied, because clients rewrite them.
 */
export async function mirrorFolder(
  own: string,
  mirror: string,
  { link, copy }: { readonly link: RegExp; readonly copy?: RegExp },
): Promise<void> {
  await mkdir(mirror, { recursive: true });
  for (const name of await readdir(own).catch(() => [])) {
    const [from, to] = [path.join(own, name), path.join(mirror, name)];
    const isCopied = copy?.test(name) === true;
    if (!isCopied && !link.test(name)) continue;
    await rm(to, { recursive: true, force: true });
    await (isCopied ? copyFile(from, to, constants.COPYFILE_EXCL) : symlink(from, to));
  }
}

/** Writes a file in a folder that the agent can write, where it may have left a link to another file. */
export async function recreateFile(file: string, text: string): Promise<void> {
  await rm(file, { recursive: true, force: true });
  await writeFile(file, text, { flag: 'wx', mode: 0o600 });
}
