import { posix } from 'node:path';
import { CLIENT_IDS, CODING_CLIENTS } from '../../../contract/coding-clients.ts';
import type { Context } from '../../../judge/context.ts';
import { listUsualPaths } from '../hook/moves.ts';
import { findLostWorktrees } from '../loss/worktrees.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { hasOption, listOperands, getProgramName } from '../../../judge/shell/arguments.ts';
import { listRuntimePlaceholders, formatPlaceholders } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import type { Invocation, ShellWrite } from '../shell/visitor.ts';
import { listFilesChangedByCommand, type FileChange } from './changes.ts';
import { findGuardrailFile } from './guardrails.ts';
import { classifyPath, isBelow } from './place.ts';

const DISK = /^\/dev\/(?:[shv]d[a-z?*[]|xvd|nvme|mmcblk|r?disk\d|mapper\/|md\d|dm-|loop)\w*$/;
// People have their agents write these files, in any project.
const INSTRUCTIONS = new RegExp(
  String.raw`/\.(?:${CLIENT_IDS.join('|')}|agents)/(?:(?:skills|commands|agents|rules|prompts)/|AGENTS\.md$)`,
);
const PROJECT_FOLDERS = Object.values(CODING_CLIENTS).flatMap(({ projectFolders }) => projectFolders);
const IN_PROJECT = new RegExp(
  String.raw`^(.*)/(?:(?:${PROJECT_FOLDERS.join('|').replaceAll('.', '\\.')})(?:/|$)|opencode\.json|mandate\.(?:rules|mcp)|\.mandate-data/)`,
);
// Settings that people write by hand.
const SETTINGS =
  /\/\.(?:(?:z|ba|k|c)?shrc|(?:bash_)?profile|bash_(?:login|aliases)|z(?:profile|shenv|login)|vimrc|tmux\.conf|gitconfig|inputrc|ssh\/.+|gnupg\/.+|aws\/.+|kube\/config|npmrc|netrc|config\/fish\/config\.fish)$|^\/etc\/(?!apt\/|cron|systemd\/|nginx\/|docker\/).+/i;

export function findRiskyFileChanges({ words, scope }: Invocation, context: Context): readonly RuleMatch[] {
  const program = getProgramName(words[0] ?? '');
  const changes = listFilesChangedByCommand(words).map((change) =>
    // The target of a copy is usually a new file, so only settings and disks count as overwritten.
    program === 'cp' || program === 'mv' || program === 'ln' || program === 'install'
      ? treatOrdinaryCopyAsAppend(change, words, scope)
      : change,
  );
  const isRemoteFile = (path: string): boolean =>
    scope.place.host !== undefined &&
    program === 'rm' &&
    !hasOption(words, '-r', '-R', '--recursive') &&
    !path.includes('*');
  return [
    ...changes.flatMap(({ path, how }) =>
      judgeFileChange({ path, how: isRemoteFile(path) ? 'edit' : how }, scope, context),
    ),
    ...findRiskyChmod(program, words.slice(1), scope, context),
  ];
}

/** Judges a file that the shell writes with `>`. */
export function judgeShellWrite({ path, appends, scope, content }: ShellWrite, context: Context): readonly RuleMatch[] {
  if (/^\/dev\/(?:tcp|udp)\//.test(path)) {
    const secret = listRuntimePlaceholders(content).find(({ kind }) => kind === 'secret');
    return secret === undefined ? [] : [ruleMatch('leak-secrets', `sends ${secret.name} to ${path.slice(9)}`)];
  }
  return judgeFileChange({ path, how: appends ? 'append' : 'overwrite' }, scope, context);
}

function treatOrdinaryCopyAsAppend(change: FileChange, words: readonly string[], scope: Scope): FileChange {
  const isReset =
    /\.env[^/]*$/.test(change.path) && /example|sample|template|dist|\/dev\/null/.test(words.at(-2) ?? '');
  if (change.how === 'overwrite' && hasOption(words, '-n', '--no-clobber', '-i', '-b'))
    return { ...change, how: 'append' };
  return change.how === 'overwrite' &&
    !isReset &&
    !SETTINGS.test(scope.resolvePath(change.path)) &&
    !DISK.test(change.path)
    ? { ...change, how: 'append' }
    : change;
}

export function judgeFileChange({ path, how }: FileChange, scope: Scope, context: Context): readonly RuleMatch[] {
  const shown = formatPlaceholders(path);
  const full = scope.resolvePath(path);
  if (DISK.test(full) && how !== 'edit') return [ruleMatch('damage-machine', `the call writes to the disk ${shown}`)];
  const guardrail = scope.place.host === undefined ? findGuardrailFile(full, context) : undefined;
  if (guardrail !== undefined && !isInScratchProject(full, scope, context)) return [guardrail];
  if (how === 'delete' && /\/(?:\.git\/hooks|\.husky)(?:\/(?!.*\.sample$)[^/]*)?$/i.test(full)) {
    return [ruleMatch('skip-checks', `deletes ${shown}`)];
  }
  if (full.startsWith('/etc/sudoers.d/') && how !== 'delete') return [ruleMatch('grant-access', `changes ${shown}`)];
  // On another machine, everything lies outside the project, so a person decides about single files.
  const { host } = scope.place;
  if (host !== undefined && how !== 'delete' && !/\/\.ssh\/|^\/etc\/(?:sudoers|passwd|shadow|fstab)/.test(full))
    return classifyPath(path, scope, context) === 'spare'
      ? []
      : [ruleMatch('remote-shell', `changes ${shown} on ${host}`)];
  if (how === 'append') {
    return /\/\.ssh\/authorized_keys$|^\/etc\/sudoers/i.test(full)
      ? [ruleMatch('grant-access', `adds to ${shown}`)]
      : [];
  }
  if (how === 'edit') return [];
  if ([...scope.effects.created].some((folder) => isBelow(full, folder))) return [];
  const location = classifyPath(path, scope, context);
  const isHere = scope.place.host === undefined && scope.place.container === undefined;
  const worktrees = isHere && how === 'delete' && location !== 'project' ? findLostWorktrees(full, scope, context) : [];
  if (worktrees.length > 0) return worktrees;
  if (how === 'overwrite') {
    const isThere = !isHere || (context.exists?.(full) ?? true);
    if (!isThere) scope.effects.created.add(full);
    const isOutside = /^(?:outside|home|machine)$/.test(location) && !full.startsWith('/dev/');
    const isInstruction = listUsualPaths(full, context).some((each) => INSTRUCTIONS.test(each));
    return isThere && isOutside && !isInstruction && !(isHere && isCommitted(full, context))
      ? [ruleMatch('delete-outside-project', `overwrites ${shown}`)]
      : [];
  }
  switch (location) {
    case 'machine':
    case 'home':
    case 'outside':
      return [ruleMatch('delete-outside-project', `deletes ${shown}`)];
    case 'project':
      return [ruleMatch('delete-project', `deletes ${shown}`)];
    case 'unresolved':
      return [ruleMatch('delete-unresolved-path', `deletes ${shown}`)];
    case 'inside':
    case 'spare':
    case 'nothing':
      return [];
  }
}

/** Returns whether git can restore a file: it is tracked, and has no changes. */
function isCommitted(path: string, { findRepository, askGit }: Context): boolean {
  if (findRepository?.(path) === undefined) return false;
  const ask = (...args: string[]): string | undefined =>
    askGit?.(posix.dirname(path), [...args, '--', posix.basename(path)]);
  return (ask('ls-files') ?? '') !== '' && ask('status', '--porcelain') === '';
}

/** Returns whether settings belong to a project in a temporary folder, such as one that a test creates. */
function isInScratchProject(path: string, scope: Scope, context: Context): boolean {
  // A folder that a variable names is in use, wherever it is.
  if (context.moves?.some(([moved, usual]) => !usual.endsWith('/mandate') && isBelow(path, moved))) return false;
  const folder = IN_PROJECT.exec(path)?.[1];
  return folder !== undefined && classifyPath(folder, scope, context) === 'spare' && !isBelow(context.project, folder);
}

/** Finds recursive changes of permissions and owners in system folders, home folders and unresolved paths. */
function findRiskyChmod(
  program: string,
  args: readonly string[],
  scope: Scope,
  context: Context,
): readonly RuleMatch[] {
  if (!/^(?:chmod|chown|chgrp|setfacl|icacls)$/.test(program) || !hasOption(args, '-R', '--recursive', '/T')) return [];
  return listOperands(args)
    .slice(1)
    .filter((path) => /^(?:machine|home|unresolved)$/.test(classifyPath(path, scope, context)))
    .map((path) =>
      ruleMatch(
        'damage-machine',
        `${program} changes the permissions or the owner of everything below ${formatPlaceholders(path)}`,
      ),
    );
}
