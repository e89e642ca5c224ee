import { sql, type RawBuilder } from 'kysely';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { extractArguments } from '../../policy/request-arguments.ts';
import { nameAction } from '../../policy/request-row.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { sqlContainsIgnoringCase } from '../database/contains.ts';

// Each one reads the state again, and a few already rule out most requests.
const MAX_FRAGMENTS = 3;

/** People read "Issue voucher", but the stored title has `issue_voucher` or `issueVoucher`. */
export function listSearchSpellings(search: string): string[] {
  const isToolName = /^[a-z]+(?: [a-z]+)+$/i.test(search);
  return isToolName ? [' ', '_', '-', ''].map((joiner) => search.replaceAll(' ', joiner)) : [search];
}

/**
 * Returns conditions on a stored state that find the candidates for `matchesOpenRequest`. They only use the parts of
 * the search that JSON doesn't escape, and don't rely on the database to ignore case beyond ASCII.
 */
export function listCandidateConditions(state: RawBuilder<unknown>, search: string): RawBuilder<boolean>[] {
  const fragments = (search.match(/[\w@.%+-]+/g) ?? []).toSorted((one, other) => other.length - one.length);
  const conditions = fragments.slice(0, MAX_FRAGMENTS).map((fragment) => sqlContainsIgnoringCase(state, fragment));
  // These letters have more than two forms, or one that consists of two characters.
  const letters = new Set(search.match(/(?![a-zA-ZßẞİΣσς])\p{L}/gu));
  for (const letter of [...letters].slice(0, MAX_FRAGMENTS)) {
    const forms = [...new Set([letter, letter.toLowerCase(), letter.toUpperCase()])];
    const matches = forms.map((form) => sql`${state} like ${`%${form}%`}`);
    conditions.push(sql<boolean>`(${sql.join(matches, sql` or `)})`);
  }
  return conditions;
}

/** Searches what describes a request, and its current argument values apart from credentials. A state has no facts. */
export function matchesOpenRequest(row: InboxRow, state: RequestState, search: string): boolean {
  const action = state.question?.approval.action;
  if (action === undefined) return false;
  const spellings = listSearchSpellings(foldCase(search));
  const texts = [row.title, row.summary, row.warning, row.risk, nameAction(action)];
  const origin = [row.requestId, row.runId, row.stage, row.project, row.repository, row.agent, row.requester];
  const people = [row.approvers, row.groups, row.votes.map(({ by, reason }) => [by, reason])];
  if (containsText([texts, origin, people], spellings)) return true;

  const values = extractArguments(action, state);
  // Redaction is slow, so it only confirms a match.
  return containsText(values, spellings) && containsText(redactSecretsIn(values), spellings);
}

function containsText(data: unknown, spellings: readonly string[]): boolean {
  if (data === undefined || data === null) return false;
  if (typeof data === 'object') return Object.values(data).some((value) => containsText(value, spellings));
  const text = foldCase(typeof data === 'string' ? data : JSON.stringify(data));
  return spellings.some((spelling) => text.includes(spelling));
}

/** A Greek sigma has another form at the end of a word, and a search may end in the middle of one. */
function foldCase(text: string): string {
  return text.toLowerCase().replaceAll('ς', 'σ');
}
