import type { ApproverSet } from '../../contract/approval/terms.ts';
import { uniteSets } from '../approval/sets.ts';
import type { CallQuestion } from './call-state.ts';
import { asksEnough } from './terms.ts';

/** Whom the lines of a rules file ask about a call. */
export type CallApprovers = Pick<CallQuestion, 'approvers' | 'rule' | 'sets'>;

/** Returns whom an open request asks after a change of the rules, or undefined if they name the same people. */
export function followApprovers(
  asked: CallApprovers,
  needed: CallApprovers,
  lineSets: readonly ApproverSet[],
  hasFewerLines: boolean,
): CallApprovers | undefined {
  const hasLost = !asksEnough(asked, needed) || (!hasFewerLines && hasReplacedSet(asked, needed, lineSets));
  return hasLost ? adoptApprovers(asked, needed) : addApprovers(asked, needed, lineSets);
}

/** Returns whether a line has other people than it had. If lea replaces fin, lea's own line hides that in `needed`. */
function hasReplacedSet(asked: CallApprovers, needed: CallApprovers, lineSets: readonly ApproverSet[]): boolean {
  const before = listSets(asked);
  const isAmong = (set: Names, sets: readonly Names[]): boolean => sets.some((each) => includesNames(each, set));
  const hasSpareLine = lineSets.length > before.filter((set) => isAmong(set, lineSets)).length;
  return hasSpareLine && before.some((set) => !isAmong(set, [...listSets(needed), ...lineSets]));
}

/** Whom the lines ask, and what approval rules have made of that. */
interface Tightened {
  readonly byLines: CallApprovers;
  readonly asked: CallApprovers;
}

/**
 * Returns the `next` terms of a request with all that approval rules have added to its `current` ones, because the
 * server may not know the rules of the worker that opened it. Returns undefined if only a worker can combine the two.
 */
export function keepRequirements(current: Tightened, next: Tightened): CallApprovers | undefined {
  const [had, hadByLines] = [getQuorum(current.asked), getQuorum(current.byLines)];
  const isLowered = had === hadByLines && getQuorum(next.byLines) < hadByLines;
  const quorum = Math.max(getQuorum(next.asked), isLowered ? 1 : had);
  const kept = { ...next.asked, rule: { ...next.asked.rule, quorum } };
  const required = listRequiredSets(current);
  if (required.length === 0) return kept;

  const hadSets = current.asked.sets !== undefined;
  if (kept.sets === undefined) {
    // The people of an approval rule replace those of the line, so a stand-in on the line does not change them.
    if (!hadSets && asksEnough(current.byLines, next.byLines)) return { ...kept, approvers: toNames(current.asked) };
    return required.every((set) => includesNames(set, { approvers: toNames(kept) })) ? kept : undefined;
  }
  const known = listRequiredSets(next);
  if (!hadSets) return known.length > 0 ? kept : undefined;
  const missing = required.filter((set) => !known.some((each) => each.quorum >= set.quorum && hasSameNames(each, set)));
  // The set of an approval rule also has the people who are asked later.
  const first = toNames(current.asked).filter((name) =>
    missing.some((set) => includesNames(set, { approvers: [name] })),
  );
  const approvers = uniteSets([{ approvers: [...toNames(kept), ...first], quorum }]);
  return { ...kept, approvers, sets: [...kept.sets, ...missing] };
}

/** Returns the sets that approval rules have put behind those of the lines, or in the place of the only one. */
function listRequiredSets({ byLines, asked }: Tightened): ApproverSet[] {
  if (asked.sets !== undefined) return asked.sets.slice(byLines.sets?.length);
  return listSets(asked).filter((set) => !hasSameNames(set, { approvers: toNames(byLines) }));
}

/**
 * Adds the approvers that the lines have gained. Each set keeps its quorum, and stays if its line is gone.
 *
 * `lineSets` has the set of each matching line. `needed` lacks some of them: if fin becomes the stand-in of lea, it has
 * only fin's own set, because that implies "lea or fin".
 */
