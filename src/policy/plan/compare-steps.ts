import { diffArrays } from 'diff';
import type { PlanStep, StepWarning } from '../../contract/agent/exact-plan.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { ownValue } from '../../values/own-value.ts';
import type { RecordedStep } from './state.ts';

/** Warns of a step that resembles one of those before it. */
export function warnOfSimilarStep(own: RecordedStep, before: readonly RecordedStep[]): StepWarning | undefined {
  // Different keys already say that two steps are different things.
  if (own.key !== undefined) return undefined;
  const findNumber = (matches: (other: RecordedStep) => boolean): number => before.findIndex(matches) + 1;

  const identical = findNumber(({ step }) => step.digest === own.step.digest);
  if (identical > 0) return { code: 'possible_duplicate', text: `Repeats step ${identical}.` };
  const reworded = findNumber(({ gists }) => gists.some((gist) => own.gists.includes(gist)));
  if (reworded > 0) {
    const text = `Possible duplicate of step ${reworded}. If you approve both, both run.`;
    return { code: 'possible_duplicate', text };
  }

  // Many steps can share a target, as the refunds for one event do. They only match if they also read the same, or if
  // the model may have started over.
  const hasTarget = Object.keys(own.step.action.target).length > 0;
  const alike = findNumber(
    ({ step, sender }) =>
      hasSameTarget(step, own.step) && ((hasTarget && step.title === own.step.title) || sender !== own.sender),
  );
  return alike > 0 ? { code: 'same_target', text: `Similar to step ${alike}.` } : undefined;
}

function hasSameTarget({ action: one }: PlanStep, { action: other }: PlanStep): boolean {
  return one.kind === other.kind && canonicalize(one.target) === canonicalize(other.target);
}

type Change = Pick<PlanStep, 'change' | 'was'>;

/** Compares a revised list with the one that was sent back. Returns a change for each step, and the lost titles. */
export function compareLists(
  before: readonly PlanStep[],
  after: readonly PlanStep[],
): { readonly changes: Change[]; readonly removed: string[] } {
  const unmatched = [...before];
  const take = (matches: (old: PlanStep) => boolean): PlanStep | undefined => {
    const index = unmatched.findIndex(matches);
    return index === -1 ? undefined : unmatched.splice(index, 1)[0];
  };
  const kept = after.map((step) => take(({ digest }) => digest === step.digest));
  const reordered = kept.filter((old) => old !== undefined);
  // If one step moves to the end, only that one is marked.
  const moved = diffArrays([...before], reordered).flatMap(({ added, value }) => (added ? value : []));

  const changes = after.map((step, index): Change => {
    const same = kept[index];
    if (same !== undefined) return moved.includes(same) ? { change: 'moved' } : {};
    const old = take((each) => each.title === step.title && hasSameTarget(each, step)) ?? takeOnlyMatch(step);
    return old === undefined ? { change: 'added' } : { change: 'changed', was: listOldValues(old, step) };
  });
  return { changes, removed: unmatched.map(({ title }) => title) };

  /** With several candidates, a guess could show the wrong old values. */
  function takeOnlyMatch(step: PlanStep): PlanStep | undefined {
    const isAlike = (other: PlanStep): boolean => hasSameTarget(other, step);
    const rivals = after.filter((other, index) => kept[index] === undefined && isAlike(other));
    return rivals.length === 1 && unmatched.filter(isAlike).length === 1 ? take(isAlike) : undefined;
  }
}

function listOldValues({ action: old }: PlanStep, { action: current }: PlanStep): JsonObject {
  const names = Object.keys({ ...old.payload, ...current.payload });
  return Object.fromEntries(
    names
      .map((name) => [name, ownValue(old.payload, name) ?? null] as const)
      .filter(([name, value]) => canonicalize(value) !== canonicalize(ownValue(current.payload, name) ?? null)),
  );
}
