import { readExactPlan, type PlanStep, type Resembles } from '../../contract/agent/exact-plan.ts';
import { joinRequestedChanges } from '../../contract/agent/rounds.ts';
import { REDACTED, redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { findLikeness, LIKENESSES, toTraits, type Likeness, type Traits } from '../agent/likeness.ts';
import type { RequestState } from '../approval/request-state.ts';
import { createCommonTargetTest, listOwnFields } from './step-subjects.ts';

// A rejection only covers identical actions, so a payment of 900 can come back as one of 900.01.

const MAX_TITLE = 200;

/** A step or an action that a person didn't want. */
export interface Declined extends Pick<PlanStep, 'title' | 'action'> {
  readonly was: Resembles['was'];
  readonly keyDigest?: string | undefined;
}

/** Returns what people unticked or rejected in a request. Asking for changes rejects nothing, because it invites them. */
export function listDeclined({ question, draft }: RequestState): Declined[] {
  if (question === undefined) return [];
  const { status, action, rejections } = question.approval;
  const isRejected = status === 'rejected' && joinRequestedChanges(rejections) === undefined;
  if (draft !== undefined)
    return isRejected ? [{ was: 'rejected', title: question.subject.title, action, keyDigest: draft.key }] : [];

  const { steps = [], skip = [] } = readExactPlan(action) ?? {};
  const ticked = new Set(steps.filter((_, index) => !skip.includes(index + 1)).map(({ digest }) => digest));
  return steps.flatMap((step): Declined[] => {
    // In "restart, migrate, restart", one restart may stay.
    if (!ticked.has(step.digest)) return [{ ...step, was: 'unticked' }];
    return isRejected ? [{ ...step, was: 'rejected' }] : [];
  });
}

/** Returns for each step the declined one that it resembles most. Of equally close ones, it takes the first. */
export function matchDeclined(steps: readonly PlanStep[], declined: readonly Declined[]): (Resembles | undefined)[] {
  if (declined.length === 0) return [];
  const outlines = toOutlines([...steps, ...declined]);
  const candidates = declined.flatMap((each, index) => {
    const outline = outlines[steps.length + index];
    return outline === undefined ? [] : { declined: each, outline };
  });
  return outlines.slice(0, steps.length).map((own) => {
    const matches = candidates.flatMap(({ declined: other, outline }) => {
      const likeness = compareOutlines(own, outline);
      return likeness === undefined ? [] : [{ other, likeness, shared: countSharedFields(own, outline) }];
    });
    const [closest] = matches.toSorted(
      (a, b) => LIKENESSES.indexOf(a.likeness) - LIKENESSES.indexOf(b.likeness) || b.shared - a.shared,
    );
    if (closest === undefined) return undefined;
    const { was, title } = closest.other;
    return { was, title: truncateWithEllipsis(redactSecrets(title), MAX_TITLE) };
  });
}

interface Outline {
  readonly traits: Traits;
  /** Leaves out what most actions of the kind share, such as the limit that 100 tenants all get. */
  readonly fields: ReadonlySet<string>;
  readonly hasCommonTarget: boolean;
}

/** A plan's request only has the redacted values. */
function toOutlines(all: readonly Pick<Declined, 'action' | 'keyDigest'>[]): Outline[] {
  const traits = all.map(({ action, keyDigest }) =>
    toTraits({ action: redactSecretsIn(action), key: keyDigest === REDACTED ? undefined : keyDigest }),
  );
  const fields = listOwnFields(traits.map(({ action }) => action));
  const hasCommonTarget = createCommonTargetTest(traits);
  return traits.map((own, index) => ({
    traits: own,
    fields: new Set(fields[index]?.map(({ text }) => text)),
    hasCommonTarget: hasCommonTarget(own),
  }));
}

function compareOutlines(one: Outline, other: Outline): Likeness | undefined {
  const likeness = findLikeness(one.traits, other.traits);
  if (likeness !== undefined && !(likeness === 'similar' && one.hasCommonTarget)) return likeness;
  if (findLikeness(one.traits, other.traits, 'payload') === undefined) return undefined;
  // Neither has a key or a target of its own, as with most MCP tools, so only their values can tell.
  const size = Math.max(one.fields.size, other.fields.size);
  return countSharedFields(one, other) * 2 >= size ? 'similar' : undefined;
}

function countSharedFields(one: Outline, other: Outline): number {
  return [...one.fields].filter((field) => other.fields.has(field)).length;
}

export function describeResemblance({ was, title }: Resembles): string {
  const other = title === undefined ? 'an action that' : `“${title}”, which`;
  return `Resembles ${other} an approver ${was} earlier.`;
}