function addApprovers(
  asked: CallApprovers,
  needed: CallApprovers,
  lineSets: readonly ApproverSet[],
): CallApprovers | undefined {
  const [before, required] = [listSets(asked), listSets(needed)];
  const grown = before.map((set) => ({ ...set, ...findSuccessor(set, [...required, ...lineSets], before) }));
  if (grown.every((set, index) => hasSameNames(set, before[index]))) return undefined;
  // The sets "lea" and "lea or ben" were asked as one. With a stand-in for lea in the first, both are needed.
  const missing = required.filter((set) => !asksEnough(joinSets(grown, asked), joinSets([set], {})));
  return joinSets([...grown, ...missing], asked);
}

/** Returns the terms that a new request would have, but with the asked quorum if the new approvers can reach it. */
function adoptApprovers(asked: CallApprovers, needed: CallApprovers): CallApprovers | undefined {
  const approvers = toNames(needed);
  const hasAllSets = listSets(asked).every((set) => listSets(needed).some((each) => hasSameNames(each, set)));
  if (hasAllSets && hasSameNames({ approvers }, { approvers: toNames(asked) })) return undefined;
  const quorum = Math.max(getQuorum(asked), getQuorum(needed));
  const isReachable = approvers.length >= quorum || approvers.some((each) => 'group' in each);
  const hasSets = asked.sets !== undefined || needed.sets !== undefined;
  return isReachable && !hasSets ? { ...needed, rule: { ...needed.rule, quorum } } : needed;
}

/** Returns the names of the set that an asked one has become. Lines move and change, so their sets are compared. */
function findSuccessor(
  set: ApproverSet,
  candidates: readonly ApproverSet[],
  asked: readonly ApproverSet[],
): Names | undefined {
  const hasOtherQuorum = ({ quorum }: ApproverSet): number => Number(quorum !== set.quorum);
  const isOtherSet = (candidate: ApproverSet): number =>
    Number(!hasSameNames(set, candidate) && asked.some((each) => hasSameNames(each, candidate)));
  const [closest] = candidates
    .filter((candidate) => includesNames(candidate, set))
    .toSorted(
      (a, b) =>
        hasOtherQuorum(a) - hasOtherQuorum(b) ||
        isOtherSet(a) - isOtherSet(b) ||
        a.approvers.length - b.approvers.length,
    );
  return closest && { approvers: closest.approvers };
}

type Names = Pick<ApproverSet, 'approvers'>;

function listSets(terms: CallApprovers): ApproverSet[] {
  if (terms.approvers === undefined) return [];
  return terms.sets ?? [{ approvers: toNames(terms), quorum: getQuorum(terms) }];
}

function joinSets(sets: readonly ApproverSet[], asked: CallApprovers): CallApprovers {
  const unique = [...new Map(sets.map((set) => [JSON.stringify(set), set])).values()];
  const quorum = Math.max(getQuorum(asked), ...sets.map((set) => set.quorum));
  // The operator's approval rules add a set to a request that has sets, and that one must stay.
  const hasSets = unique.length > 1 || asked.sets !== undefined;
  return { approvers: uniteSets(unique), rule: { ...asked.rule, quorum }, ...(hasSets && { sets: unique }) };
}

function getQuorum({ rule }: CallApprovers): number {
  return typeof rule?.quorum === 'number' ? rule.quorum : 1;
}

function toNames({ approvers = [] }: CallApprovers): Names['approvers'] {
  return approvers.map((each) => ('id' in each ? { id: each.id } : each));
}

function includesNames(all: Names, some: Names): boolean {
  const names = new Set(all.approvers.map((each) => JSON.stringify(each)));
  return some.approvers.every((each) => names.has(JSON.stringify(each)));
}

function hasSameNames(one: Names, other: Names | undefined): boolean {
  return other !== undefined && includesNames(one, other) && includesNames(other, one);
}
