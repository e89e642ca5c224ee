import type { ApprovalTerms, Approver } from '../../contract/approval/terms.ts';
import { listAgentsGainingRights } from '../../contract/standing-approval.ts';
import { mayBeSamePerson } from '../../contract/github-login.ts';
import { countMissingPeople, listOpenSets, type OpenSet } from './sets.ts';
import { currentApprovers, type ApprovalState } from './state.ts';

/** The missing approvals of different people, of one group or of all approvers. */
export interface Places {
  readonly group?: string;
  readonly count: number;
}

type Ballot = Pick<ApprovalState, 'terms' | 'approvers' | 'approvals' | 'rejections' | 'entitled' | 'level'>;

/** The missing approvals as plain JSON. */
export type Needs = {
  readonly approvals: number;
  /** Set if the rule requires approvals by group. */
  readonly groups?: { group: string; approvals: number }[];
  /** Set if the request has several sets of approvers: those that lack approvals. */
  readonly sets?: OpenSet[];
  readonly reason?: true;
};

export function remainingVotes(state: Ballot): Needs {
  const { quorum, needsReason } = state.terms.rule;
  const missing = countMissingApprovals(state);
  const approvals = missing.reduce((sum, { count }) => sum + count, 0);
  const groups = missing.map(({ group = '', count }) => ({ group, approvals: count }));
  const sets = findOpenSets(state);
  return {
    approvals: Math.max(approvals, countMissingPeople(sets)),
    ...(sets.length > 0 && { sets }),
    ...(typeof quorum === 'number' ? {} : { groups }),
    ...(needsReason ? { reason: true } : {}),
  };
}

export function hasQuorum(state: Ballot): boolean {
  return countMissingApprovals(state).every(({ count }) => count === 0) && findOpenSets(state).length === 0;
}

/** Returns the sets of approvers that lack approvals. A person who has left a group no longer counts for it. */
export function findOpenSets(state: Ballot): OpenSet[] {
  const { terms, approvals, rejections } = state;
  if (terms.sets === undefined) return [];
  const people = eligibleApprovers({ terms, approvers: currentApprovers(state) });
  const approving = people.filter(({ id }) => approvals.some(({ by }) => by === id));
  const undecided = people.filter(({ id }) => ![...approvals, ...rejections].some(({ by }) => by === id));
  return listOpenSets(terms.sets, approving, undecided);
}

export function allowsVeto({ rule }: ApprovalTerms): boolean {
  return rule.veto && !rule.majority;
}

/** Returns a person's groups for which an approval can count. Without a quorum by group, none has to be chosen. */
export function listGroupsToVoteFor(state: Ballot, person: string): string[] {
  const own = currentApprovers(state).find(({ id }) => id === person)?.groups ?? [];
  return own.filter((group) => quorumGroups(state.terms)?.includes(group));
}

/** Returns whether the request could still be approved after this person's rejection. */
export function mayBeOutvoted(state: Ballot, by: string): boolean {
  const rejections = [...state.rejections, { by, decisionId: '', atMs: 0 }];
  return !allowsVeto(state.terms) && canReachQuorum({ ...state, rejections });
}

/** Returns whether the remaining approvers could still fill the quorum. */
export function canReachQuorum(state: Ballot): boolean {
  const voted = new Set([...state.approvals, ...state.rejections].map(({ by }) => by));
  if (findOpenSets(state).some(({ approvals, from }) => from.length < approvals)) return false;
  return canFillPlaces(
    countMissingApprovals(state),
    eligibleApprovers(state).filter(({ id }) => !voted.has(id)),
  );
}

/**
 * Returns the current approvers who may decide. The acting agent never may, and the requester only if the rule allows
 * it.
 */
export function eligibleApprovers({ terms, approvers }: Pick<Ballot, 'terms' | 'approvers'>): Approver[] {
  return approvers.filter(({ id }) => !isBarredFromDeciding(terms, id));
}

/** Returns up to five names and the number of the others. */
export function formatUpToFiveNames(people: readonly Pick<Approver, 'id'>[], wordBeforeRest: 'and' | 'or'): string {
  const names = people.slice(0, 5).map(({ id }) => JSON.stringify(id));
  return `${names.join(', ')}${people.length > 5 ? ` ${wordBeforeRest} ${people.length - 5} more` : ''}`;
}

export function isBarredFromDeciding(terms: ApprovalTerms, id: string): boolean {
  return isInterestedParty(terms, id) || (isRequester(terms, id) && !terms.rule.requesterMayDecide);
}

/** Returns whether a person made the request, under any of their names. */
export function isRequester(
  { requester, authors = [] }: Pick<ApprovalTerms, 'requester' | 'authors'>,
  id: string,
): boolean {
  return [requester, ...authors].some((name) => mayBeSamePerson(name, id));
}

/**
 * Returns whether a principal would benefit from an approval: as the acting agent, or as an agent of the requested
 * standing approval.
 */
export function isInterestedParty({ actingAgent, action }: ApprovalTerms, id: string): boolean {
  return id === actingAgent || listAgentsGainingRights(action).includes(id);
}

/** Returns the groups of a rule, or undefined if it counts all approvers. */
export function quorumGroups({ rule }: ApprovalTerms): readonly string[] | undefined {
  return typeof rule.quorum === 'number' ? undefined : Object.keys(rule.quorum);
}

function countMissingApprovals(state: Ballot): Places[] {
  const { quorum, majority } = state.terms.rule;
  if (typeof quorum === 'number') {
    const moreThanHalf = majority ? Math.floor(eligibleApprovers(state).length / 2) + 1 : 0;
    return [{ count: Math.max(0, Math.max(quorum, moreThanHalf) - state.approvals.length) }];
  }
  return Object.entries(quorum).map(([group, count]) => {
    const filled = state.approvals.filter((vote) => vote.group === group).length;
    return { group, count: Math.max(0, count - filled) };
  });
}

/**
 * Returns whether these people can fill all places, one each. This is a matching of people to groups, which moves
 * earlier people for each new one. The depth of the recursion is at most the number of groups.
 */
function canFillPlaces(places: readonly Places[], people: readonly Approver[]): boolean {
  const tables = places.map(({ group, count }) => ({ group, count, seated: [] as Approver[] }));
  const areAllPlacesFilled = (): boolean => tables.every(({ count, seated }) => seated.length >= count);
  return (
    areAllPlacesFilled() || people.some((person) => assignPersonToPlace(person, new Set()) && areAllPlacesFilled())
  );

  function assignPersonToPlace(person: Approver, tried: Set<object>): boolean {
    for (const table of tables) {
      const fits = table.group === undefined || person.groups.includes(table.group);
      if (!fits || tried.has(table)) continue;
      tried.add(table);
      if (table.seated.length < table.count) {
        table.seated.push(person);
        return true;
      }
      const movable = table.seated.findIndex((other) => assignPersonToPlace(other, tried));
      if (movable !== -1) {
        table.seated[movable] = person;
        return true;
      }
    }
    return false;
  }
}
