import type { Action } from '../../contract/action.ts';
import { canonicalize, digestOf } from '../../contract/canonical.ts';
import { splitRemarks } from '../call/remarks.ts';

/** From the closest to the loosest. A `reworded` action only differs in remarks, or has the same key. */
export const LIKENESSES = ['identical', 'reworded', 'similar'] as const;
export type Likeness = (typeof LIKENESSES)[number];

/** What an agent may have written differently, because it has started over and forgotten the other action. */
export type Rewording = 'remarks' | 'payload' | 'target';

export interface Comparable {
  readonly action: Action;
  /** The action before an approver edited it. */
  readonly proposed?: Action | undefined;
  readonly key?: string | undefined;
  /** The gists for the rules, which also cover what the kind's schemas make of the values. */
  readonly gists?: readonly string[] | undefined;
  /** The digest of an action that a restore has recovered, perhaps with an empty payload. */
  readonly recoveredDigest?: string | undefined;
  /** Only set for steps that approvers read side by side. */
  readonly title?: string | undefined;
}

/** An action in the form in which it's compared, because a list compares each one many times. */
export interface Traits extends Pick<Comparable, 'action' | 'key' | 'title' | 'recoveredDigest'> {
  readonly kind: string;
  readonly target: string;
  readonly payload: string;
  readonly gists: readonly string[];
}

const NO_TARGET = canonicalize({});

export function toTraits({ action, proposed, key, gists = [], title, recoveredDigest }: Comparable): Traits {
  const versions = proposed === undefined ? [action] : [action, proposed];
  const ownGists = versions.map(({ target, payload }) => canonicalize([target, splitRemarks(payload).others]));
  const [target, payload] = [canonicalize(action.target), canonicalize(action.payload)];
  return { action, kind: action.kind, target, payload, key, title, recoveredDigest, gists: [...ownGists, ...gists] };
}

/** Decides whether an action may repeat another: in one list, across a stage's plans, and across restarts. */
export function findLikeness(one: Traits, other: Traits, rewording: Rewording = 'remarks'): Likeness | undefined {
  if (one.kind !== other.kind) return undefined;
  const hasSameTarget = one.target === other.target;
  // This comes before the keys, which a generated default makes different even for identical proposals.
  if (hasSameTarget && one.payload === other.payload) return 'identical';
  if (isRecoveredAs(one, other) || isRecoveredAs(other, one)) return 'identical';
  if (one.key !== undefined && other.key !== undefined) return one.key === other.key ? 'reworded' : undefined;
  if (one.gists.some((gist) => other.gists.includes(gist))) return 'reworded';

  if (rewording === 'target') return 'similar';
  if (!hasSameTarget) return undefined;
  if (rewording === 'payload') return 'similar';
  // Many steps can share a target, as the refunds for one event do. Their titles then tell them apart.
  const readsDifferently = one.title !== undefined && other.title !== undefined && one.title !== other.title;
  return one.target === NO_TARGET || readsDifferently ? undefined : 'similar';
}

function isRecoveredAs({ action }: Traits, { recoveredDigest }: Traits): boolean {
  return recoveredDigest !== undefined && recoveredDigest === digestOf(action);
}
