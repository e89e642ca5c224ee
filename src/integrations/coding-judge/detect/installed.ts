import { MCP_SETTINGS } from '../../../contract/mcp-settings.ts';
import type { Context } from '../../../judge/context.ts';
import { PROJECT_CONFIG } from '../../../files/configuration.ts';
import { containsMandateHook, PERSONAL_HOOK } from '../../../files/hook/folder.ts';
import { RULES_FILES } from '../../../judge/project.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import type { Invocation } from '../shell/visitor.ts';
import { listFilesChangedByCommand } from './changes.ts';
import { listConfiguredFiles } from './configuration.ts';
import { STARTS_GATEWAY } from './guardrails.ts';
import { isBelow } from './place.ts';
import { findReach, type Removal } from './removals.ts';

/** A file of a project in which Mandate is installed. */
export interface InstalledFile {
  /** Its absolute path. A configured file is listed both with and without symbolic links. */
  readonly path: string;
  readonly what: string;
  /** Whether it works only for this user. */
  readonly isPersonal: boolean;
  /** Returns whether another text of the file would do as well. Missing if each line counts, as in rules. */
  readonly isInstalledIn?: (text: string) => boolean;
}

const HOOK = { what: "Mandate's hook", isInstalledIn: containsMandateHook };
const KINDS = [
  { ...HOOK, names: [PERSONAL_HOOK], isPersonal: true },
  { ...HOOK, names: ['.claude/settings.json', '.gemini/settings.json'], isPersonal: false },
  {
    names: MCP_SETTINGS,
    isPersonal: true,
    what: 'the MCP servers behind Mandate',
    isInstalledIn: (text: string): boolean => STARTS_GATEWAY.test(text),
  },
];

/**
 * Returns the hooks, wrapped servers, rules and configuration of the project, and those at the top of a checkout. Of
 * the configured files, those count that the paths in `near` may reach.
 */
export function listInstalledFiles(
  root: string,
  context: Context,
  near: readonly string[] = [`${root}/${PROJECT_CONFIG}`],
): readonly InstalledFile[] {
  const { exists, readFile, resolveLinks = (path) => path } = context;
  const folders = [...new Set([root, context.project].map(resolveLinks))];
  const hooks = folders.flatMap((folder) =>
    KINDS.flatMap(({ names, ...kind }) =>
      names
        .map((name) => ({ ...kind, path: `${folder}/${name}` }))
        .filter(({ path }) => exists?.(path) === true && kind.isInstalledIn(readFile?.(path) ?? '')),
    ),
  );
  const rules = folders.flatMap((folder) =>
    RULES_FILES.map((name) => ({ path: `${folder}/${name}`, what: 'the rules for agents' })),
  );
  const configured = listConfiguredFiles(near, context);
  const shared = new Map([...rules, ...configured].map(({ path, what }) => [path, { path, what, isPersonal: false }]));
  return [...hooks, ...[...shared.values()].filter(({ path }) => exists?.(path) === true)];
}

/** Finds installed files that a command reaches without naming them, as in `rm .claude/*` or `mv pipelines old`. */
export function findReachedInstallation(
  { words, scope }: Invocation,
  removals: readonly Removal[],
  context: Context,
): readonly RuleMatch[] {
  if (scope.place.host !== undefined || scope.place.container !== undefined) return [];
  // Other rules are about the whole project, and about what is above it.
  const isPart = ({ path, from }: Removal): boolean =>
    from !== undefined || (path !== '/' && !isBelow(context.project, path));
  const changes = [...removals, ...listEdits(words, scope)].filter(
    (each) => !hasPlaceholder(each.path) && isPart(each),
  );
  if (changes.length === 0) return [];
  const root = context.findRepository?.(context.project)?.root ?? context.project;
  const installed = listInstalledFiles(
    root,
    context,
    changes.map(({ path }) => path),
  );
  const reaches = installed.length === 0 ? [] : changes.map((change) => findReach(change, context));
  return installed
    .filter(({ path }) => reaches.some(({ includes }) => includes(path)))
    .map(({ what }) => ruleMatch('change-guardrails', `changes ${what}`));
}

/** Returns what a program moves away or edits in place. That reaches the same files as a deletion would. */
function listEdits(words: readonly string[], scope: Scope): readonly Removal[] {
  // Renaming a symbol in all the files that `find` prints is ordinary work.
  const isSweep = (path: string): boolean => path.includes('**') && !/\.ya?ml$/.test(path);
  return listFilesChangedByCommand(words)
    .filter(({ path, how }) => path !== '' && (how === 'edit' || how === 'append') && !isSweep(path))
    .map(({ path }) => ({ path: scope.resolvePath(path), how: 'delete' }));
}
