import { posix } from 'node:path';
import { matchesName } from '../../contract/tool-name.ts';
import type { Context } from '../../judge/context.ts';
import type { FileChange } from './detect/changes.ts';
import { isBelow } from './detect/place.ts';
import { RULES_FILES } from '../../judge/project.ts';
import { listFileGlobs, namesFile, namesFileOrFolder, type RuleLine } from '../../judge/rule-line.ts';
import { resolvePath } from './shell/scope.ts';

/** A file that a call changes or reads, in the forms in which a restriction may name it. */
export interface ChangedFile {
  /** Its absolute paths, with and without symbolic links. */
  readonly paths: readonly string[];
  /** Its paths from the top of the project, such as `/src/a.js`. Outside the project, the absolute ones. */
  readonly localPaths: readonly string[];
  /** Whether everything below the path is affected, as with `rm` and `mv`. */
  readonly isTree: boolean;
}

/** Returns the forms of a change with an absolute path. What a program changes may be a folder. */
export function locateChange({ path, how }: FileChange, isByProgram: boolean, context: Context): ChangedFile {
  const addReal = (each: string): string[] => [...new Set([each, context.resolveLinks?.(each) ?? each])];
  const isTree = how === 'delete' || how === 'edit';
  const paths = addReal(path).flatMap((each) => (isByProgram || isTree ? [each, `${each}/`] : [each]));
  const project = resolvePath('/', context.project, context.platform);
  const tops = [project, findRulesFolder(project, context), context.findRepository?.(path)?.root].flatMap((top) =>
    top === undefined ? [] : addReal(top),
  );
  const localPaths = paths.flatMap((each) =>
    tops
      .filter((top) => each.length > top.length && isBelow(each, top, context.platform))
      .map((top) => each.slice(top.length)),
  );
  return { paths, localPaths: localPaths.length > 0 ? localPaths : paths, isTree };
}

function findRulesFolder(folder: string, context: Context): string | undefined {
  if (RULES_FILES.some((name) => context.exists?.(`${folder}/${name}`) ?? true)) return folder;
  const parent = posix.dirname(folder);
  return parent.length > 1 ? findRulesFolder(parent, context) : undefined;
}

/** Returns whether a line of `deny` or `ask` holds a change. */
export function restrictsChange(line: RuleLine, { paths, localPaths, isTree }: ChangedFile): boolean {
  if ((line.kind !== 'write' && line.kind !== 'read') || line.verdict === 'allow') return false;
  return (
    paths.some((path) => namesFile(line, path)) ||
    localPaths.some(
      (path) => namesFileOrFolder(line, path) || (isTree && listFileGlobs(line).some((glob) => leadsTo(path, glob))),
    )
  );
}

/** Returns whether a path such as `/config` or `/config/*` includes what a glob such as `config/prod.yaml` names. */
function leadsTo(path: string, glob: string): boolean {
  const [ours = [], theirs = []] = [path, glob].map((each) => each.split('/').filter((name) => name !== ''));
  return ours.length <= theirs.length && ours.every((name, index) => matchesName([name], theirs[index] ?? '', false));
}
