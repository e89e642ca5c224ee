import { coversPath } from '../../contract/value-path.ts';
import { listOpenSets } from '../approval/sets.ts';
import type { CallRequest } from './call-request.ts';
import type { CallQuestion } from './call-state.ts';

type Terms = Pick<CallQuestion, 'approvers' | 'rule' | 'sets' | 'editable'>;

/** Returns whether the approval of a request, once it is given, is also one under the `needed` terms. */
export function meetsTerms({ draft, question }: CallRequest, needed: Terms): boolean {
  const asked = draft.call.question;
  const isOpen = draft.status === 'pending';
  if (isOpen && !(asked.editable ?? []).every((name) => coversPath(needed.editable ?? [], name))) return false;
  if (asksEnough(asked, needed)) return true;
  const votes = isOpen ? [] : (question?.approval.approvals ?? []);
  const voters = votes.map(({ by }) => ({ id: by, groups: [] }));
  if (needed.sets !== undefined) return listOpenSets(needed.sets, voters, []).length === 0;
  return voters.length > 0 && isAtLeast({ approvers: voters, rule: { quorum: voters.length } }, needed);
}

/** Returns whether every approval under the `asked` terms would also be one under the `needed` terms. */
export function asksEnough(asked: Terms, needed: Terms): boolean {
  return splitTerms(needed).every((set) => [asked, ...splitTerms(asked)].some((each) => isAtLeast(each, set)));
}

function splitTerms(terms: Terms): Terms[] {
  return terms.sets?.map(({ approvers, quorum }) => ({ approvers, rule: { quorum } })) ?? [terms];
}

/** Returns a text that is equal for equal terms. */
export function formatTerms({ approvers, rule, sets, editable }: Terms): string {
  return JSON.stringify([approvers, rule?.quorum, editable, sets]);
}

function isAtLeast(asked: Terms, needed: Terms): boolean {
  const [given, required] = [asked.rule?.quorum ?? 1, needed.rule?.quorum ?? 1];
  const isEnough =
    typeof given === 'number' && typeof required === 'number'
      ? given >= required
      : JSON.stringify(given) === JSON.stringify(required);
  const allowed = listNames(needed);
  return isEnough && listNames(asked).every((name) => allowed.includes(name));
}

function listNames({ approvers }: Terms): string[] {
  return approvers?.map((each) => ('id' in each ? `person ${each.id}` : `group ${each.group}`)) ?? [''];
}
