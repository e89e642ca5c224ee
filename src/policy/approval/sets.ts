import type { Approver, ApproverSet } from '../../contract/approval/terms.ts';
import { escapeControls } from '../../values/plain-text.ts';
import type { CallQuestion } from '../call/call-state.ts';

// If several lines of a rules file count for a call, its request has a set of approvers for each. One approval counts
// in every set that its author belongs to, because each line only asks that its own people agree.

/** A set that lacks approvals, as plain JSON. */
export type OpenSet = {
  readonly approvals: number;
  /** Its members who can still approve. */
  readonly from: string[];
};

const MAX_NAMES = 5;

export function isInSet({ id, groups }: Approver, { approvers }: Pick<ApproverSet, 'approvers'>): boolean {
  return approvers.some((each) => ('id' in each ? each.id === id : groups.includes(each.group)));
}

/** Returns the sets that lack approvals. `undecided` are the people who may still vote. */
export function listOpenSets(
  sets: readonly ApproverSet[],
  approving: readonly Approver[],
  undecided: readonly Approver[],
): OpenSet[] {
  return sets.flatMap((set) => {
    const approvals = set.quorum - approving.filter((person) => isInSet(person, set)).length;
    const from = undecided.filter((person) => isInSet(person, set)).map(({ id }) => id);
    return approvals > 0 ? [{ approvals, from }] : [];
  });
}

/** Returns how many people complete all sets, if those who are in the most sets go first. */
export function countMissingPeople(sets: readonly OpenSet[]): number {
  const chosen = new Set<string>();
  const countLeft = ({ approvals, from }: OpenSet): number =>
    Math.max(0, approvals - from.filter((id) => chosen.has(id)).length);
  for (;;) {
    const useful = sets.flatMap((set) => (countLeft(set) > 0 ? set.from.filter((id) => !chosen.has(id)) : []));
    const counts = new Map<string, number>();
    for (const id of useful) counts.set(id, (counts.get(id) ?? 0) + 1);
    const [best] = [...counts].sort(([, a], [, b]) => b - a);
    if (best === undefined) return sets.reduce((sum, set) => sum + countLeft(set), chosen.size);
    chosen.add(best[0]);
  }
}

/** Returns everybody whom some set names, each once. */
export function uniteSets(sets: readonly ApproverSet[]): ApproverSet['approvers'] {
  return [...new Map(sets.flatMap(({ approvers }) => approvers).map((each) => [JSON.stringify(each), each])).values()];
}

/** Returns who is missing in a set: `lea`, `fay and fin`, or `2 of fay, fin, flo`. */
export function openSetText({ approvals, from }: OpenSet): string {
  const names = from.slice(0, MAX_NAMES).map(escapeControls);
  if (approvals === from.length && approvals <= MAX_NAMES) return names.join(' and ');
  const others = from.length > MAX_NAMES ? ` and ${from.length - MAX_NAMES} more` : '';
  return `${approvals} of ${names.join(', ') || 'a group that has no member left'}${others}`;
}

/** Returns who could approve a request with one list of approvers, as sets. Without approvers, anybody could. */
export function listNeededSets({
  approvers,
  escalation = [],
  rule,
}: Pick<CallQuestion, 'approvers' | 'escalation' | 'rule'>): ApproverSet[] {
  if (approvers === undefined) return [];
  const all = [approvers, ...escalation.map(({ to }) => to)].flat();
  const { quorum = 1 } = rule ?? {};
  if (typeof quorum === 'number') return [{ approvers: all, quorum }];
  return Object.entries(quorum).map(([group, count]) => ({
    approvers: all.filter((each) => ('id' in each ? each.groups?.includes(group) : each.group === group)),
    quorum: count,
  }));
}
