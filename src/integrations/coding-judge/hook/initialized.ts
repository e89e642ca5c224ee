import { join } from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { tryParseJson } from '../../../values/json.ts';

/** Lists the folders in which `mandate init` has run, in the folder of the hooks. */
export const PROJECTS_FILE = 'projects.json';

/** Lists those to which the user's hook of Claude Code applies, with one path on each line. */
export const HOOKED_PROJECTS_FILE = 'hooked-projects';

export function listHookedProjects(hookFolder: string): string[] {
  const lines = readOptionalText(join(hookFolder, HOOKED_PROJECTS_FILE)).split('\n');
  return lines.filter((line) => line !== '');
}

/** Returns the folders in which `mandate init` has run, and the new paths of those that have moved since. */
export function listInitializedProjects(hookFolder: string): readonly string[] {
  return [...readProjectsFile(hookFolder), ...listHookedProjects(hookFolder)];
}

function readProjectsFile(hookFolder: string): readonly string[] {
  // `mandate init` may just be writing the file.
  const projects = tryParseJson(readOptionalText(join(hookFolder, PROJECTS_FILE)));
  return Array.isArray(projects) ? projects.filter((each) => typeof each === 'string') : [];
}
