import { MAX_APPROVERS, type ApprovalTerms, type Approver, type ApproverList } from '../../contract/approval/terms.ts';
import type { Principal } from '../../contract/approval/principal.ts';
import { openApproval } from './opening.ts';
import { eligibleApprovers } from './quorum.ts';
import { listLevels } from './rights.ts';
import { isInSet } from './sets.ts';
import { currentApprovers, mergeApprovers, type ApprovalState } from './state.ts';

/** Whom a request asks, before groups are resolved. */
export interface AskedApprovers extends Pick<ApprovalTerms, 'sets'> {
  /** The approvers, and then each escalation level. */
  readonly askedAs: readonly ApproverList[];
  readonly quorum: ApprovalTerms['rule']['quorum'];
}

/**
 * Returns an open request that asks other people, with today's members of its groups. Its votes, edits and times stay.
 * Returns undefined if no request could be opened with these people.
 */
export function replaceApprovers(
  state: ApprovalState,
  { askedAs, sets, quorum }: AskedApprovers,
  principals: readonly Principal[],
): ApprovalState | undefined {
  const active = principals.filter(({ kind, disabledAt }) => kind === 'person' && disabledAt === null);
  const listMembers = (group: string): string[] =>
    active.filter(({ groups }) => groups.includes(group)).map(({ id }) => id);
  const levels = listLevels(state.terms).map((asked, level) => {
    const people = expandGroups(askedAs[level] ?? [], listMembers);
    // An escalation level cannot be empty. `listEntitled` takes the rights of its former members away.
    return level > 0 && people.length === 0 ? asked : people;
  });
  const { sets: _sets, ...kept } = state.terms;
  const terms: ApprovalTerms = {
    ...kept,
    ...(sets !== undefined && { sets }),
    approvers: levels[0] ?? [],
    escalation: kept.escalation.map((level, index) => ({ ...level, to: levels[index + 1] ?? [] })),
    rule: { ...kept.rule, quorum },
  };
  if (mergeApprovers(...levels).length > MAX_APPROVERS || !openApproval(terms, 0).ok) return undefined;
  return { ...state, terms, approvers: mergeApprovers(...levels.slice(0, state.level + 1)) };
}

/** Returns the people who may decide a request now. */
export function listDeciders(state: ApprovalState): Approver[] {
  return eligibleApprovers({ terms: state.terms, approvers: currentApprovers(state) });
}

/** Returns who has joined a request, or a further one of its sets, and who may not decide it any more. */
export function compareApprovers(before: ApprovalState, after: ApprovalState): Record<'joined' | 'left', Approver[]> {
  const [former, current] = [listDeciders(before), listDeciders(after)];
  const hasJoined = (person: Approver): boolean => {
    const known = former.find(({ id }) => id === person.id);
    if (known === undefined) return true;
    return countOtherSets(person, after.terms.sets) < countOtherSets(known, before.terms.sets);
  };
  return {
    joined: current.filter(hasJoined),
    left: former.filter(({ id }) => !current.some((each) => each.id === id)),
  };
}

function countOtherSets(person: Approver, sets: ApprovalTerms['sets'] = []): number {
  return sets.filter((set) => !isInSet(person, set)).length;
}

/** Replaces the groups of a list by their members. */
export function expandGroups(list: ApproverList, listMembers: (group: string) => readonly string[]): Approver[] {
  return mergeApprovers(
    list.flatMap((each) =>
      'group' in each ? listMembers(each.group).map((id) => ({ id, groups: [each.group] })) : [each],
    ),
  );
}
