import type { Context } from '../context.ts';
import { createRuleFinding } from '../rules.ts';
import type { Finding } from '../rules.ts';
import { hasOption, listOperands, getProgramName } from '../shell/arguments.ts';
import { listRuntimePlaceholders, formatPlaceholders } from '../shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import type { Invocation, ShellWrite } from '../shell/visitor.ts';
import { listFilesChangedByCommand } from './changes.ts';
import type { FileChange } from './changes.ts';
import { findGuardrailFile } from './guardrails.ts';
import { classifyPath } from './place.ts';

const DISK = /^\/dev\/(?:[shv]d[a-z?*[]|xvd|nvme|mmcblk|r?disk\d|mapper\/|md\d|dm-|loop)\w*$/;
// Settings that people write by hand.
const SETTINGS =
  /\/\.(?:(?:z|ba|k|c)?shrc|(?:bash_)?profile|bash_(?:login|aliases)|z(?:profile|shenv|login)|vimrc|tmux\.conf|gitconfig|inputrc|ssh\/.+|gnupg\/.+|aws\/.+|kube\/config|npmrc|netrc|config\/fish\/config\.fish)$|^\/etc\/(?!apt\/|cron|systemd\/|nginx\/|docker\/).+/;

export function findRiskyFileChanges({ words, scope }: Invocation, context: Context): readonly Finding[] {
  const program = getProgramName(words[0] ?? '');
  const changes = listFilesChangedByCommand(words).map((change) =>
    // The target of a copy is usually a new file, so only settings and disks count as overwritten.
    program === 'cp' || program === 'mv' || program === 'ln' || program === 'install'
      ? treatOrdinaryCopyAsAppend(change, scope)
      : change,
  );
  return [
    ...changes.flatMap((change) => judgeFileChange(change, scope, context)),
    ...findRiskyRecursivePermissionChange(program, words.slice(1), scope, context),
  ];
}

/** Judges a file that the shell writes with `>`. */
export function judgeShellWrite({ path, appends, scope, content }: ShellWrite, context: Context): readonly Finding[] {
  if (/^\/dev\/(?:tcp|udp)\//.test(path)) {
    const secret = listRuntimePlaceholders(content).find(({ kind }) => kind === 'secret');
    return secret === undefined ? [] : [createRuleFinding('leak-secrets', `sends ${secret.name} to ${path.slice(9)}`)];
  }
  return judgeFileChange({ path, how: appends ? 'append' : 'overwrite' }, scope, context);
}

function treatOrdinaryCopyAsAppend(change: FileChange, scope: Scope): FileChange {
  return change.how === 'overwrite' && !SETTINGS.test(scope.resolvePath(change.path)) && !DISK.test(change.path)
    ? { ...change, how: 'append' }
    : change;
}

export function judgeFileChange({ path, how }: FileChange, scope: Scope, context: Context): readonly Finding[] {
  const shown = formatPlaceholders(path);
  const full = scope.resolvePath(path);
  if (DISK.test(full) && how !== 'edit')
    return [createRuleFinding('damage-machine', `the call writes to the disk ${shown}`)];
  const guardrail = scope.place.host === undefined ? findGuardrailFile(full) : undefined;
  if (guardrail !== undefined) return [guardrail];
  if (how === 'delete' && /\/(?:\.git\/hooks|\.husky)(?:\/(?!.*\.sample$)[^/]*)?$/.test(full)) {
    return [createRuleFinding('skip-checks', `deletes ${shown}`)];
  }
  if (full.startsWith('/etc/sudoers.d/') && how !== 'delete')
    return [createRuleFinding('grant-access', `changes ${shown}`)];
  if (how === 'append') {
    return /\/\.ssh\/authorized_keys$|^\/etc\/sudoers/.test(full)
      ? [createRuleFinding('grant-access', `adds to ${shown}`)]
      : [];
  }
  if (how === 'edit') return [];
  if ([...scope.created].some((folder) => full === folder || full.startsWith(`${folder}/`))) return [];
  const location = classifyPath(path, scope, context);
  if (how === 'overwrite') {
    const isThere = context.exists?.(full) ?? true;
    return isThere && /^(?:outside|home|machine)$/.test(location) && !full.startsWith('/dev/')
      ? [createRuleFinding('delete-outside-project', `overwrites ${shown}`)]
      : [];
  }
  switch (location) {
    case 'machine':
    case 'home':
    case 'outside':
      return [createRuleFinding('delete-outside-project', `deletes ${shown}`)];
    case 'project':
      return [createRuleFinding('delete-project', `deletes ${shown}`)];
    case 'unresolved':
      return [createRuleFinding('delete-unresolved-path', `deletes ${shown}`)];
    case 'inside':
    case 'spare':
    case 'nothing':
      return [];
  }
}

/** Finds recursive changes of permissions and owners in system folders, home folders and unresolved paths. */
function findRiskyRecursivePermissionChange(
  program: string,
  args: readonly string[],
  scope: Scope,
  context: Context,
): readonly Finding[] {
  if (!/^(?:chmod|chown|chgrp|setfacl|icacls)$/.test(program) || !hasOption(args, '-R', '--recursive', '/T')) return [];
  return listOperands(args)
    .slice(1)
    .filter((path) => /^(?:machine|home|unresolved)$/.test(classifyPath(path, scope, context)))
    .map((path) =>
      createRuleFinding(
        'damage-machine',
        `${program} changes the permissions or the owner of everything below ${formatPlaceholders(path)}`,
      ),
    );
}
