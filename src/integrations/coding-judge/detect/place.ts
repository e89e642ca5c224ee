import { posix } from 'node:path';
import { CODING_CLIENTS } from '../../../contract/coding-clients.ts';
import type { Platform } from '../../../contract/platform.ts';
import { listUsualPaths } from '../hook/moves.ts';
import { hasPlaceholder, listRuntimePlaceholders, replacePlaceholders } from '../../../judge/shell/marks.ts';
import { resolvePath, type Scope } from '../shell/scope.ts';
import { isWindowsPath } from '../windows/paths.ts';
import type { Context } from '../../../judge/context.ts';

/**
 * The location of a path. `project` is the whole project or its history, `inside` a part of it, `spare` a folder that
 * tools create again, such as a cache, and `unresolved` a path that an empty variable would shorten dangerously.
 */
export type Location = 'machine' | 'home' | 'outside' | 'project' | 'inside' | 'spare' | 'unresolved' | 'nothing';

// A drive or a share of Windows, also as WSL and Cygwin mount it.
const DRIVE = /^(?:[a-z]:|\/\/[^/]+\/[^/]+|\/(?:mnt|cygdrive)\/[a-z](?=\/|$))/;
const SYSTEM =
  /^(?:[a-z]:)?(?:\/(?:\*+|\.\*)?|\/(?:bin|boot|dev|etc|lib\w*|opt|proc|root|run|sbin|srv|sys|usr|var|System|Library|Applications|private|home|Users|mnt|media|Windows|Program Files[^/]*|ProgramData)(?:\/\*+)?)$/i;
const SYSTEM_FILES = /^(?:\/(?:bin|boot|etc|lib\w*|sbin|usr\/(?!local|src)[^/]+|System)|[a-z]:\/Windows)(?:\/|$)/i;
const TEMPORARY =
  /^(?:\/private)?\/(?:tmp|var\/tmp|var\/folders|dev\/shm)(?:\/|$)|^\/dev\/(?:null|stdout|stderr|tty|fd\/\d+)$|\/AppData\/Local\/Temp(?:\/|$)|\/\.(?:local\/share\/)?Trash(?:\/|$)/i;
const MADE_ANEW =
  /^\/var\/(?:cache|lib\/apt\/lists)\/|\/(?:\.cache|Library\/Caches|Library\/Developer\/Xcode\/DerivedData|\.npm\/_\w+|\.gradle\/(?:caches|daemon)|\.m2\/repository|\.cargo\/registry|go\/pkg\/mod|\.yarn\/cache|\.pnpm-store|pnpm\/store|\.ccache|\.nuget\/packages|\.turbo|\.expo|\.bun\/install\/cache|\.terraform\.d\/plugin-cache|\.cache-loader)(?:\/|$)/i;

const AGENT_NOTES = Object.values(CODING_CLIENTS).map(({ notes }) => notes);

export function classifyPath(path: string, scope: Scope, context: Context): Location {
  if (path === '') return 'nothing';
  const { container, mounts, host } = scope.place;
  if (hasPlaceholder(path) || hasPlaceholder(scope.folder)) return classifyPathWithUnknownParts(path, scope, context);
  const full = scope.resolvePath(path);
  if (container === undefined) return classifyResolvedPath(full, context, host !== undefined);
  // Files of a container are disposable, but the folders of this machine that it mounts are not.
  const mount = [...(mounts ?? [])].find(
    ([target]) => full === target || full.startsWith(`${target.replace(/\/$/, '')}/`),
  );
  if (mount === undefined) return 'spare';
  const [target, source] = mount;
  return classifyResolvedPath(resolvePath(source, `./${full.slice(target.length)}`), context, false);
}

/** Returns whether a path is a folder or lies in it. The drives of Windows ignore case, also in WSL. */
export function isBelow(path: string, folder: string, platform?: Platform): boolean {
  const ignoresCase = platform === 'wsl' ? DRIVE.test(folder) : isWindowsPath(folder);
  const [inner, outer] = ignoresCase ? [path.toLowerCase(), folder.toLowerCase()] : [path, folder];
  return inner === outer || inner.startsWith(`${outer}/`);
}

/** Classifies a path in the rest of the project's repository, which includes its other worktrees. */
function classifyPathInRepository(path: string, { project, home, findRepository }: Context): Location | undefined {
  const own = findRepository?.(project);
  const other = own && findRepository?.(path);
  if (own === undefined || other === undefined || other.root === home) return undefined;
  if (other.main !== own.main && !isBelow(project, other.root)) return undefined;
  if (isBelow(project, path)) return 'project';
  // Whether another worktree may be deleted depends on its changes.
  return path === other.root && other.root !== other.main
    ? 'inside'
    : classifyPathInProject(path.slice(other.root.length + 1));
}

