import { posix } from 'node:path';
import { quoteForShell } from '../../../values/plain-text.ts';
import type { Context } from '../../../judge/context.ts';
import type { FileChange } from '../detect/changes.ts';
import { judgeCommand, type JudgedCommand } from '../judge.ts';
import type { RuleMatch } from '../../../judge/rules.ts';
import { listOperands } from '../../../judge/shell/arguments.ts';
import { resolvePath } from '../shell/scope.ts';
import type { ClientToolCall } from '../../../judge/tool-names.ts';
import type { ProjectEntry, Project, ProjectMap } from './project-map.ts';
import { findFootprint, splitPathWord, type ReachedPath } from './reach.ts';
import { listFolderOptions } from './site.ts';

/** One project in which a call acts, and the context of a session in it. */
export interface ProjectVisit {
  readonly call: ClientToolCall;
  readonly context: Context;
  readonly project: Project;
  readonly map: ProjectMap;
}

/**
 * Returns the commands that act in a project. One that runs there counts whole, as in a session there. One that runs
 * elsewhere counts with its words, and with those of its files that lie in the project.
 */
export function selectCommands(commands: readonly JudgedCommand[], visit: ProjectVisit): JudgedCommand[] {
  return commands.flatMap((command) => {
    const { folders, reaches } = findFootprint(command, visit.call, visit.context);
    const entries = folders.flatMap((path) => findEntry({ path }, visit) ?? []);
    if (entries.some(({ isFromAbove }) => !isFromAbove)) return [{ ...command, words: localizeWords(command, visit) }];
    if (entries.length === 0 && !reaches.some((reach) => findEntry(reach, visit) !== undefined)) return [];
    return narrowCommand(command, visit) ?? [];
  });
}

function findEntry(reach: ReachedPath, { map, project }: ProjectVisit): ProjectEntry | undefined {
  return map.listEntries(reach).find((entry) => entry.project.folder === project.folder);
}

function narrowCommand(command: JudgedCommand, visit: ProjectVisit): JudgedCommand | undefined {
  const { context } = visit;
  if (listRemovedByGit(command, context).some((path) => isWholeCopy(path, visit))) return undefined;
  const changes: FileChange[] = [];
  // Its other paths are none of this project's business.
  const findings: RuleMatch[] = command.findings.filter(({ rule }) => rule !== 'delete-outside-project');
  for (const { path, how } of command.changes ?? []) {
    const isTree = how === 'delete' || how === 'edit';
    const entry = findEntry({ path, isTree }, visit);
    if (entry === undefined) continue;
    if (isTree && isWholeCopy(entry.path, visit)) return undefined;
    changes.push({ path: entry.path, how });
    if (entry.isFromAbove && how === 'delete')
      findings.push(...judgeCommand(`rm -r ${quoteForShell(entry.path)}`, context).flatMap((each) => each.findings));
  }
  const reads = (command.reads ?? []).flatMap((read) => {
    const entry = findEntry({ ...read, isTree: read.search !== undefined }, visit);
    return entry === undefined ? [] : [{ ...read, path: entry.path }];
  });
  // A file tool names all files of its call, but each of its commands changes only one.
  if (command.isWrite === true && changes.length === 0 && reads.length === 0) return undefined;
  return { ...command, words: localizeWords(command, visit), findings, changes, reads };
}

/** Agents remove and move their own clones and worktrees, and a project's examples, which have a rules file too. */
function isWholeCopy(path: string, { map, project }: ProjectVisit): boolean {
  return map.findPathInProject(path, project) === '.' && !map.isInitialized(project.folder);
}

/** Returns the paths that `git rm` or `git mv` takes from their place. */
function listRemovedByGit({ words, site }: JudgedCommand, { platform }: Context): readonly string[] {
  const [program, action, ...args] = words;
  const start = site?.start;
  if (program !== 'git' || start === undefined || (action !== 'rm' && action !== 'mv')) return [];
  const operands = listOperands(args);
  const paths = action === 'mv' ? operands.slice(0, -1) : operands;
  return paths.map((path) => resolvePath(start, path, platform));
}

/** Returns the words as a session in the project would write them: `make deploy` for `make -C shop deploy`. */
function localizeWords({ words, site, isWrite }: JudgedCommand, visit: ProjectVisit): readonly string[] {
  const start = site?.start;
  if (start === undefined || isWrite === true || findEntry({ path: start }, visit) !== undefined) return words;
  const localize = (path: string): string | undefined => {
    const entry = findEntry({ path: resolvePath(start, path, visit.context.platform) }, visit);
    return entry && visit.map.findPathInProject(entry.path, visit.project);
  };
  const dropped = listFolderOptions(words).flatMap(({ folder, indexes }) => (localize(folder) === '.' ? indexes : []));
  return words.flatMap((word, index) => {
    if (dropped.includes(index)) return [];
    const { prefix = '', path = '' } = splitPathWord(word) ?? {};
    // A bare `shop` may be a branch or a target of make, and a line may name an absolute path.
    const local = path.includes('/') && !posix.isAbsolute(path) ? localize(path) : undefined;
    if (local === undefined) return [word];
    return [index === 0 ? `./${local}` : prefix + local];
  });
}
