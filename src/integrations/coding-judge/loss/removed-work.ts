import type { Context } from '../../../judge/context.ts';
import { classifyPath, isBelow } from '../detect/place.ts';
import { findReach, type Reach, type Removal } from '../detect/removals.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { isSecretFile } from '../secrets.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import { isDataFile, isGeneratedFile, isInBuildFolder } from './generated.ts';
import { findFileAuthor, listRemovedFiles, type LostFile } from './lost-files.ts';

const RULE = 'delete-unsaved-work';
const MAX_NAMED = 20;
const SETTINGS = /\/\.env(?:\.[\w.-]+)?$/i;
const COPY = /\.(?:bak|backup|old|orig|tmp|new|save)$/;
const SETTINGS_ADVICE = {
  instead: 'edit single lines, or keep a copy first in the same command, such as "cp .env .env.bak".',
};

/** Finds the loss of a person's work by deleting or replacing files. */
export function findRemovedWork(given: readonly Removal[], scope: Scope, context: Context): readonly RuleMatch[] {
  if (scope.place.host !== undefined || scope.place.container !== undefined) return [];
  // Without a session, files have no author. Only settings are nearly always a person's.
  const removals = given.filter(
    (removal) => mayLoseWork(removal, scope) && (context.session !== undefined || isSettingsFile(removal.path)),
  );
  if (removals.length === 0) return [];
  const project = context.resolveLinks?.(context.project) ?? context.project;
  const byRoot = new Map<string | undefined, Reach[]>();
  const files: string[] = [];
  for (const removal of removals) {
    const location = classifyPath(removal.path, scope, context);
    const isInProject = location === 'inside' || (location === 'project' && removal.how !== 'delete');
    const reach = findReach(removal, context);
    if (context.readTimes === undefined) {
      // Without a file system, a file exists if the call deletes it.
      if (isInProject && removal.how === 'delete' && !scope.isInFile && !scope.effects.copied.has(removal.path))
        files.push(removal.path);
    } else if (context.readTimes(reach.top) === undefined) continue;
    else if (isInProject) {
      const root = findOwningRoot(reach.top, project, context);
      if (!isGeneratedFile(reach.top, root ?? project)) byRoot.set(root, [...(byRoot.get(root) ?? []), reach]);
    } else if (removal.how === 'discard' && location !== 'spare') {
      // Other rules deny deleting and replacing files elsewhere.
      if (findFileAuthor({ path: reach.top, state: 'new' }, context) === 'person') files.push(removal.path);
    }
  }
  for (const [root, reaches] of byRoot) {
    const lost = listRemovedFiles(reaches, root, scope, context);
    for (const file of lost) if (isProtected(file, root ?? project, scope, context)) files.push(file.path);
  }
  const names = files.map((path) => (isBelow(path, project) ? path.slice(project.length + 1) : path));
  if (names.length === 0) return [];
  const match = createMatch(names);
  if (!files.some(isSettingsFile)) return [match];
  // Its secrets may exist nowhere else, so turning off the approval for unsaved work doesn't free a `.env` file.
  return [{ ...match, fallbackRule: 'discard-uncommitted-work', advice: SETTINGS_ADVICE }];
}

/** Returns whether a path names a `.env` file with real values, also as `.env*`. */
export function isSettingsFile(path: string): boolean {
  const file = path.replace(/\.?\*$/, '');
  return SETTINGS.test(file) && isSecretFile(file) && !COPY.test(file);
}

function mayLoseWork({ path, how }: Removal, { effects, isInFile }: Scope): boolean {
  // A project's own script knows which of its files it generates.
  return !hasPlaceholder(path) && (how !== 'overwrite' || !(isInFile || effects.tested.has(path)));
}

/** A repository inside the project loses its history together with its files, so it has no copy of them. */
function findOwningRoot(top: string, project: string, { findRepository }: Context): string | undefined {
  const root = findRepository?.(top)?.root;
  return root === top && root !== project ? findRepository?.(`${root}/..`)?.root : root;
}

function isProtected(file: LostFile, root: string, { isInFile }: Scope, context: Context): boolean {
  // `npm run clean` deletes ignored output under any name, and an untracked `dist`.
  if (isInFile && file.state === 'ignored' && !isDataFile(file.path, root)) return false;
  if (isInFile && file.state === 'new' && isInBuildFolder(file.path, root)) return false;
  if (context.session === undefined) return !isInFile && file.state !== 'changed' && isSettingsFile(file.path);
  return findFileAuthor(file, context) === 'person';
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
    findings: command.findings.map((finding) => (finding.rule === RULE ? { ...finding, ...joined } : finding)),
  }));
}
