import type { Context, SessionStart } from '../context.ts';
import { findCheckout, isGenerated, listUnsavedEntries } from '../git/checkout.ts';
import { ruleMatch, type RuleMatch } from '../rules.ts';
import { hasPlaceholder } from '../shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import { classifyPath, isBelow } from './place.ts';
import { findReach, type Reach, type Removal } from './removals.ts';

const RULE = 'delete-unsaved-work';
const MAX_NAMED = 20;
// The limits for one command, which keep a huge folder from holding the hook.
const MAX_ENTRIES = 20_000;
const MAX_PATHSPECS = 200;

/** A file or folder of which git has no copy. */
interface Unsaved {
  readonly path: string;
  /** Whether git has an earlier version. */
  readonly isTracked: boolean;
}

/** Finds the loss of work that git has no copy of, and that is older than the session. */
export function findLostEarlierWork(
  removals: readonly Removal[],
  scope: Scope,
  context: Context,
): readonly RuleMatch[] {
  const { session, resolveLinks = (path) => path } = context;
  if (session === undefined || removals.length === 0) return [];
  if (scope.place.host !== undefined || scope.place.container !== undefined) return [];
  const project = resolveLinks(context.project);
  const byRoot = new Map<string | undefined, Reach[]>();
  const files: string[] = [];
  for (const removal of removals.filter((each) => mayLoseWork(each, scope))) {
    const location = classifyPath(removal.path, scope, context);
    const reach = findReach(removal, context);
    const times = context.readTimes?.(reach.top);
    if (times === undefined) continue;
    const isInProject = location === 'inside' || (location === 'project' && removal.how !== 'delete');
    if (isInProject) {
      const root = context.findRepository?.(reach.top)?.root;
      // A repository inside the project loses its history together with its files.
      const owner = root === reach.top && root !== project ? context.findRepository?.(`${root}/..`)?.root : root;
      if (!isGenerated(reach.top, owner ?? project)) byRoot.set(owner, [...(byRoot.get(owner) ?? []), reach]);
    } else if (removal.how === 'discard' && location !== 'spare' && times.bornMs < session.atMs) {
      // Other rules deny deleting and replacing files elsewhere.
      files.push(removal.path);
    }
  }
  for (const [root, reaches] of byRoot) {
    const kept = listKeptByCall(scope, context);
    const lost = listUnsaved(root, reaches, scope, context).filter(
      (file) =>
        !isGenerated(file.path, root ?? project) &&
        reaches.some(({ includes }) => includes(file.path)) &&
        !kept.some(({ includes }) => includes(file.path)) &&
        isOlder(file, root, session, context),
    );
    for (const { path } of lost) files.push(isBelow(path, project) ? path.slice(project.length + 1) : path);
  }
  return files.length === 0 ? [] : [createMatch(files)];
}

function mayLoseWork({ path, how }: Removal, { effects, isInFile }: Scope): boolean {
  if (hasPlaceholder(path) || [...effects.created].some((folder) => isBelow(path, folder))) return false;
  // A project's own script knows which of its files it generates.
  return how !== 'overwrite' || !(isInFile || effects.tested.has(path));
}

/** Returns the files that the call has copied or moved away so far. */
function listKeptByCall({ effects }: Scope, context: Context): readonly Reach[] {
  return [...effects.copied, ...effects.moved.values()].map((path) => findReach({ path, how: 'delete' }, context));
}

/** Without a repository, or without an answer of git, every file counts as unsaved. */
function listUnsaved(root: string | undefined, reaches: readonly Reach[], scope: Scope, context: Context): Unsaved[] {
  const tops = [...new Set(reaches.map(({ top }) => top))];
  if (root === undefined) return listFiles(tops, context);
  const { saved, spared, isStaged, isNew } = findCheckout(root, scope, context);
  if (isNew || isStaged) return [];
  const paths = tops.length > MAX_PATHSPECS ? [] : tops.map((top) => `:(literal)${top.slice(root.length + 1) || '.'}`);
  const entries = listUnsavedEntries(root, paths, context.askGit);
  const all =
    entries?.flatMap(({ path, isTracked }) => {
      if (!path.endsWith('/')) return [{ path, isTracked }];
      // Git names another checkout as a whole. A worktree keeps its history, and has a rule of its own.
      const inner = context.findRepository?.(path);
      return inner?.main === inner?.root ? listFiles([path.slice(0, -1)], context) : [];
    }) ?? listFiles(tops, context);
  const isSaved = ({ path, isTracked }: Unsaved): boolean =>
    (saved === 'all' || (saved === 'tracked' && isTracked)) && !spared.some((each) => isBelow(path, each));
  return all.filter((file) => !isSaved(file));
}

function listFiles(tops: readonly string[], { listEntries, exists }: Context): Unsaved[] {
  const files = tops.filter((top) => exists?.(`${top}/`) !== true);
  // The list grows during the loop, so the nearest files come first.
  const folders = tops.filter((top) => !files.includes(top));
  for (const folder of folders) {
    if (files.length + folders.length > MAX_ENTRIES) break;
    for (const name of listEntries?.(folder) ?? []) {
      if (!name.endsWith('/')) files.push(`${folder}/${name}`);
      else if (name !== '.git/' && !isGenerated(`/${name}`, '')) folders.push(`${folder}/${name.slice(0, -1)}`);
    }
  }
  return files.map((path) => ({ path, isTracked: false }));
}

function isOlder(
  { path, isTracked }: Unsaved,
  root: string | undefined,
  session: SessionStart,
  context: Context,
): boolean {
  const times = context.readTimes?.(path);
  if (times === undefined) return false;
  // A file that an archive has just unpacked has an old change, and a committed file is old whoever has changed it.
  if (times.bornMs < session.atMs && (!isTracked || times.changedMs < session.atMs)) return true;
  if (root === undefined || !session.wasUnsaved(path)) return false;
  // The session has edited earlier work, which is lost with the file unless it was committed in the meantime.
  const since = `--since=@${Math.ceil(session.atMs / 1_000)} +0000`;
  return !isTracked || !context.askGit?.(root, ['log', '-1', '--format=%h', since, '--', `:(literal)${path}`]);
}

function createMatch(files: readonly string[]): RuleMatch {
  const names = files.slice(0, MAX_NAMED).join(', ');
  const more = files.length > MAX_NAMED ? ` and ${files.length - MAX_NAMED} more files` : '';
  return { ...ruleMatch(RULE, `the call would lose ${names}${more}`), files };
}

/** Gives each such finding the files of the whole call, because a person reads only one and approves them all. */
export function joinLostFiles<Command extends { readonly findings: readonly RuleMatch[] }>(
  commands: readonly Command[],
): readonly Command[] {
  const files = new Set(commands.flatMap(({ findings }) => findings.flatMap((finding) => finding.files ?? [])));
  if (files.size === 0) return commands;
  const joined = createMatch([...files]);
  return commands.map((command) => ({
    ...command,
    findings: command.findings.map((finding) => (finding.rule === RULE ? joined : finding)),
  }));
}
