import type { Context } from '../../../judge/context.ts';
import { findRemovedWork } from '../loss/removed-work.ts';
import type { RuleMatch } from '../../../judge/rules.ts';
import type { Invocation } from '../shell/visitor.ts';
import { findReachedInstallation } from './installed.ts';
import { judgeFileChange } from './paths.ts';
import { listMovedFrom, listRemovals, type Removal } from './removals.ts';

/** Judges a program by the files that it really reaches, through wildcards and earlier moves. */
export function findLosses(invocation: Invocation, context: Context): readonly RuleMatch[] {
  const { scope } = invocation;
  const removals = listRemovals(invocation, context);
  const moved = removals
    .flatMap(({ path, how }) => (how === 'delete' ? listMovedFrom(path, scope) : []))
    .map((path) => ({ path, how: 'delete' }) as const satisfies Removal);
  // The move no longer keeps these files.
  for (const [to, from] of scope.effects.moved)
    if (moved.some(({ path }) => path.startsWith(from))) scope.effects.moved.delete(to);
  return [
    ...moved.flatMap((change) => judgeFileChange(change, scope, context)),
    ...findReachedInstallation(invocation, removals, context),
    ...findRemovedWork([...removals, ...moved], scope, context),
  ];
}
