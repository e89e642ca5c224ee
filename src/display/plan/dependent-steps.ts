import { nameSteps } from '../../policy/plan/skip.ts';

/** The ticked steps that come after unticked ones in the same session, such as "Click Close" after "Open Anna". */
export interface Dependents {
  readonly server: string;
  readonly unticked: readonly number[];
  readonly later: readonly number[];
}

/** `sessions` has the `session` of each step of a plan. */
export function findDependents(sessions: readonly (string | undefined)[], skip: readonly number[]): Dependents[] {
  const servers = new Set(sessions.filter((server) => server !== undefined));
  const skipped = new Set(skip);
  return [...servers].flatMap((server) => {
    const numbers = sessions.flatMap((each, index) => (each === server ? index + 1 : []));
    const firstSkipped = numbers.find((number) => skipped.has(number)) ?? Infinity;
    const later = numbers.filter((number) => number > firstSkipped && !skipped.has(number));
    const unticked = numbers.filter((number) => skipped.has(number) && number < (later.at(-1) ?? 0));
    return later.length === 0 ? [] : [{ server, unticked, later }];
  });
}

export function describeDependents({ server, unticked, later }: Dependents): string {
  const runs = later.length === 1 ? 'runs' : 'run';
  const leftOut = `${nameSteps(unticked)}, which ${unticked.length === 1 ? 'is' : 'are'} left out`;
  return `On the server “${server}”, ${nameSteps(later)} still ${runs} and may depend on ${leftOut}.`;
}
