import { diffArrays } from 'diff';
import type { PlanStep, StepWarning } from '../../contract/agent/exact-plan.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { ownValue } from '../../values/own-value.ts';
import { findLikeness, toTraits, type Likeness } from '../agent/likeness.ts';
import type { RecordedStep } from './state.ts';

/** Returns a warning for each step that resembles one of those before it. */
export function warnOfSimilarSteps(steps: readonly RecordedStep[]): (StepWarning | undefined)[] {
  const all = steps.map(({ step: { action, title }, key, gists, sender }) => ({
    sender,
    traits: toTraits({ action, title, key, gists }),
  }));
  return all.map((own, index) => {
    // Another sender's model may have started over.
    const likenesses = all
      .slice(0, index)
      .map(({ traits, sender }) => findLikeness(own.traits, traits, sender === own.sender ? 'remarks' : 'payload'));
    return warnOfClosest(likenesses);
  });
}

function warnOfClosest(likenesses: readonly (Likeness | undefined)[]): StepWarning | undefined {
  const identical = likenesses.indexOf('identical') + 1;
  if (identical > 0) return { code: 'possible_duplicate', text: `Repeats step ${identical}.` };
  const reworded = likenesses.indexOf('reworded') + 1;
  if (reworded > 0) {
    const text = `Possible duplicate of step ${reworded}. If you approve both, both run.`;
    return { code: 'possible_duplicate', text };
  }
  const similar = likenesses.indexOf('similar') + 1;
  return similar > 0 ? { code: 'same_target', text: `Similar to step ${similar}.` } : undefined;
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
