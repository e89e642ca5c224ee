import { quoteForShell } from '../../values/plain-text.ts';
import type { Context } from '../../judge/context.ts';
import { judgeFileChange } from './detect/paths.ts';
import { listPatchedFiles, type FileChange } from './detect/changes.ts';
import { judgeOwnArguments } from './judge-arguments.ts';
import type { JudgedCommand } from './judge.ts';
import { isDataFile } from './loss/generated.ts';
import { findRemovedWork, isSettingsFile, joinLostFiles } from './loss/removed-work.ts';
import { findLostWorktrees } from './loss/worktrees.ts';
import { judgeMcpCall } from './mcp.ts';
import { listFilesReadByTool } from './reading-tools.ts';
import { ruleMatch, type RuleMatch } from '../../judge/rules.ts';
import { TEAM_KEY_FILE } from './secrets.ts';
import { resolvePath, Scope } from './shell/scope.ts';
import { judgeShellCall } from './shell-call.ts';
import {
  SHELL_TOOLS,
  WRITING_TOOLS,
  DELETING_TOOLS,
  EDITING_TOOLS,
  HARMLESS_TOOLS,
  isMcpTool,
  type ClientToolCall,
} from '../../judge/tool-names.ts';

const FOLDER_FIELDS = ['workdir', 'cwd', 'working_directory', 'dir_path', 'directory'];
const PATH_FIELDS = ['file_path', 'filePath', 'notebook_path', 'path', 'target_file', 'target_notebook'];

/** The arguments of a shell tool that an approval does not cover, because models choose them anew each time. */
export const INCIDENTAL_FIELDS: readonly string[] = ['description', 'timeout', 'run_in_background', 'background'];

/** Returns the findings for each program that a tool call runs and each file that it changes. */
export function judgeToolCall(call: ClientToolCall, session: Context): readonly JudgedCommand[] {
  if (call.isOwn) return judgeOwnArguments(call, { ...session, folder: findCallFolder(call, session) });
  const commands = joinLostFiles(judgeByTool(call, session));
  const { tool, input } = call;
  const named = `${readCommand(input['command'] ?? input['cmd'])} ${findText(input, PATH_FIELDS)}`;
  // Also for reading, which would show the key to the model.
  if (!named.replaceAll('\\', '/').includes(`/${TEAM_KEY_FILE}`)) return commands;
  return [
    { words: [tool], findings: [ruleMatch('change-guardrails', "uses the key for your team's Mandate")] },
    ...commands,
  ];
}

function judgeByTool(call: ClientToolCall, session: Context): readonly JudgedCommand[] {
  const { tool, input } = call;
  const { platform = 'linux' } = session;
  const context = { ...session, folder: findCallFolder(call, session) };
  if (SHELL_TOOLS.test(tool))
    return judgeShellCall(call, readCommand(input['command'] ?? input['cmd'] ?? input['script']), context);
  if (/^exit_?worktree$/i.test(tool) && input['action'] === 'remove')
    return [{ words: [tool], findings: findLostWorktree(input, context) }];
  // A search names its own folder, so that one must not count twice.
  const start =
    findText(input, FOLDER_FIELDS) === findText(input, ['dir_path'])
      ? resolvePath(session.folder ?? session.project, '', platform)
      : context.folder;
  const reads = listFilesReadByTool(tool, input).map((read) => ({
    ...read,
    path: resolvePath(
      start,
      read.path.replace(/^~(?=$|[/\\])/, () => context.home),
      platform,
    ),
  }));
  const isChanging = [WRITING_TOOLS, DELETING_TOOLS, EDITING_TOOLS].some((names) => names.test(tool));
  // `search_replace` edits, although its name begins like that of a search.
  if (isChanging ? reads.length > 0 : !isMcpTool(tool) && HARMLESS_TOOLS.test(tool))
    return [{ words: [tool], findings: [], reads }];
  if (!isChanging)
    return judgeMcpCall(tool, input, context).map((each) => (each.words[0] === tool ? { ...each, reads } : each));
  const scope = new Scope(context.folder, context.home, context.platform);
  const changes = listChangedFiles(tool, input);
  return changes.map(({ path: written, how }) => {
    const path = written.replace(/^~(?=[/\\])/, () => context.home);
    // A patch that deletes a file and adds it again is how some models rewrite it.
    const isDeleted = how === 'delete' && !changes.some((each) => each.path === written && each.how === 'overwrite');
    const full = scope.resolvePath(path);
    // Writing a whole file is how agents edit, but they rarely know all that settings and data contain.
    const isReplaced = how === 'overwrite' && (isSettingsFile(full) || isDataFile(full, context.project));
    const lost = isDeleted || isReplaced ? findRemovedWork([{ path: full, how }], scope, context) : [];
    return {
      words: [tool, written],
      findings: [...judgeFileChange({ path, how }, scope, context), ...lost],
      isWrite: true,
      changes: [{ path: full, how }],
    };
  });
}

/** Without `discard_changes`, the client itself refuses to remove a worktree that has changes. */
function findLostWorktree(input: ClientToolCall['input'], context: Context & { folder: string }): readonly RuleMatch[] {
  const root = context.findRepository?.(context.folder)?.root;
  return root === undefined || input['discard_changes'] !== true
    ? []
    : findLostWorktrees(root, new Scope(context.folder, context.home, context.platform), context);
}

/** Returns the folder in which a call runs: that of its session, unless an argument names another. */
export function findCallFolder(
  { input }: ClientToolCall,
  { folder, project, home, platform = 'linux' }: Context,
): string {
  const given = findText(input, FOLDER_FIELDS).replace(/^~(?=$|[/\\])/, () => home);
  return resolvePath(folder ?? project, given, platform);
}

function findText(input: ClientToolCall['input'], fields: readonly string[]): string {
  return (
    fields.map((field) => input[field]).find((value): value is string => typeof value === 'string' && value !== '') ??
    ''
  );
}

/** Returns a command line, which Codex may send as a program with its arguments. */
function readCommand(value: unknown): string {
  if (!Array.isArray(value)) return typeof value === 'string' ? value : '';
  const words = value.filter((each) => typeof each === 'string');
  return (words.length === 1 ? words : words.map(quoteForShell)).join(' ');
}

function listChangedFiles(tool: string, input: ClientToolCall['input']): readonly FileChange[] {
  const patched = listPatchedFiles(findText(input, ['patchText', 'patch', 'input', 'command']));
  if (patched.length > 0) return patched;
  if (input['command'] === 'view') return [];
  const isWrite = WRITING_TOOLS.test(tool) || input['command'] === 'create';
  const how = DELETING_TOOLS.test(tool) ? 'delete' : isWrite ? 'overwrite' : 'append';
  const parts: readonly unknown[] = Array.isArray(input['replacements']) ? input['replacements'] : [];
  return [input, ...parts]
    .map((part) => findText(Object(part) as ClientToolCall['input'], PATH_FIELDS))
    .flatMap((path) => (path === '' ? [] : [{ path, how }]));
}
