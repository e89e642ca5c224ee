import type { RequestRow } from '../../contract/request-table.ts';
import { findAmounts, type RowAmounts } from '../../judge/amounts.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { getArguments, getTool, isCall, type CallDraft } from '../../policy/call/call-request.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { loadRulesText, RULES_FILE } from '../../rules/file.ts';
import type { ListedRequest, RequestTableFilter } from '../../store/approval/request-table.ts';
import type { Store } from '../../store/open.ts';
import { actionTitle } from './action-title.ts';

/** Yields the complete rows of the table of requests, the oldest first. */
export async function* streamRequestRows(
  filter: RequestTableFilter,
  store: Pick<Store, 'requestTable' | 'rules'>,
): AsyncGenerator<RequestRow, void> {
  for await (const page of store.requestTable.streamPages(filter))
    for (const { row } of await completeRows(page, store)) yield row;
}

/** Adds what the store cannot know: amounts by the rules that have judged each call, and titles by kinds of actions. */
export async function completeRows(
  listed: readonly ListedRequest[],
  { rules }: Pick<Store, 'rules'>,
): Promise<ListedRequest[]> {
  const texts = await rules.mapTexts(listed.flatMap(({ row }) => row.rulesVersion ?? []));
  // The rules of a hook on another machine may not be stored.
  return listed.map((each) => ({ state: each.state, row: completeRow(each, texts[each.row.rulesVersion ?? '']) }));
}

export function completeRow({ row, state }: ListedRequest, rulesText: string | undefined): RequestRow {
  const hasRules = isCall(state) && rulesText !== undefined;
  const amounts = hasRules ? findCallAmounts(state.draft, loadRulesText(RULES_FILE, rulesText).rules) : {};
  return Object.assign({}, row, { title: row.title || redactSecrets(actionTitle(state)) }, amounts);
}

function findCallAmounts(draft: CallDraft, rules: RuleSet): RowAmounts {
  const [requested, approved] = [draft.request.action.payload, getArguments(draft)];
  return findAmounts({ tool: getTool(draft), requested, approved, line: draft.call.line }, rules);
}
