import { resolve } from 'node:path';
import { PERSONAL_HOOK } from '../../../files/hook/folder.ts';
import { runGit } from '../../../integrations/coding-judge/local-context.ts';
import { readSettings, type HookFile } from './client-settings.ts';
import type { PlannedFile } from './installation.ts';

// One line covers each project and each worktree of the repository.
const LINES = `# Added by "mandate init", so that git stash and git clean leave the hook in place.\n**/${PERSONAL_HOOK}\n`;

/** Returns the change that keeps git away from a personal hook. Unlike `.gitignore`, that file is never committed. */
export function planExclusion(project: string): readonly PlannedFile[] {
  const file = findExcludeFile(project);
  const isIgnored = runGit(project, ['check-ignore', '--no-index', PERSONAL_HOOK]) !== undefined;
  if (file === undefined || isIgnored) return [];
  const before = readSettings(file);
  const text = before ?? '';
  // A later line of `.gitignore` may include the file again.
  if (text.includes(LINES)) return [];
  const separator = text === '' || text.endsWith('\n') ? '' : '\n';
  return [{ file, before, after: `${text}${separator}${LINES}` }];
}

/** Describes that file for `--undo`, unless one of the `others` projects shares it. */
export function listExclusions(
  project: string,
  others: readonly string[],
): readonly Pick<HookFile, 'file' | 'isUsers' | 'removeHook'>[] {
  const file = findExcludeFile(project);
  if (file === undefined || readSettings(file)?.includes(LINES) !== true) return [];
  if (others.some((each) => findExcludeFile(each) === file)) return [];
  return [{ file, isUsers: false, removeHook: (text) => text.replace(LINES, '') }];
}

function findExcludeFile(project: string): string | undefined {
  const path = runGit(project, ['rev-parse', '--git-path', 'info/exclude'])?.replace(/\r?\n$/, '');
  return path === undefined ? undefined : resolve(project, path);
}
