import type { KnownAccount } from '../../contract/rules.ts';
import { splitJoinedNames } from '../../values/joined-names.ts';
import { quoteForShell } from '../../values/plain-text.ts';
import { findMeant } from '../../judge/meant-name.ts';
import type { RuleLine } from '../../judge/rule-line.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { toApprovers } from '../../judge/terms.ts';

export interface KnownPeople {
  readonly people: readonly string[];
  readonly groups: readonly string[];
  /** All people and agents. Without them, an unknown person is reported only if her name resembles a known one. */
  readonly accounts?: readonly KnownAccount[];
}

/** Returns why approvers of a line cannot decide, with the fix. Without a line, checks the approvers of the file. */
export function checkApprovers(line: RuleLine | undefined, rules: RuleSet, known: KnownPeople): string[] {
  const ofFile = rules.approvers && toApprovers(rules.approvers);
  const named = line === undefined ? ofFile : line.terms?.approvers;
  const messages = (named ?? []).flatMap(
    (each) => ('group' in each ? checkGroup(each.group, known) : checkPerson(each.id, known)) ?? [],
  );
  const [approvers, quorum] = [named ?? ofFile, line?.terms?.quorum ?? 1];
  if (messages.length > 0 || approvers === undefined || known.accounts === undefined) return messages;
  const able = known.accounts.filter(
    ({ id, groups, state }) =>
      state === 'active' && approvers.some((each) => ('id' in each ? each.id === id : groups.includes(each.group))),
  );
  // If no approver of the file can decide, the finding about the file says so.
  if (able.length === 0 || able.length >= quorum) return [];
  const names = able.map(({ id }) => id).join(', ');
  const group = approvers.find((each) => 'group' in each);
  const fix = group === undefined ? 'name more approvers' : `run: mandate people change ID --group ${group.group}`;
  return [`the rule needs ${quorum} approvals, but only ${names} can decide; lower its quorum, or ${fix}`];
}

/** Returns why a person cannot decide, with the fix, or undefined if she can. */
export function explainUnableApprover(id: string, accounts: readonly KnownAccount[]): string | undefined {
  const state = accounts.find((each) => each.id === id)?.state;
  if (state === undefined) return `there is no user "${id}"; run: mandate people invite ${quoteForShell(id)}`;
  if (state === 'disabled') return `"${id}" is deactivated; run: mandate people enable ${quoteForShell(id)}`;
  return state === 'active' ? undefined : `"${id}" is an ${state}, and cannot decide; name another approver`;
}

function checkGroup(group: string, { people, groups, accounts }: KnownPeople): string | undefined {
  const joined = groups.includes(group) ? undefined : explainJoinedNames(`group:${group}`);
  if (joined !== undefined) return joined;
  const meant = findMeant(group, groups);
  if (meant !== undefined) return `there is no group "${group}"; did you mean group:${meant}?`;
  const hasMember =
    accounts?.some((each) => each.state === 'active' && each.groups.includes(group)) ??
    (people.length === 0 || groups.includes(group));
  if (hasMember) return undefined;
  const problem = groups.includes(group)
    ? `no member of the group "${group}" can decide`
    : `the group "${group}" has no members`;
  return `${problem}; add one with: mandate people change ID --group ${quoteForShell(group)}`;
}

function checkPerson(id: string, { people, groups, accounts }: KnownPeople): string | undefined {
  const isKnown = people.includes(id) || accounts?.some((each) => each.id === id) === true;
  const joined = isKnown ? undefined : explainJoinedNames(id);
  if (joined !== undefined) return joined;
  const words = id.split(/ +/);
  const list = words.length > 1 && words.every((word) => people.includes(word)) ? `[${words.join(', ')}]` : undefined;
  const meant = groups.includes(id) ? `group:${id}` : (list ?? findMeant(id, people));
  if (!isKnown && meant !== undefined) return `there is no user "${id}"; did you mean ${meant}?`;
  return accounts && explainUnableApprover(id, accounts);
}

function explainJoinedNames(written: string): string | undefined {
  const names = splitJoinedNames(written);
  return names && `"${written}" is read as one name; for several, write [${names.join(', ')}]`;
}
