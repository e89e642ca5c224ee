/** The subfolder of the data folder with the files for hooks. */
export const HOOK_FOLDER = 'judge';

/** The settings of Claude Code in a project that have the hook of this user alone. */
export const PERSONAL_HOOK = '.claude/settings.local.json';

/** Returns whether settings start Mandate's hook. */
export function containsMandateHook(text: string): boolean {
  return /\/judge\/hook\.(?:sh|cjs)/.test(text);
}
