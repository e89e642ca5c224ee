/** The subfolder of the data folder with the files for hooks. */
export const HOOK_FOLDER = 'judge';

/** The file, in the folder of the hooks, with the part of Mandate's configuration that concerns their calls. */
export const SETTINGS_FILE = 'settings.json';

/** The settings of Claude Code in a project in which version 0.3 wrote the hook of one user. */
export const PERSONAL_HOOK = '.claude/settings.local.json';

/** The settings of Claude Code in a project that have the hook of `mandate init --shared`. */
export const TEAM_HOOK = '.claude/settings.json';

/** The last argument of the hook in the user's settings of Claude Code. */
export const USER_HOOK = 'user';

/** Matches a hook of Claude Code for calls that lacks this argument, and so is a project's. `grep -E` reads it too. */
export const PROJECT_HOOK_PATTERN = `/${HOOK_FOLDER}/hook[.](sh|cjs)[^ ]* claude([^ ]| [^a-z])`;

/** The file in a project that makes the user's hook apply there. */
export const PROJECT_MARK = '.claude/mandate/.gitignore';

/** The file in a project whose wrapped MCP servers are in the local settings of Claude Code. */
export const LOCAL_SERVERS_MARK = '.git/mandate-wrapped';

/** Returns whether settings start Mandate's hook. */
export function containsMandateHook(text: string): boolean {
  return /\/judge\/hook\.(?:sh|cjs)/.test(text);
}
