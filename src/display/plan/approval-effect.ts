import { readExactPlan } from '../../contract/agent/exact-plan.ts';
import { remainingVotes } from '../../policy/approval/quorum.ts';
import type { ApprovalState } from '../../policy/approval/state.ts';
import { nameSteps } from '../../policy/plan/skip.ts';
import { mapUntickAuthors } from '../../policy/plan/unticked.ts';
import { countText } from '../../values/count-text.ts';
import { groupBy } from '../../values/group-by.ts';
import { joinWords } from '../../values/join-words.ts';
import type { ShownStep } from './show-plan.ts';

/** The version of a plan that a person is about to approve. */
export interface OwnVersion {
  readonly person: string;
  readonly skip: readonly number[];
  readonly hasCorrections: boolean;
}

/** What a person's approval of a plan does, in whole sentences. */
export interface ApprovalEffect {
  /** Whether the steps run then, or more people have to approve. */
  readonly outcome: string;
  /** The colleagues' votes and unticks that it undoes. */
  readonly undone: readonly string[];
  /** Names the colleagues who unticked the steps that it leaves out. */
  readonly unticks: readonly string[];
}

export function describeApprovalEffect(approval: ApprovalState, own: OwnVersion, isHeld: boolean): ApprovalEffect {
  const { steps = [], skip = [] } = readExactPlan(approval.action) ?? {};
  const isChanged = own.hasCorrections || own.skip.join() !== skip.join();
  const cleared = isChanged ? approval.approvals.map(({ by }) => by) : [];
  const others = remainingVotes(isChanged ? { ...approval, approvals: [] } : approval).approvals - 1;

  const authors = [...mapUntickAuthors(steps, approval)].flatMap(([number, unticked]) =>
    unticked === undefined || unticked.by === own.person ? [] : { number, by: unticked.by },
  );
  const listUnticks = (areKept: boolean): (readonly [by: string, steps: string])[] =>
    groupBy(
      authors.filter(({ number }) => own.skip.includes(number) === areKept),
      ({ by }) => by,
    ).map((group) => [group[0].by, nameSteps(group.map(({ number }) => number))]);
  return {
    outcome: describeOutcome(others, isHeld),
    undone: [
      ...listUnticks(false).map(([by, named]) => `You're ticking ${named} again, which ${by} unticked.`),
      ...(cleared.length === 0 ? [] : [describeClearedApprovals(cleared)]),
    ],
    unticks: listUnticks(true).map(([by, named]) => `${by} unticked ${named}.`),
  };
}

export function describeClearedApprovals(people: readonly string[]): string {
  const votes = `the ${people.length === 1 ? 'approval' : 'approvals'} of ${joinWords(people)}`;
  return `Your changes clear ${votes}, who approved another version.`;
}

function describeOutcome(others: number, isHeld: boolean): string {
  if (others > 0) return `The plan needs ${countText(others, 'more approval')} besides yours before its actions run.`;
  return `Once you approve, its actions run in order${isHeld ? ", as far as they aren't on hold" : ''}.`;
}

/** Separates the ticked steps that are known to be irreversible from those about which nobody has said. */
export function listFinalSteps(steps: readonly ShownStep[]): Record<'certain' | 'unknown', ShownStep[]> {
  const final = steps.filter(({ isTicked, isIrreversible }) => isTicked && isIrreversible);
  return {
    certain: final.filter(({ traits }) => !traits.isUndoUnknown),
    unknown: final.filter(({ traits }) => traits.isUndoUnknown),
  };
}

/** Returns undefined if every ticked step can be undone, at least in part. */
export function warnOfFinalSteps(steps: readonly ShownStep[]): string | undefined {
  const { certain, unknown } = listFinalSteps(steps);
  const parts = [
    certain.length > 0 && `${countText(certain.length, 'action')} cannot be undone`,
    unknown.length > 0 &&
      `${countText(unknown.length, certain.length > 0 ? 'more action' : 'action')} may be permanent`,
  ].filter(Boolean);
  return parts.length === 0 ? undefined : `${parts.join(', and ')}.`;
}
