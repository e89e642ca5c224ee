import type { Action } from '../../contract/action.ts';
import { canonicalize, digestOf } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { ownValue } from '../../values/own-value.ts';
import { REDACTED } from '../../values/secrets.ts';
import { hasSameSubject, paysOtherRecord } from './same-subject.ts';

/** A proposal, or a step of a plan. Each digest is missing if that part can't be compared. */
export interface Attempt {
  readonly stage: string;
  readonly kind: string;
  /** Includes any edits. */
  readonly digest?: string | undefined;
  /** Includes any edits. It's `[removed]` if the key contains a credential. */
  readonly keyDigest?: string | undefined;
  /** These describe the action as it was proposed. */
  readonly targetDigest?: string | undefined;
  readonly payloadDigest?: string | undefined;
  readonly payload?: JsonObject;
  /** Set if the agent was expected to propose a corrected version. */
  readonly flaw?: 'withheld' | 'invalid' | 'unreadable' | 'sent_back' | undefined;
  /** The digests of the actions that the agent wanted as well as this one, such as the other steps of its plan. */
  readonly siblings?: readonly unknown[] | undefined;
  /** Set for a step: the ID of its plan's request. */
  readonly planId?: string | undefined;
  readonly isWithdrawn?: boolean;
  /** Positions in the ledger. `started` is that of the claim, if there was one. */
  readonly positions: Readonly<Record<'proposed' | 'started' | 'ended', number>>;
}

const EMPTY = digestOf({});

/** Returns the attempts in `missed` that one of `candidates` corrects. Both lists are oldest first. */
export function findCorrected<Missed extends Attempt>(
  missed: readonly Missed[],
  candidates: readonly Attempt[],
): Set<Missed> {
  const corrected = new Set<Missed>();
  // If ten steps add questions to one form, a new question only replaces one of them.
  const usedByPlan = new Map<string, readonly Attempt[]>();
  for (const attempt of missed) {
    const { planId } = attempt;
    const used = (planId !== undefined && usedByPlan.get(planId)) || [];
    const unused = candidates.filter((each) => !used.includes(each));
    const correction =
      unused.find((each) => isIdentical(each, attempt)) ??
      unused.find((each) => isNewVersion(each, attempt, { missed, candidates }));
    if (correction === undefined) continue;
    corrected.add(attempt);
    if (planId !== undefined) usedByPlan.set(planId, [...used, correction]);
  }
  return corrected;
}

export function isIdentical(one: Attempt, other: Attempt): boolean {
  return one.kind === other.kind && hasSame('digest', one, other);
}

export function isProposedAfter(attempt: Attempt, earlier: Attempt): boolean {
  return attempt.positions.proposed > earlier.positions.ended;
}

type Keyed = Pick<Attempt, 'keyDigest'>;

export function hasOtherKey({ keyDigest: one }: Keyed, { keyDigest: other }: Keyed): boolean {
  if (one === undefined || other === undefined) return false;
  return one !== other || one === REDACTED;
}

type Attempts = Readonly<Record<'missed' | 'candidates', readonly Attempt[]>>;

function isNewVersion(later: Attempt, missed: Attempt, all: Attempts): boolean {
  if (later.kind !== missed.kind || hasOtherKey(later, missed)) return false;
  const { proposed, ended } = missed.positions;
  if (later.positions.proposed < proposed || missed.siblings?.includes(later.digest)) return false;
  // A request is often withdrawn only after its replacement has run.
  if (later.positions.started < (missed.isWithdrawn === true ? proposed : ended)) return false;
  if (hasSame('keyDigest', later, missed)) return true;
  // An invalid action has no key, so only its values can tell that it's about the same invoice.
  if ((later.keyDigest ?? missed.keyDigest) !== undefined && !keepsValues(later, missed)) return false;

  const hasSameTarget = hasSame('targetDigest', later, missed);
  const hasSamePayload = hasSame('payloadDigest', later, missed);
  const isStep = missed.planId !== undefined;
  if (isStep && paysOtherRecord(missed.payload ?? {}, later.payload ?? {})) return false;
  if (hasSameTarget && (missed.targetDigest !== EMPTY || hasSamePayload)) return true;
  if (!isProposedAfter(later, missed)) return false;
  if (isStep && hasSameTarget && hasSameSubject(toUntargeted(missed), toUntargeted(later))) return true;
  switch (missed.flaw) {
    case undefined:
      return false;
    case 'sent_back':
      // The payload was meant to change, so an empty target has to do.
      return hasSameTarget;
    case 'invalid':
      return hasSamePayload || (hasSameTarget && keepsValues(later, missed));
    case 'unreadable':
      return later.stage === missed.stage && (hasSameTarget || (missed.targetDigest ?? EMPTY) === EMPTY);
    case 'withheld':
      return hasSamePayload && hasOwnCorrection(missed, later, all);
  }
}

function toUntargeted({ kind, payload = {} }: Attempt): Action {
  return { kind, target: {}, payload };
}

/**
 * Returns whether a payload changes a single field, or keeps every value. Without a target, nothing else tells a second
 * try at one email from an email to someone else. A payload that wasn't recorded contradicts nothing.
 */
function keepsValues({ payload: later = {} }: Attempt, { payload: first = {} }: Attempt): boolean {
  const read = (payload: JsonObject, name: string): string => canonicalize(ownValue(payload, name) ?? null);
  const changed = Object.keys({ ...first, ...later }).filter((name) => read(first, name) !== read(later, name));
  const values = new Set(Object.keys(later).map((name) => read(later, name)));
  return changed.length <= 1 || Object.keys(first).every((name) => values.has(read(first, name)));
}

/** If two IDs were withheld and the agent confirms or corrects one, the other is still missing. */
function hasOwnCorrection(missed: Attempt, correction: Attempt, all: Attempts): boolean {
  const isAlike = (other: Attempt): boolean => other.kind === missed.kind && hasSame('payloadDigest', other, missed);
  const withheld = all.missed.filter((other) => isAlike(other) && other.flaw === 'withheld');
  const later = all.candidates.filter((other) => isAlike(other) && isProposedAfter(other, missed));
  const since = withheld.filter((other) => !isProposedAfter(missed, other) && isProposedAfter(correction, other));
  return countMissingFrom(withheld, later) >= countMissingFrom(later, since);
}

function countMissingFrom(others: readonly Attempt[], attempts: readonly Attempt[]): number {
  const known = new Set(others.map(({ digest }) => digest));
  return new Set(attempts.map(({ digest }) => digest).filter((digest) => !known.has(digest))).size;
}

export function hasSame(
  part: 'digest' | 'keyDigest' | 'targetDigest' | 'payloadDigest',
  a: Attempt,
  b: Attempt,
): boolean {
  return a[part] !== undefined && a[part] === b[part];
}