/** Classifies a path that reaches the project by another route than the session, such as through a symbolic link. */
function classifyLinkedPath(path: string, { project, resolveLinks }: Context): Location | undefined {
  if (resolveLinks === undefined) return undefined;
  // Deleting a link itself leaves its target alone.
  const [real, root] = [posix.join(resolveLinks(posix.dirname(path)), posix.basename(path)), resolveLinks(project)];
  return isBelow(real, root) ? classifyPathInProject(real.slice(root.length + 1)) : undefined;
}

function classifyResolvedPath(full: string, context: Context, isElsewhere: boolean): Location {
  const { project, home, platform } = context;
  const path = full.length > 1 ? full.replace(/\/$/, '') : full;
  if (!isElsewhere) {
    if (isBelow(path, project, platform)) return classifyPathInProject(path.slice(project.length + 1));
    const related = classifyLinkedPath(path, context) ?? classifyPathInRepository(path, context);
    if (related !== undefined) return related;
    if (isBelow(project, path.replace(/\/\*+$/, '')) && TEMPORARY.test(path) && !isBelow(home, path)) return 'project';
    // For a pattern, the folder before it counts.
    const fixed = path.replace(/\/[^/]*[*?[].*$/s, '');
    if (path === home || (fixed === home && /^\/(?:\*+|\.\*|\.\?.*)$/.test(path.slice(home.length)))) return 'home';
  }
  if (listUsualPaths(path, context).some((each) => AGENT_NOTES.some((notes) => notes.test(each)))) return 'spare';
  if (!isElsewhere && isBelow(path, home) && TEMPORARY.test(home))
    return MADE_ANEW.test(path.slice(home.length)) ? 'spare' : 'outside';
  if (TEMPORARY.test(path) || MADE_ANEW.test(path)) return 'spare';
  const withDrive = path.replace(DRIVE, 'c:').replace(/^c:$/, 'c:/');
  return SYSTEM.test(withDrive) || (!isElsewhere && SYSTEM_FILES.test(withDrive)) ? 'machine' : 'outside';
}

/** Distinguishes the whole project or its Git history from a part of the project. */
function classifyPathInProject(pathInProject: string): Location {
  if (/^(?:|\*+|\.\*|\.\[.*|\.\?.*|\*\*\/\*+|\*\.\*|!\(.*)$/.test(pathInProject)) return 'project';
  // The file systems of macOS and Windows ignore case.
  return /^\.git(?:\/(?:\*+|objects|refs|HEAD|index|config)(?:\/.*)?)?$/i.test(pathInProject) ? 'project' : 'inside';
}

/** Classifies a path with parts that are known only at run time. Parts that may be empty are assumed to be empty. */
function classifyPathWithUnknownParts(path: string, scope: Scope, context: Context): Location {
  const marks = listRuntimePlaceholders(path);
  const isLeading = hasPlaceholder(path.slice(0, 1));
  const isCertain = marks.every(({ kind }) => kind === 'checked');
  const rest = replacePlaceholders(path, () => (isCertain ? 'x' : ''));
  // Names from the output of a program, such as `ls`, belong to the current folder.
  const isListed = isLeading && marks[0]?.kind === 'output' && !hasPlaceholder(scope.folder);
  if (isListed && /^(?:outside|home|machine)$/.test(classifyResolvedPath(scope.resolvePath('x'), context, false)))
    return 'outside';
  if (rest === '') return 'nothing';
  const folder = hasPlaceholder(scope.folder) ? context.project : scope.folder;
  if (hasPlaceholder(scope.folder) && marks.length === 0) {
    // If DIR is empty, `cd "$DIR" && rm -rf *` deletes files in the previous folder.
    const isSure = listRuntimePlaceholders(scope.folder).every(({ kind }) => kind === 'checked');
    const location = classifyResolvedPath(scope.resolvePath(path, folder), context, false);
    return isSure || location === 'inside' ? 'inside' : path.startsWith('/') ? location : 'unresolved';
  }
  if (isCertain && isLeading) return 'inside';
  const location = classifyResolvedPath(scope.resolvePath(rest, folder), context, scope.place.host !== undefined);
  if (isCertain) return location;
  return location === 'inside' || location === 'spare' || (isLeading && location === 'outside')
    ? 'inside'
    : 'unresolved';
}
