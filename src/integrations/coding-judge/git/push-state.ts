import { listOptionValues, splitAssignment } from '../../../judge/shell/arguments.ts';
import type { Checkout, GitSetting, Scope } from '../shell/scope.ts';
import type { GitCommand } from '../../../judge/git/arguments.ts';

/** Stands for a branch, a remote or a setting that is not known. Git allows no star in their names. */
export const ANY = '*';

/** A `git push`, with what the call has done before it. Git is asked about it only if a line needs the answer. */
export interface Push {
  readonly command: GitCommand;
  /** Where git can be asked for the settings. Unset on another machine, and in a checkout that the call creates. */
  readonly folder: string | undefined;
  readonly branch: string | undefined;
  /** The settings that the call itself makes, in their order. */
  readonly settings: readonly GitSetting[];
}

export function describePush(command: GitCommand, folder: string, checkout: Checkout, scope: Scope): Push {
  const { host, container } = scope.place;
  const hasOtherHistory =
    scope.variables.has('GIT_DIR') || command.settings.some((each) => each.startsWith('--git-dir'));
  const isElsewhere = host !== undefined || container !== undefined || hasOtherHistory;
  return {
    command,
    folder: isElsewhere || checkout.isNew ? undefined : folder,
    branch: isElsewhere ? undefined : (checkout.head ?? checkout.branch),
    settings: [...checkout.settings, ...listVariableSettings(scope), ...listOptionSettings(command)],
  };
}

/** Settings from a further file could send a push anywhere. */
const UNSEEN_SETTINGS: GitSetting = ['include.path', ANY];

function listVariableSettings({ variables }: Scope): GitSetting[] {
  return [...variables].flatMap(([name, value]): GitSetting[] => {
    if (name.startsWith('GIT_CONFIG_KEY_')) return [[value, variables.get(name.replace('KEY', 'VALUE')) ?? ANY]];
    return /^GIT_CONFIG_(?:GLOBAL|SYSTEM|PARAMETERS)$/.test(name) && value !== '/dev/null' ? [UNSEEN_SETTINGS] : [];
  });
}

function listOptionSettings({ settings }: GitCommand): GitSetting[] {
  return [
    ...listOptionValues(settings, '-c').map((text) => splitAssignment(text.includes('=') ? text : `${text}=true`)),
    ...listOptionValues(settings, '--config-env').map((text): GitSetting => [splitAssignment(text)[0], ANY]),
  ];
}

/** Records how a command changes where later pushes of the call go. `before` is the branch on which it has started. */
export function trackPushState(command: GitCommand, checkout: Checkout, before: string | undefined): void {
  const head = findNewHead(command, checkout.head ?? before);
  const isSwitch = /^(?:checkout|switch)$/.test(command.name) && command.operands[0] === checkout.branch;
  if (head !== undefined || isSwitch || checkout.branch !== before) checkout.head = head;
  const branch = checkout.head ?? checkout.branch ?? ANY;
  checkout.settings = [...checkout.settings, ...listNewSettings(command, branch)];
}

function findNewBranch({ options }: GitCommand): string | undefined {
  return ['-b', '-B', '-c', '-C', '--create', '--force-create'].map((option) => options.get(option)).find(Boolean);
}

/** Returns the branch after a command that changes it in another way than by naming it to `checkout` or `switch`. */
export function findNewHead(command: GitCommand, current: string | undefined): string | undefined {
  const { name, operands } = command;
  const [first, second] = operands;
  switch (name) {
    case 'checkout':
    case 'switch': {
      const tracked = command.has('-t', '--track') ? first : undefined;
      return findNewBranch(command) ?? tracked?.replace(/^(?:(?:refs\/)?remotes\/)?[^/]+\//, '');
    }
    case 'branch':
      if (!command.has('-m', '-M', '--move')) return undefined;
      if (second === undefined) return first;
      return first === current ? second : undefined;
    case 'rebase':
      return operands.at(command.options.get('--onto') === '' ? 2 : 1);
    case 'symbolic-ref':
      return first === 'HEAD' ? second?.replace(/^refs\/heads\//, '') : undefined;
    case 'stash':
      return first === 'branch' ? second : undefined;
    default:
      return undefined;
  }
}

function listNewSettings(command: GitCommand, branch: string): GitSetting[] {
  const { name, operands, options } = command;
  const [first = '', second, third] = operands;
  switch (name) {
    case 'config':
      return listConfigChanges(command);
    case 'remote':
      if (first === 'rename') return [[`remote.${third}.url`, ANY]];
      return /^(?:add|set-url)$/.test(first) ? [[`remote.${second}.url`, operands.at(-1) ?? ANY]] : [];
    case 'checkout':
    case 'switch':
      if (findNewBranch(command) === undefined) return command.has('-t', '--track') ? follow(branch, first) : [];
      return command.has('--no-track') ? [] : follow(branch, first);
    case 'branch': {
      const attached = options.get('--set-upstream-to');
      if (attached) return follow(operands[0] ?? branch, attached);
      if (command.has('-u', '--set-upstream-to')) return follow(second ?? branch, first);
      return second === undefined || command.has('-d', '-D', '--no-track') ? [] : follow(first, second);
    }
    default:
      return [];
  }
}

function listConfigChanges(command: GitCommand): GitSetting[] {
  const [action = '', ...others] = command.operands;
  const [key = '', value] = /^(?:set|unset)$/.test(action) ? others : command.operands;
  if (action === 'unset' || command.has('--unset', '--unset-all')) return [[key, ANY]];
  return value === undefined || command.has('--get', '--get-all', '--get-regexp') ? [] : [[key, value]];
}

/** Returns the setting for a branch that starts from another one. Only the remotes show whether that is an upstream. */
function follow(branch: string, start: string): GitSetting[] {
  return start.includes('/') ? [[`branch.${branch}.start`, start.replace(/^(?:refs\/)?remotes\//, '')]] : [];
}
