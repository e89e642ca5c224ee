import { existsSync } from 'node:fs';
import { chmod, cp, readdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { followLinks, isInFolders } from '../../../files/inside.ts';
import { isFile } from '../../../files/is-file.ts';
import { readRegularFile } from '../../../files/read-file.ts';
import { removeCredentials } from '../../../git/address.ts';
import { readAuthor } from '../git/author.ts';
import { askGit, splitEntries, type GitOptions, type Setting } from '../../../git/git.ts';
import type { Hooks } from '../git/hooks.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import { mayBeSecret } from '../../../agent-runtime/tool-settings.ts';
import { writeCopies } from './copies.ts';

// These describe the user's own repository and logins, or make git start a program.
const NOT_COPIED =
  /^(?:core\.(?!whitespace$)|(?:branch|commit|credential|extensions|feature|filter|gpg|http|include|includeif|index|lfs|maintenance|mandate|remote|sendemail|submodule|url|user)\.)/;

/**
 * Puts the user's version of a hook where it lies in the checkout, because hooks find their project from their own path.
 * Returns the program to start, and the files of the clone that it has replaced.
 */
export async function placeHook(
  name: string,
  { folder, root, isInGitFolder }: Hooks,
  checkout: string,
  tree: string,
): Promise<{ readonly program: string; readonly replaced: readonly string[] }> {
  const file = path.join(folder, name);
  const toClone = (each: string): string => path.join(tree, path.relative(checkout, each));
  const isOwn = (each: string): boolean =>
    isInFolders(each, [checkout]) && !isInFolders(each, [path.join(checkout, '.git')]);
  // Husky's scripts in `_` start the team's own.
  const ofHusky = root === folder ? [] : (await readdir(folder)).map((each) => path.join(folder, each));
  const own = [isInGitFolder ? followLinks(file) : path.join(root, name), ...ofHusky].filter(
    (each) => isOwn(each) && isFile(each),
  );
  const copies = new Map(own.map((each) => [path.relative(checkout, each), readRegularFile(each)]));
  const isPlaced = own.length > 0 && (await writeCopies(tree, copies)) === undefined;
  if (isPlaced) await Promise.all(own.map((each) => chmod(toClone(each), 0o755)));
  const replaced = [...copies.keys()];
  if (!isInGitFolder) return { program: isPlaced ? toClone(file) : file, replaced };
  const program = path.join(tree, '.git', 'hooks', name);
  await cp(folder, path.dirname(program), { recursive: true, dereference: true, filter: existsSync });
  if (isPlaced) await rm(program).then(() => symlink(toClone(followLinks(file)), program));
  return { program, replaced };
}

/** Returns the settings of a checkout that its hooks may read, such as the patterns of git-secrets. */
export async function readHookConfig(checkout: string, options: GitOptions): Promise<Setting[]> {
  const [{ name, email }, listed = ''] = await Promise.all([
    readAuthor(checkout, options),
    askGit(['config', '--local', '--includes', '--list', '-z'], { ...options, cwd: checkout, asUser: true }),
  ]);
  const local = splitEntries(listed).flatMap((entry): Setting[] => {
    const [key = '', ...lines] = entry.split('\n');
    const value = lines.length === 0 ? 'true' : lines.join('\n');
    if (/^remote\..+\.url$/.test(key)) return [[key, removeCredentials(value)]];
    const isSecret =
      mayBeSecret(key.slice(key.lastIndexOf('.'))) || redactSecrets(entry) !== entry || /:\/\/\S*@/.test(entry);
    return isSecret || NOT_COPIED.test(key) ? [] : [[key, value]];
  });
  return [['user.name', name], ['user.email', email], ...local];
}
