import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readOptionalText } from '../files/read-file.ts';
import { replaceFile } from '../files/replace-file.ts';
import { PERSONAL_HOOK, PROJECT_HOOK_PATTERN, PROJECT_MARK, TEAM_HOOK } from '../files/hook/folder.ts';
import { HOOKED_PROJECTS_FILE, listHookedProjects } from '../integrations/coding-judge/hook/initialized.ts';
import { findRepository, listParents, readRepository } from '../judge/project.ts';

/*
 * Claude Code runs the hook in the user's settings in every folder, but it applies only to the projects in which
 * `mandate init` has run. Each of these is listed in the data folder, which outlasts `git clean`, and has a mark, which
 * moves with it. Either one is enough.
 */

export function saveHookedProjects(hookFolder: string, projects: readonly string[]): void {
  const lines = [...new Set(projects)].map((project) => `${project}\n`);
  if (existsSync(hookFolder)) replaceFile(join(hookFolder, HOOKED_PROJECTS_FILE), lines.join(''));
}

/** Returns the hooked project that contains a path. For a worktree, that may be its main checkout. */
export function findHookedProject(path: string, hookFolder: string): string | undefined {
  const listed = listHookedProjects(hookFolder);
  const isHooked = (folder: string): boolean => listed.includes(folder) || existsSync(join(folder, PROJECT_MARK));
  for (const folder of listParents(path)) {
    if (isHooked(folder)) return folder;
    const main = readRepository(folder)?.main;
    if (main !== undefined && main !== folder && isHooked(main)) return main;
  }
  return undefined;
}

/**
 * Returns whether a session of Claude Code that starts in a folder also runs a hook from the project's settings: that of
 * a team, or the personal one of version 0.3.
 */
export function hasProjectHook(start: string): boolean {
  const main = findRepository(start)?.main ?? start;
  const files = [join(start, TEAM_HOOK), join(start, PERSONAL_HOOK), join(main, PERSONAL_HOOK)];
  return files.some((file) => new RegExp(PROJECT_HOOK_PATTERN).test(readOptionalText(file)));
}
