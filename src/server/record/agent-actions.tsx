import type { JsonObject } from '../../contract/json.ts';
import type { AgentAction, AgentTotals, Period } from '../../store/agent/actions.ts';
import type { Store } from '../../store/open.ts';
import { requestPath } from '../approval/request-summary.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeNonAscii, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { actionTitle } from './action-title.ts';
import { decisionSourceText, getDraftOutcome, needsAttention, getRequestOutcome, outcomeText } from './outcome.ts';
import type { OutcomeGroup } from './outcome.ts';

const PAGE = 500;

/** The texts for one action of an agent. */
interface ActionText {
  readonly id: string;
  readonly at: string;
  readonly what: string;
  readonly kind: string;
  readonly run: string;
  readonly decidedBy: string;
  readonly group: OutcomeGroup;
  readonly result: string;
  /** The address of the effect; empty if unknown. */
  readonly url: string;
  /** False for actions without an approval request. */
  readonly hasPage: boolean;
}

export function ActionTable({
  actions,
  pipelines,
  clock,
}: {
  actions: readonly AgentAction[];
  /** Names of pipelines, by run id. */
  pipelines: ReadonlyMap<string, string>;
  clock: Clock;
}): Html {
  return (
    <table class="records">
      <thead>
        <tr>
          <th scope="col">Time</th>
          <th scope="col">Action</th>
          <th scope="col">Run</th>
          <th scope="col">Decided by</th>
          <th scope="col">Result</th>
        </tr>
      </thead>
      <tbody>
        {actions.map(toActionText).map((action) => (
          <tr>
            <td data-label="Time">{clock.formatDateTime(action.at)}</td>
            <td class="title" data-label="Action">
              {action.hasPage ? (
                <a href={requestPath(action.id)}>{escapeMisleadingCharacters(action.what)}</a>
              ) : (
                escapeMisleadingCharacters(action.what)
              )}
            </td>
            <td data-label="Run">
              <a href={`/runs/${encodeURIComponent(action.run)}`}>
                {escapeNonAscii(pipelines.get(action.run) ?? action.run)}
              </a>
            </td>
            <td data-label="Decided by">{escapeMisleadingCharacters(action.decidedBy)}</td>
            <td data-label="Result" class={needsAttention(action.group) ? 'danger' : ''}>
              {escapeMisleadingCharacters(action.result)}{' '}
              {action.url !== '' && (
                <a href={action.url} rel="noreferrer">
                  See it
                </a>
              )}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

const TOTALS: readonly (readonly [OutcomeGroup, string])[] = [
  ['done', 'Done'],
  ['failed', 'Failed'],
  ['rejected', 'Rejected'],
  ['unknown', 'Unknown outcome'],
  ['open', 'Not finished'],
];

/** Shows the number of actions by result, and the number of runs. */
export function Totals({ totals: { runs, actions } }: { totals: AgentTotals }): Html {
  const counts = new Map<OutcomeGroup, number>();
  for (const [status, count = 0] of Object.entries(actions)) {
    const { group } = getDraftOutcome({ status: status as keyof typeof actions });
    counts.set(group, (counts.get(group) ?? 0) + count);
  }
  const all = [...counts.values()].reduce((sum, count) => sum + count, 0);
  return (
    <dl class="totals">
      <Total label="Actions" count={all} />
      {TOTALS.filter(([group]) => counts.has(group)).map(([group, label]) => (
        <Total label={label} count={counts.get(group) ?? 0} isBad={needsAttention(group)} />
      ))}
      <Total label="Runs" count={runs} />
    </dl>
  );
}

function Total({ label, count, isBad = false }: { label: string; count: number; isBad?: boolean }): Html {
  return (
    <div>
      <dt>{label}</dt>
      <dd class={isBad ? 'danger' : ''}>{count.toLocaleString('en')}</dd>
    </div>
  );
}

export const CSV_HEAD = ['Time', 'Action', 'Kind', 'Run', 'Decided by', 'Result', 'Link'];

/**
 * Yields the CSV rows of all actions of an agent in a period, the latest first. `origin` is the address of this server.
 */
export async function* listActionCsvRows(
  { agents }: Pick<Store, 'agents'>,
  { agent, period, origin }: { readonly agent: string; readonly period: Period; readonly origin: string },
): AsyncGenerator<readonly string[], void> {
  for (let after: { readonly at: string; readonly requestId: string } | undefined; ;) {
    const page = await agents.listActions({ agent, period, limit: PAGE, after });
    for (const action of page) {
      const { at, what, kind, run, decidedBy: by, result, url } = toActionText(action);
      // A link, because spreadsheets would round the id of a run.
      yield [at, what, kind, `${origin}/runs/${encodeURIComponent(run)}`, by, result, url];
    }
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) return;
    after = { at: last.at, requestId: last.state.requestId };
  }
}

function toActionText({ at, state }: AgentAction): ActionText {
  const { requestId: id, draft, question } = state;
  const action = draft?.request.action ?? question?.approval.action;
  const outcome = getRequestOutcome(state);
  return {
    id,
    at,
    what: actionTitle(state),
    kind: action?.kind ?? '',
    run: draft?.request.run ?? '',
    decidedBy: decisionSourceText(state),
    group: outcome.group,
    result: outcomeText(outcome),
    url: findUrlInReceipt(draft?.receipt),
    hasPage: question !== undefined,
  };
}

function findUrlInReceipt(receipt: JsonObject | undefined): string {
  const url = receipt?.['url'];
  return typeof url === 'string' && /^https?:\/\//.test(url) ? url : '';
}
