import path from 'node:path';
import { readJsonSettings } from '../../adapters/shared/user-files.ts';
import { CODING_CLIENTS } from '../../../contract/coding-clients.ts';
import type { CodingAdapter } from '../../../contract/run/pipeline.ts';
import { getClientFolder, type Env } from '../../../files/client-places.ts';
import { getHomeFolder } from '../../../files/home.ts';
import { followLinks, isInFolders } from '../../../files/inside.ts';
import { isFile } from '../../../files/is-file.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { nameSome } from '../../../values/plain-text.ts';
import { askGit, splitEntries } from '../../../git/git.ts';
import { containsMandateHook } from '../../../files/hook/folder.ts';
import { SCRIPT_FILE } from '../../../agent-runtime/sandbox-lists.ts';
import { isSource, listNamedPaths, type UserCheckout } from './checkout.ts';

/** What the user's own hooks of a client need in the sandbox. Clients run a call if its hook crashes. */
interface ClientHooks {
  /** The scripts in the checkout, which the client must be able to read. */
  readonly read: readonly string[];
  /** Names the other paths at which a hook may crash. */
  readonly warning: string | undefined;
}

const SETTINGS = ['settings.json', 'settings.local.json', 'hooks.json', 'config.toml'];
const COMMAND = /\bcommand"?\s*[=:]\s*(?:("(?:[^"\\]|\\.)*")|'([^']*)')/g;
const HOME = /(?:~|"?\$HOME"?|"?\$\{HOME\}"?)(?=\/)/g;
const LOG = /\blogs?\b|\.jsonl$/i;

/** Reads the hooks in the user's folder and in the checkout. Those in the clone do not count, because the agent writes them. */
export async function inspectClientHooks(
  adapter: CodingAdapter,
  checkout: UserCheckout,
  hidden: readonly string[],
  env: Env,
): Promise<ClientHooks> {
  const home = followLinks(env['HOME'] ?? getHomeFolder());
  const inCheckout = checkout.roots.flatMap((root) =>
    CODING_CLIENTS[adapter].projectFolders.map((name) => path.join(root, name)),
  );
  const commands = [getClientFolder(adapter, env), ...inCheckout].flatMap(listCommands);
  const listPaths = (text: string): string[] => listNamedPaths(text.replaceAll(HOME, () => home));
  const scripts = commands.flatMap(listPaths).filter((file) => isFile(file) && !isInFolders(file, hidden));
  const own = scripts.filter((file) => isSource(file, checkout));
  const beside = await Promise.all(own.map((script) => listBeside(script, env)));
  const read = own.length === 0 ? [] : [...beside.flat(), ...inCheckout.map((each) => path.join(each, 'hooks'))];

  const ofProject = commands.flatMap((text) => text.match(/\.\w+\/hooks\/[\w./-]+/g) ?? []);
  const files = [...scripts, ...ofProject.map((name) => path.join(checkout.roots[0] ?? home, name))];
  const texts = [...commands, ...files.map(readOptionalText).filter((text) => !text.includes('\0'))];
  const unreadable = texts.flatMap(listPaths).filter((file) => isSource(file, checkout) && !isInFolders(file, read));
  // With `~`, the path would lead to the sandbox's own home folder.
  const unwritable = texts
    .flatMap(listNamedPaths)
    .filter((file) => isInFolders(file, [home]) && !scripts.includes(file) && LOG.test(path.relative(home, file)));
  const paths = [...new Set([...unreadable, ...unwritable])];
  const warning = `Your ${CODING_CLIENTS[adapter].name} hooks use paths that are hidden or read-only in the sandbox (${nameSome(paths)}). A hook that crashes there does not block. Use paths relative to the project, or below ~/ for logs.`;
  return { read: read.filter((file) => !isInFolders(file, hidden)), warning: paths.length === 0 ? undefined : warning };
}

function listCommands(folder: string): string[] {
  const texts = SETTINGS.map((name) => {
    const file = path.join(folder, name);
    if (name.endsWith('.json')) return JSON.stringify(Reflect.get(Object(readJsonSettings(file)), 'hooks') ?? {});
    const tables = readOptionalText(file).split(/^(?=\[)/m);
    return tables.filter((table) => /^\[+hooks\b/.test(table)).join('');
  });
  return texts
    .flatMap((text) => [...text.matchAll(COMMAND)])
    .map(([, quoted, literal = '']) => quoted?.slice(1, -1).replaceAll(/\\(["\\])/g, '$1') ?? literal)
    .filter((command) => !containsMandateHook(command));
}

/** Returns a script, and the tracked scripts of its language beside it, which it may load. Untracked ones may be secret. */
async function listBeside(script: string, env: Env): Promise<string[]> {
  const { dir, ext } = path.parse(script);
  if (!SCRIPT_FILE.test(ext)) return [script];
  const tracked = await askGit(['ls-files', '-z', '--', `:(glob)*${ext}`], { env, cwd: dir, asUser: true });
  return [script, ...splitEntries(tracked ?? '').map((name) => path.join(dir, name))];
}
