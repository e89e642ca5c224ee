import { accessSync, constants, existsSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { runGit } from '../../../integrations/coding-judge/local-context.ts';
import { isEmptyRulesFile, loadRulesFile, RULES_FILE } from '../../../rules/file.ts';
import { forgetRules } from '../../../integrations/project-rules/hook-rules.ts';
import { CLIENT_IDS } from '../../../contract/coding-clients.ts';
import { errorMessage } from '../../../contract/text.ts';
import { containsMandateHook, PROJECT_MARK } from '../../../files/hook/folder.ts';
import { escapeControls } from '../../../values/plain-text.ts';
import { EXIT } from '../../errors.ts';
import { printToStderr } from '../../output.ts';
import {
  hasSharedHook,
  hasTeamHook,
  listAllHookFiles,
  listFallbackHookFiles,
  readSettings,
  type HookFile,
  type SetupFolders,
} from './client-settings.ts';
import { listExclusions } from './git-exclude.ts';
import { unhookProject } from './hook-project.ts';
import { readInstallation, saveInstallation, type WrittenFile } from './installation.ts';
import { saveTeam } from './team.ts';

/**
 * Removes the hooks of a repository. Keeps what other repositories or other people use. With `isLeaving`, the other
 * repositories follow, and the rules file stays.
 */
export function undoInstallation(folders: SetupFolders, { isLeaving = false } = {}): void {
  const { project, dataFolder } = folders;
  const installation = readInstallation(dataFolder);
  const files = { ...installation.files };
  const projects = installation.projects.filter((each) => each !== project);
  // A project that is missing may be on a disk that comes back, so it stays in the record.
  const others = projects.filter((each) => existsSync(each));
  const hookFiles = CLIENT_IDS.flatMap((client) => listAllHookFiles(client, { ...folders, isShared: true }));
  const rules = { file: join(project, RULES_FILE), isUsers: false, removeHook: (text: string) => text };
  const errors: string[] = [];
  for (const each of [...hookFiles, ...listExclusions(project, others), ...(isLeaving ? [] : [rules])]) {
    const { file, isUsers } = each;
    try {
      if (isUsers && others.length > 0) {
        if (file in files && !isLeaving)
          report(file, `kept: still used by ${others.join(', ')}. Run "mandate init --undo" there too.`);
        continue;
      }
      restoreFile(each, files[file]);
      delete files[file];
    } catch (error) {
      errors.push(`Couldn't restore ${file}: ${errorMessage(error)}. Fix the file, then run: mandate init --undo`);
    }
  }
  const mark = unhookProject(dataFolder, project);
  if (mark !== undefined) report(mark, 'removed');
  for (const error of errors) printToStderr(error);
  if (errors.length > 0) process.exitCode = EXIT.failed;
  delete files[join(project, PROJECT_MARK)];
  saveInstallation(dataFolder, { files, projects });
  const hasRules = existsSync(rules.file) && !isEmptyRulesFile(loadRulesFile(rules.file));
  if (!isLeaving && !hasRules && existsSync(project)) forgetRules(rules.file, dataFolder);
  // Hooks that remain, such as a team's, keep their server.
  if (others.length === 0 && !hasTeamHook(project)) saveTeam(dataFolder, undefined);
}

/** Removes the personal hook of Claude Code from a project, once the user's settings have a hook. Returns the errors. */
export function removePersonalHook(folders: SetupFolders): readonly string[] {
  const errors: string[] = [];
  const installation = readInstallation(folders.dataFolder);
  const files = { ...installation.files };
  for (const each of listFallbackHookFiles('claude', folders)) {
    try {
      restoreFile(each, files[each.file]);
      delete files[each.file];
    } catch (error) {
      errors.push(
        `Couldn't remove the hook from ${each.file}: ${errorMessage(error)}. Fix the file, then run: mandate init`,
      );
    }
  }
  saveInstallation(folders.dataFolder, { ...installation, files });
  return errors;
}

/** Returns why undoing will leave the hook in a file, or undefined if it will remove the hook. */
export function explainKeptHook({ file, isUsers, removeHook }: HookFile, dataFolder: string): string | undefined {
  const written = readInstallation(dataFolder).files[file];
  try {
    const current = readSettings(file) ?? '';
    if (belongsToTeam(current, isUsers ? undefined : readCommitted(file), written)) return 'it belongs to your team';
    const restored = restoreText(current, removeHook, written);
    if (restored === undefined) return undefined;
    if (containsMandateHook(restored)) return 'it has a hook that "mandate init" did not write';
    accessSync(file, constants.W_OK);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}

function belongsToTeam(current: string, committed: string | undefined, written: WrittenFile | undefined): boolean {
  const isOwn = written !== undefined && !hasSharedHook(written.before ?? '') && !hasSharedHook(committed ?? '');
  return hasSharedHook(current) && !isOwn;
}

/** Returns the text without the changes of `init`, or undefined if nothing else is left. */
function restoreText(
  current: string,
  removeHook: HookFile['removeHook'],
  written: WrittenFile | undefined,
): string | undefined {
  const isUntouched = written?.after === current && !containsMandateHook(written.before ?? '');
  return isUntouched ? (written.before ?? undefined) : removeHook(current, written);
}

function restoreFile(
  { file, isUsers, removeHook }: Pick<HookFile, 'file' | 'isUsers' | 'removeHook'>,
  written: WrittenFile | undefined,
): void {
  const current = readSettings(file);
  if (current === undefined) return;
  const committed = isUsers ? undefined : readCommitted(file);
  if (belongsToTeam(current, committed, written)) {
    report(file, 'kept: the hook in this file belongs to your team. To remove the hook for everybody, edit the file.');
    return;
  }
  const restored = restoreText(current, removeHook, written);
  if (restored === current) return;
  if (restored !== undefined) {
    writeFileSync(file, restored);
    report(file, 'restored');
  } else if (committed === undefined) {
    rmSync(file);
    if (written?.isNewFolder === true && readdirSync(dirname(file)).length === 0) rmdirSync(dirname(file));
    report(file, 'removed');
  } else if (containsMandateHook(current)) {
    writeFileSync(file, '{}\n');
    report(file, 'emptied: it is committed.');
  } else report(file, 'kept: it is committed.');
}

/** Returns the text of a file in the latest commit, if it is there. */
function readCommitted(file: string): string | undefined {
  return runGit(dirname(file), ['cat-file', 'blob', `HEAD:./${basename(file)}`]);
}

function report(file: string, outcome: string): void {
  process.stdout.write(`  ${escapeControls(`${file} ${outcome}`)}\n`);
}
