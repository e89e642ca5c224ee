import { diffArrays } from 'diff';
import type { PlanStep, StepWarning } from '../../contract/agent/exact-plan.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { groupBy, groupByKey } from '../../values/group-by.ts';
import { ownValue } from '../../values/own-value.ts';
import { findLikeness, toTraits, type Likeness } from '../agent/likeness.ts';
import type { RecordedStep } from './state.ts';

const MAX_NAME_WORDS = 2;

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

type Change = Pick<PlanStep, 'change' | 'was'>;

/** Compares a list with an earlier one. Returns a change for each step, and the earlier steps that have no match. */
export function compareLists(
  before: readonly PlanStep[],
  after: readonly PlanStep[],
): { readonly changes: Change[]; readonly removed: PlanStep[] } {
  const unmatched = [...before];
  const take = (matches: (old: PlanStep) => boolean): PlanStep | undefined => {
    const index = unmatched.findIndex(matches);
    return index === -1 ? undefined : unmatched.splice(index, 1)[0];
  };
  const kept = after.map((step) => take(({ digest }) => digest === step.digest));
  const reordered = kept.filter((old) => old !== undefined);
  // If one step moves to the end, only that one is marked.
  const staying = new Set(reordered);
  const inOldOrder = before.filter((old) => staying.has(old));
  const moved = diffArrays(inOldOrder, reordered).flatMap(({ added, value }) => (added ? value : []));

  const pairs = pairChangedSteps(
    toFingerprints(unmatched, before),
    toFingerprints(
      after.filter((_, index) => kept[index] === undefined),
      after,
    ),
  );
  const changes = after.map((step, index): Change => {
    const same = kept[index];
    if (same !== undefined) return moved.includes(same) ? { change: 'moved' } : {};
    const old = take((each) => each === pairs.get(step));
    return old === undefined ? { change: 'added' } : { change: 'changed', was: listOldValues(old, step) };
  });
  return { changes, removed: unmatched };
}

/** Pairs two steps if each is closer to the other than to any rival. A guess could show the wrong old values. */
function pairChangedSteps(olds: readonly Fingerprint[], news: readonly Fingerprint[]): Map<PlanStep, PlanStep> {
  const pairs = new Map<PlanStep, PlanStep>();
  const [findOld, findNew] = [createClosestFinder(olds), createClosestFinder(news)];
  for (const own of news) {
    const old = findOld(own);
    if (old !== undefined && findNew(old) === own && isRelated(own, old)) pairs.set(own.step, old.step);
  }
  return pairs;
}

/** Without a target or a key, only its values tell a corrected payment from that of another invoice. */
function isRelated(one: Fingerprint, other: Fingerprint): boolean {
  const { action, keyDigest } = one.step;
  if (Object.keys(action.target).length > 0 || keyDigest !== undefined) return true;
  const same = countSameFields(one, other);
  // Equal titles, such as "Execute SQL", name no subject if the steps have no value in common.
  if (same > 0 && one.name !== undefined && one.name === other.name) return true;
  const size = Math.max(one.fields.size, other.fields.size);
  return size - same <= Math.max(size / 2, 1) && (same > 0 || !isRewritten(action.payload, other.step.action.payload));
}

/** Returns whether two payloads are texts that have at most half of their words in common. */
function isRewritten(one: JsonObject, other: JsonObject): boolean {
  const [own, others] = [listWords(one), listWords(other)];
  const size = Math.max(own.size, others.size);
  return size > MAX_NAME_WORDS && [...own].filter((word) => others.has(word)).length * 2 <= size;
}

function listWords(payload: JsonObject): Set<string> {
  return new Set(
    Object.values(payload).flatMap((value) => (typeof value === 'string' ? value.trim().split(/\s+/) : [])),
  );
}

function countSameFields(one: Fingerprint, other: Fingerprint): number {
  return [...one.fields].filter((field) => other.fields.has(field)).length;
}

interface Fingerprint {
  readonly step: PlanStep;
  /** Its title, unless another step of its list has the same. */
  readonly name: string | undefined;
  readonly subject: string;
  readonly fields: ReadonlySet<string>;
}

function toFingerprints(steps: readonly PlanStep[], list: readonly PlanStep[]): Fingerprint[] {
  const byTitle = groupByKey(list, ({ title }) => title);
  return steps.map((step) => {
    const { kind, target, payload } = step.action;
    const fields = new Set(Object.entries(payload).map((field) => canonicalize(field)));
    const name = byTitle.get(step.title)?.length === 1 ? step.title : undefined;
    return { step, name, subject: canonicalize([kind, target, step.keyDigest ?? null]), fields };
  });
}

/** Finds the only step with the same target and key that has the most in common. The same name outweighs any values. */
function createClosestFinder(others: readonly Fingerprint[]): (own: Fingerprint) => Fingerprint | undefined {
  const bySubject = groupByKey(others, ({ subject }) => subject);
  const byName = new Map(others.map((other) => [other.name, other]));
  const byField = groupByKey(
    others.flatMap((other) => [...other.fields].map((field) => ({ other, field }))),
    ({ other, field }) => other.subject + field,
  );
  return (own) => {
    const alike = bySubject.get(own.subject) ?? [];
    const named = own.name === undefined ? undefined : byName.get(own.name);
    if (named?.subject === own.subject) return named;
    if (alike.length === 1) return alike[0];
    // A value that all of them have can't make one of them closer.
    const holders = [...own.fields].map((field) => byField.get(own.subject + field) ?? []);
    const telling = holders.filter(({ length }) => length < alike.length).flat();
    const [best, rival] = groupBy(telling, ({ other }) => other).toSorted((a, b) => b.length - a.length);
    return best?.length === rival?.length ? undefined : best?.[0].other;
  };
}

function listOldValues({ action: old }: PlanStep, { action: current }: PlanStep): JsonObject {
  const names = Object.keys({ ...old.payload, ...current.payload });
  return Object.fromEntries(
    names
      .map((name) => [name, ownValue(old.payload, name) ?? null] as const)
      .filter(([name, value]) => canonicalize(value) !== canonicalize(ownValue(current.payload, name) ?? null)),
  );
}
