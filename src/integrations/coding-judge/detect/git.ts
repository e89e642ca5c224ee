import type { Context } from '../../../judge/context.ts';
import { parseGitCommand, type GitCommand } from '../../../judge/git/arguments.ts';
import { findCheckout, findGitFolder } from '../git/checkout.ts';
import { findLostWork } from '../git/losses.ts';
import { listRewrittenBranches } from '../git/push.ts';
import { describePush, trackPushState, type Push } from '../git/push-state.ts';
import { trackGitCommand } from '../git/track.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import { formatPlaceholders } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import type { Invocation } from '../shell/visitor.ts';

/**
 * Finds commands that rewrite shared branches, lose uncommitted work, skip hooks or change Mandate's settings. Records
 * in `scope` what the command does to its checkout.
 */
export function findGitRisks({ words, scope }: Invocation, context: Context): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (/^(?:gh pr|glab mr) checkout /.test(`${name} ${args.slice(0, 3).join(' ')}`))
    Object.assign(findCheckout(scope.folder, scope, context), { branch: 'the pull request', head: undefined });
  if (name !== 'git' && name !== 'hub') return [];
  const command = parseGitCommand(args);
  if (command.has('-h', '--help')) return [];
  const folder = findGitFolder(command, scope);
  const checkout = findCheckout(folder, scope, context);
  const { root, branch, isNew } = checkout;
  // A repository that the call has created has no hooks.
  const hasHooks = !isNew || scope.effects.worktrees.has(root);
  const findings = [
    ...(hasHooks ? findSkippedHooks(command, scope) : []),
    ...listRewrittenBranches(command, branch).map((each) => describeRewrite(command, each)),
    ...findLostWork(command, folder, scope, context),
    ...findChangedSettings(command),
  ];
  trackGitCommand(command, folder, scope, context);
  trackPushState(command, checkout, branch);
  return findings;
}

/** Returns the push that a program makes, if it is one. */
export function findPush({ words, scope }: Invocation, context: Context): Push | undefined {
  const [program = '', ...args] = words;
  if (!args.includes('push') || getProgramName(program) !== 'git') return undefined;
  const command = parseGitCommand(args);
  if (command.name !== 'push' || command.has('-h', '--help')) return undefined;
  const folder = findGitFolder(command, scope);
  return describePush(command, folder, findCheckout(folder, scope, context), scope);
}

function describeRewrite(command: GitCommand, name: string): RuleMatch {
  const branch = name === '*' ? 'all branches' : formatPlaceholders(name) || 'the current branch';
  const what = command.has('-d', '--delete') ? `deletes ${branch}` : `replaces the history of ${branch}`;
  return ruleMatch('rewrite-shared-branch', `git push ${what}`);
}

const CONFIG_ACTION = /^(?:get|list|set|unset|rename-section|remove-section)$/;

/** The section `mandate` has the commands that `mandate do` runs. */
function findChangedSettings({ name, options, operands, paths = [] }: GitCommand): readonly RuleMatch[] {
  if (name !== 'config') return [];
  const words = [...operands, ...paths];
  const subcommand = CONFIG_ACTION.test(words[0] ?? '') ? words.splice(0, 1) : [];
  // git accepts the unique start of an option, such as --rem.
  const does = (action: RegExp): boolean =>
    [...subcommand, ...options.keys()].some((each) => action.test(each.replace(/^--/, '')));
  const isWrite = does(/^(?:uns|rem)/) || (words.length > 1 && !does(/^(?:get|list)/));
  const key = words.slice(0, does(/^ren/) ? 2 : 1).find((word) => /^mandate(?:\.|$)/i.test(word));
  return isWrite && key !== undefined
    ? [ruleMatch('change-guardrails', `changes Mandate's settings in git: ${formatPlaceholders(key)}`)]
    : [];
}

function findSkippedHooks(command: GitCommand, scope: Scope): readonly RuleMatch[] {
  const { name, settings, operands } = command;
  if (/^(?:commit|push|merge|rebase|am)$/.test(name) && !command.has('--dry-run')) {
    if (command.has('--no-verify') || (name === 'commit' && command.has('-n')))
      return [ruleMatch('skip-checks', `git ${name} --no-verify`)];
    const off = ['HUSKY', 'LEFTHOOK'].find((each) => scope.variables.get(each) === '0');
    if (off !== undefined || scope.variables.has('SKIP'))
      return [ruleMatch('skip-checks', `git ${name} with ${off ?? 'SKIP'} set`)];
  }
  const candidates =
    name === 'config' ? [operands.join('=')] : /^(?:commit|push|merge|rebase|am)$/.test(name) ? settings : [];
  const setting = candidates.find((each) => /^(?:set=)?core\.hookspath=/i.test(each));
  const isUsual = /[=/](?:\.husky(?:\/_)?|\.?git-?hooks|\.?hooks)\/?$/i.test(setting ?? '');
  return setting === undefined || isUsual ? [] : [ruleMatch('skip-checks', `git runs without its hooks: ${setting}`)];
}
