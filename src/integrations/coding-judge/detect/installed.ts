import { MCP_SETTINGS } from '../../../contract/mcp-settings.ts';
import type { Context } from '../../../judge/context.ts';
import { containsMandateHook, PERSONAL_HOOK } from '../../../files/hook/folder.ts';
import { RULES_FILE } from '../../../judge/project.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import { STARTS_GATEWAY } from './guardrails.ts';
import { findReach, type Removal } from './removals.ts';

/** A file of a project in which Mandate is installed. */
export interface InstalledFile {
  /** Its absolute path, without symbolic links. */
  readonly path: string;
  readonly what: string;
  /** Whether it works only for this user. */
  readonly isPersonal: boolean;
  /** Returns whether another text of the file would do as well. Missing for rules, of which each line counts. */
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

/** Returns the hooks, wrapped servers and rules of the project, and those at the top of a checkout. */
export function listInstalledFiles(root: string, context: Context): readonly InstalledFile[] {
  const { exists, readFile, resolveLinks = (path) => path } = context;
  return [...new Set([root, context.project].map(resolveLinks))].flatMap((folder): InstalledFile[] => [
    ...KINDS.flatMap(({ names, ...kind }) =>
      names
        .map((name) => ({ ...kind, path: `${folder}/${name}` }))
        .filter(({ path }) => exists?.(path) === true && kind.isInstalledIn(readFile?.(path) ?? '')),
    ),
    ...(exists?.(`${folder}/${RULES_FILE}`) === true
      ? [{ path: `${folder}/${RULES_FILE}`, what: 'the rules for agents', isPersonal: false }]
      : []),
  ]);
}

/** Finds installed files that a wildcard or a copied folder reaches, as in `rm .claude/*`. */
export function findRemovedInstallation(
  removals: readonly Removal[],
  scope: Scope,
  context: Context,
): readonly RuleMatch[] {
  const indirect = removals.filter(
    ({ path, from }) => !hasPlaceholder(path) && (from !== undefined || /[*?[]/.test(path)),
  );
  if (indirect.length === 0 || scope.place.host !== undefined || scope.place.container !== undefined) return [];
  const installed = listInstalledFiles(context.findRepository?.(context.project)?.root ?? context.project, context);
  const reaches = installed.length === 0 ? [] : indirect.map((removal) => findReach(removal, context));
  return installed
    .filter(({ path }) => reaches.some(({ includes }) => includes(path)))
    .map(({ what }) => ruleMatch('change-guardrails', `changes ${what}`));
}
