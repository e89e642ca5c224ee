import { matchesName, splitNames } from '../../contract/tool-name.ts';
import { restrictsChange, type ChangedFile } from './changed-file.ts';
import type { Context } from '../../judge/context.ts';
import { toPlainPattern } from '../../judge/permission.ts';
import type { RuleLine } from '../../judge/rule-line.ts';
import { hasPlaceholder } from '../../judge/shell/marks.ts';
import { resolvePath } from './shell/scope.ts';

// `~/` in the pattern of a file is the home folder of the machine that judges the call.

/** The alternatives of a pattern, apart by where they start. */
interface SplitPattern {
  /** Those in the home folder, such as `/.npmrc` for `~/.npmrc`. */
  readonly inHome: readonly string[];
  readonly others: readonly string[];
}

export function splitHomeGlobs({ text, verdict }: Pick<RuleLine, 'text' | 'verdict'>): SplitPattern {
  const globs = splitNames(verdict === 'allow' ? text : toPlainPattern(text));
  return {
    inHome: globs.flatMap((glob) => (glob.startsWith('~/') ? [glob.slice(1)] : [])),
    others: globs.filter((glob) => !glob.startsWith('~/')),
  };
}

/** Returns whether a path may be in the home folder without saying so, as `$DIR/.npmrc` and `/home/?/.npmrc` may. */
export function mayHideHome(path: string, context: Context): boolean {
  const home = findHome(context);
  if (hasPlaceholder(path) || path.startsWith(`${home}/**`)) return true;
  const [start = '', rest] = path.split(/[*?[{]/);
  return rest !== undefined && home.startsWith(start) && !path.startsWith(`${home}/`);
}

/** Returns whether a glob of a restriction names a file in the home folder, or the target of a link there. */
export function restrictsInHome(line: RuleLine, glob: string, file: ChangedFile, context: Context): boolean {
  const localPaths = listStarts(glob, context).flatMap(({ local, real }) =>
    file.paths.flatMap((path) => {
      const isInside = fold(`${path}/`).startsWith(fold(`${real}/`));
      return isInside ? [local + path.normalize().slice(real.normalize().length)] : [];
    }),
  );
  return restrictsChange({ ...line, text: glob }, { paths: localPaths, localPaths, isTree: file.isTree });
}

/** Returns whether a glob of `allow` or `except` names a file. A link must not lead out of what it names. */
export function allowsInHome(glob: string, path: string, context: Context): boolean {
  const resolve = (each: string): string => context.resolveLinks?.(each) ?? each;
  const [real, home] = [resolve(path), resolve(findHome(context))];
  if (hasPlaceholder(path) || !real.startsWith(`${home}/`)) return false;
  return matchesName([glob.replace(/\/$/, '/*')], real.slice(home.length), true);
}

/** Returns the real paths of what the globs of a line name in the home folder, which a search may reach too. */
export function listLinkTargets(line: RuleLine, context: Context): string[] {
  return splitHomeGlobs(line).inHome.flatMap((glob) => {
    const { local = '', real = '' } = listStarts(glob, context).at(-1) ?? {};
    return local === '' ? [] : [real + glob.slice(local.length)];
  });
}

/** Returns the home folder and the start of a glob before any wildcard, each with the path at which it really is. */
function listStarts(glob: string, context: Context): { readonly local: string; readonly real: string }[] {
  const home = findHome(context);
  const fixed = glob.replace(/\/[^/]*[*?[].*$|\/$/s, '');
  const resolved = ['', fixed].map((local) => ({ local, real: context.resolveLinks?.(home + local) ?? home + local }));
  return [{ local: '', real: home }, ...resolved];
}

function findHome({ home, platform }: Context): string {
  return resolvePath('/', home, platform).replace(/\/$/, '');
}

function fold(path: string): string {
  return path.normalize().toLowerCase();
}
