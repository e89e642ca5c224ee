import { matchCatalogue } from '../catalogue/match.ts';
import type { Context } from '../../../judge/context.ts';
import { ruleMatch, type RuleMatch, type RuleName } from '../../../judge/rules.ts';
import { getProgramName, listOperands } from '../../../judge/shell/arguments.ts';
import { formatPlaceholders, hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import type { Invocation } from '../shell/visitor.ts';
import { classifyPath } from './place.ts';
import { isHarmlessAddress } from './request.ts';
import { classifyDatabase, classifyTarget } from './target.ts';

/** Finds commands that match a rule by their words. */
export function findCatalogueCommands({ words, scope }: Invocation, context: Context): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  return matchCatalogue('rule', name, args).flatMap(({ rule, advice }) =>
    rule === undefined || isHarmlessTarget(rule, name, args, scope, context)
      ? []
      : [{ ...ruleMatch(rule, formatPlaceholders(words.join(' ')).slice(0, 100)), ...(advice && { advice }) }],
  );
}

/** Targets on this machine and targets for tests can be created again. */
function isHarmlessTarget(
  rule: RuleName,
  program: string,
  args: readonly string[],
  scope: Scope,
  context: Context,
): boolean {
  const isOnThisMachine = args.some((arg) => isHarmlessAddress(arg.replace(/^--?[\w-]+=/, '')));
  switch (rule) {
    case 'drop-data':
      return classifyDatabase(program, args, scope).isForTests;
    case 'delete-volumes':
      return classifyTarget(args, scope).isForTests;
    case 'damage-machine':
      return /^(?:mkfs|mke2fs|wipefs|s?[fg]disk|parted)/.test(program) && isImageFile(args, scope, context);
    case 'publish':
      return isOnThisMachine;
    case 'destroy-infrastructure':
    case 'deploy':
    case 'grant-access': {
      const isDownload = program === 'aws' && args.includes('sync') && !listOperands(args).at(3)?.startsWith('s3:');
      const isLocalCluster = /^(?:kubectl|oc|helm|mc)$/.test(program) && classifyTarget(args, scope).isLocal;
      return isOnThisMachine || isDownload || (isLocalCluster && rule !== 'grant-access');
    }
    default:
      return false;
  }
}

/** Returns whether a program for disks works on a file in the project or in a temporary folder. */
function isImageFile(args: readonly string[], scope: Scope, context: Context): boolean {
  const paths = listOperands(args);
  const isSpare = (path: string): boolean =>
    !hasPlaceholder(path) && /^(?:inside|spare)$/.test(classifyPath(path, scope, context));
  return paths.length > 0 && paths.every(isSpare);
}
