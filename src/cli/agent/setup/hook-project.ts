import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { saveHookedProjects } from '../../../config/hooked-projects.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { containsMandateHook, HOOK_FOLDER, PERSONAL_HOOK, PROJECT_MARK } from '../../../files/hook/folder.ts';
import { listHookedProjects } from '../../../integrations/coding-judge/hook/initialized.ts';
import { findRepository } from '../../../judge/project.ts';
import type { PlannedFile } from './installation.ts';

const MARK_TEXT = `# Written by "mandate init". Tells the hook of Claude Code that it applies here, also after the project has moved.\n*\n`;

/** Returns the projects whose personal hook runs in `project`. A worktree has that of its main checkout. */
export function listPersonalHookProjects(project: string): string[] {
  const projects = new Set([project, findRepository(project)?.main ?? project]);
  return [...projects].filter((each) => containsMandateHook(readOptionalText(join(each, PERSONAL_HOOK))));
}

/** Returns the mark of a project, if it is missing. It makes git ignore itself, so it is never committed. */
export function planMark(project: string): readonly PlannedFile[] {
  const file = join(project, PROJECT_MARK);
  return existsSync(file) ? [] : [{ file, before: undefined, after: MARK_TEXT }];
}

/** Makes the user's hook of Claude Code apply to projects. */
export function hookProjects(dataFolder: string, projects: readonly string[]): void {
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  saveHookedProjects(hookFolder, [...listHookedProjects(hookFolder), ...projects]);
}

/** Ends that for a project. Returns its mark, if it had one. */
export function unhookProject(dataFolder: string, project: string): string | undefined {
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  const others = listHookedProjects(hookFolder).filter((each) => each !== project);
  saveHookedProjects(hookFolder, others);
  const mark = join(project, PROJECT_MARK);
  if (!existsSync(mark)) return undefined;
  rmSync(mark);
  for (const folder of [dirname(mark), dirname(dirname(mark))]) if (readdirSync(folder).length === 0) rmdirSync(folder);
  return mark;
}
