import { resolve } from 'node:path';
import { PERSONAL_HOOK } from '../../../judge/hook/folder.ts';
import { runGit } from '../../../judge/local-context.ts';
import { readSettings, type HookFile } from './client-settings.ts';

// One line covers each project and each worktree of the repository.
const LINES = `# Added by "mandate init", so that git stash and git clean leave the hook in place.\n**/${PERSONAL_HOOK}\n`;

/** Describes the file in which version 0.3 hid its hook from git, for `--undo`, unless one of the `others` projects shares it. */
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
