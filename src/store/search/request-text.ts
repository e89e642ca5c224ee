import { isDeepStrictEqual } from 'node:util';
import type { RawBuilder } from 'kysely';
import { toInboxRow } from '../../contract/approval/inbox-row.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isEnded } from '../../policy/approval/state.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import { nameAgent } from '../../policy/display-names.ts';
import { extractArguments } from '../../policy/request-arguments.ts';
import { findAgent, findAllowedProject, findRun, isAllowed, nameAction } from '../../policy/request-row.ts';
import { nameToolInWords } from '../../values/label.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { sqlHasEachWord, sqlHasWord, sqlRunNameHasWord, toSearchText, type Searchable } from './search-text.ts';

/** Returns the column `search_text` of a request, unless it's the same as `before`, because redaction is slow. */
export function toRequestSearchColumn(state: RequestState, before?: RequestState): { searchText?: string } {
  const searchable = describeRequest(state);
  if (before !== undefined && isDeepStrictEqual(searchable, describeRequest(before))) return {};
  return { searchText: toSearchText(redactSecretsIn(searchable)) };
}

/** Returns a condition on a row of `requests` with this name. Undefined if the search has no words. */
export function sqlRequestMatches(table: string, search: string | undefined): RawBuilder<boolean> | undefined {
  return sqlHasEachWord(search, (word) => [sqlHasWord(table, word), sqlRunNameHasWord(`${table}.run`, word)]);
}

/** A state has no facts, so they're never searched. */
function describeRequest(state: RequestState): Searchable {
  const { requestId, question, draft } = state;
  const action = question?.approval.action ?? (draft && currentAction(draft));
  const [tool, agent] = [nameAction(action), findAgent(state)];
  return {
    ids: [requestId, findRun(state)],
    subject: [
      [question?.subject.title, draft?.call?.question.title, draft?.step?.title, draft?.request.title],
      [question?.subject.context['summary'], draft?.summary],
      [tool, nameToolInWords(tool), agent, agent && nameAgent(agent)],
      action && extractArguments(action, state),
    ],
    details: [
      draft && [draft.request.requester, draft.request.stage, draft.request.reason, draft.error],
      question === undefined ? describeUnasked(state) : describeQuestion(state, question),
    ],
  };
}

function describeUnasked(state: RequestState): unknown[] {
  return [isAllowed(state) ? 'allowed' : 'approved', state.draft?.planApproval?.by, findAllowedProject(state)];
}

function describeQuestion(state: RequestState, question: NonNullable<RequestState['question']>): unknown[] {
  const { approval } = question;
  const row = toInboxRow(toInboxItem(state, question));
  const votes = [...approval.approvals, ...approval.rejections].map(({ by, reason }) => [by, reason]);
  const described = [row.warning, row.risk, row.stage, row.project, row.repository, row.requester, votes];
  if (!isEnded(approval)) return [described, row.approvers, row.groups];
  const isEdited = approval.digest !== approval.digests[0];
  return [described, approval.status, isEdited && ['edited', extractArguments(approval.terms.action, state)]];
}
