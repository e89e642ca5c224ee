import type { JsonObject } from '../../contract/json.ts';
import type { AgentTotals, Period } from '../../store/agent/actions.ts';
import type { Store } from '../../store/open.ts';
import { runPath } from '../run/run-text.ts';
import { actionTitle } from './action-title.ts';
import { decisionSourceText, getDraftOutcome, readRequestOutcome, outcomeText, type OutcomeGroup } from './outcome.ts';
import type { ResultCount } from './result-counts.tsx';

const PAGE = 500;

const LABELS: readonly (readonly [OutcomeGroup, string])[] = [
  ['done', 'done'],
  ['failed', 'failed'],
  ['rejected', 'rejected'],
  ['expired', 'expired'],
  ['idle', 'withdrawn'],
  ['unknown', 'unknown'],
  ['open', 'not finished'],
];

/** Returns the number of actions by result. The hook of a coding agent only lets a call pass, so it is not known as done. */
export function listActionCounts({ actions }: AgentTotals, isCodingAgent: boolean): ResultCount[] {
  const counts = new Map<OutcomeGroup, number>();
  for (const [status, count = 0] of Object.entries(actions)) {
    const { group } = getDraftOutcome({ status: status as keyof typeof actions });
    counts.set(group, (counts.get(group) ?? 0) + count);
  }
  return LABELS.map(([group, label]) => {
    const isOnlyAllowed = isCodingAgent && group === 'done';
    return [group, counts.get(group) ?? 0, isOnlyAllowed ? 'allowed' : label];
  });
}

export const CSV_HEAD = ['Time', 'Action', 'Kind', 'Run', 'Decided by', 'Result', 'Link'];

/**
 * Yields the CSV rows of all actions of an agent in a period, the latest first. `origin` is the address of this server.
 */
export async function* listActionCsvRows(
  { agents, runs }: Pick<Store, 'agents' | 'runs'>,
  { agent, period, origin }: { readonly agent: string; readonly period: Period; readonly origin: string },
): AsyncGenerator<readonly string[], void> {
  for (let after: { readonly at: string; readonly requestId: string } | undefined; ;) {
    const page = await agents.listActions({ agent, period, limit: PAGE, after });
    // An application can dispatch an action under any name, without a run.
    const known = await runs.readNames(page.flatMap(({ state }) => state.draft?.request.run ?? []));
    for (const { at, state } of page) {
      const { draft, question } = state;
      const run = draft?.request.run ?? '';
      yield [
        at,
        actionTitle(state),
        (draft?.request.action ?? question?.approval.action)?.kind ?? '',
        // A link, because spreadsheets would round the id of a run.
        known.has(run) ? origin + runPath(run) : run,
        decisionSourceText(state),
        outcomeText(readRequestOutcome(state)),
        findUrlInReceipt(draft?.receipt) ?? '',
      ];
    }
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) return;
    after = { at: last.at, requestId: last.state.requestId };
  }
}

export function findUrlInReceipt(receipt: JsonObject | undefined): string | undefined {
  const url = receipt?.['url'];
  return typeof url === 'string' && /^https?:\/\//.test(url) ? url : undefined;
}
