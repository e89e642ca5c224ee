import { listInstalledFiles } from '../../coding-judge/detect/installed.ts';
import { createLocalContext } from '../../coding-judge/local-context.ts';

/**
 * Takes names from `git status`, and leaves out the personal hook and the wrapped MCP servers. They work only for this
 * user, so nobody should be told to commit them.
 */
export function omitPersonalFiles(folder: string, names: readonly string[]): readonly string[] {
  const context = createLocalContext(folder, true);
  const { findRepository, listEntries, resolveLinks = (path) => path } = context;
  const root = resolveLinks(findRepository?.(folder)?.root ?? folder);
  const personal = listInstalledFiles(root, context).flatMap(({ path, isPersonal }) => (isPersonal ? [path] : []));
  // Git names a new folder as a whole.
  const listFiles = (path: string): readonly string[] =>
    path.endsWith('/') ? (listEntries?.(path) ?? []).map((name) => path + name) : [path];
  return names.filter((name) => !listFiles(`${root}/${name}`).every((path) => personal.includes(path)));
}
