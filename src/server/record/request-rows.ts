import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RequestRow } from '../../contract/request-table.ts';
import type { ShowField } from '../../judge/rule-line.ts';
import type { RuleSet } from '../../judge/rule-set.ts';
import { findCurrency, formatField } from '../../judge/show.ts';
import { findShow } from '../../judge/tool-rules.ts';
import { getArguments, getTool, isCall, type CallDraft } from '../../policy/call/call-request.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { loadRulesText, RULES_FILE } from '../../rules/file.ts';
import type { ListedRequest, RequestTableFilter } from '../../store/approval/request-table.ts';
import type { Store } from '../../store/open.ts';
import { actionTitle } from './action-title.ts';

type Amounts = Pick<RequestRow, 'amount' | 'requestedAmount' | 'currency'>;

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
  return listed.map(({ row, state }) => {
    // The rules of a hook on another machine may not be stored.
    const text = texts[row.rulesVersion ?? ''];
    const amounts =
      isCall(state) && text !== undefined ? findAmounts(state.draft, loadRulesText(RULES_FILE, text).rules) : {};
    return { state, row: Object.assign({}, row, { title: row.title || redactSecrets(actionTitle(state)) }, amounts) };
  });
}

/** Reads no facts, not even a currency, because they stay out of exports. */
function findAmounts(draft: CallDraft, rules: RuleSet): Amounts {
  const [requested, approved] = [draft.request.action.payload, getArguments(draft)];
  const show = findShow({ tool: getTool(draft), input: requested }, rules, draft.call.line);
  const field = show.find(({ format, path }) => format === 'money' && path?.startsWith('input.'));
  if (field === undefined) return {};
  const [before, after] = [
    formatField(field, { input: requested }, 'UTC'),
    formatField(field, { input: approved }, 'UTC'),
  ];
  if (after === undefined) return {};
  const currency = findCurrency(field, { input: approved });
  const isChanged = before !== undefined && before !== after && hasCurrency(field, requested, currency);
  return omitUndefined({
    amount: toDecimal(after),
    requestedAmount: isChanged ? toDecimal(before) : undefined,
    currency,
  });
}

/** A row has one currency, so it omits the requested amount if approvers have changed that too. */
function hasCurrency(field: ShowField, input: JsonObject, currency: string | undefined): boolean {
  return findCurrency(field, { input }) === currency;
}

/** Returns `1061.50` for `1,061.50 EUR`. */
function toDecimal(money: string): string {
  return money.replaceAll(/[^\d.-]/g, '');
}
