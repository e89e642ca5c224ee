import type { ApprovalTerms, Approver, ApproverList } from '../../contract/approval/terms.ts';
import type { ApprovalState, Vote } from './state.ts';

/** Returns the current groups of a person, or undefined if the person may not decide the request any more. */
export type FindRights = (id: string) => readonly string[] | undefined;

/** Returns the people who were asked at the start and at each escalation level. */
export function listLevels({ approvers, escalation }: ApprovalTerms): Approver[][] {
  return [approvers, ...escalation.map(({ to }) => to)];
}

/**
 * Returns the people of each level who still have the right that they were asked for. `askedAs` has the levels as the
 * request named them. It adds no people: `replaceApprovers` does that for tool calls.
 */
export function listEntitled(
  terms: ApprovalTerms,
  askedAs: readonly ApproverList[],
  findRights: FindRights,
): Approver[][] {
  return listLevels(terms).map((people, level) =>
    people.flatMap(({ id, groups }) => {
      const current = findRights(id);
      if (current === undefined) return [];
      // Groups that a request gives to a person by name do not depend on the database.
      const named = (askedAs[level] ?? []).flatMap((each) => ('id' in each && each.id === id ? [each.groups] : []));
      const kept = groups.filter((group) => current.includes(group) || named.flat().includes(group));
      return named.length > 0 || kept.length > 0 ? [{ id, groups: kept }] : [];
    }),
  );
}

/** Returns whether a vote is by one of these people, for one of their groups. */
export function isVoteEntitled({ by, group }: Vote, people: ApprovalState['approvers']): boolean {
  return people.some(({ id, groups }) => id === by && (group === undefined || groups.includes(group)));
}
