import type { RequestRow } from '../../contract/request-table.ts';
import { readKinds } from '../../rules/view.ts';
import type { Store } from '../../store/open.ts';
import type { Citation } from '../../store/overview/rule-figures.ts';
import { LineAnswers } from './line-answers.ts';

/** Returns the key of the cited line, or undefined if other rules than those shown have decided. */
export type FindLine = (citation: Citation) => Promise<string | undefined>;

/** What each line has done, by its key. */
class LineTallies {
  readonly counts = new Map<string, number>();
  readonly asked = new Map<string, number>();
  readonly answers = new Map<string, LineAnswers>();

  add(key: string | undefined, { count = 0, asked = 0 }): void {
    if (key === undefined) return;
    this.counts.set(key, (this.counts.get(key) ?? 0) + count);
    this.asked.set(key, (this.asked.get(key) ?? 0) + asked);
  }

  addAnswer(key: string | undefined, row: RequestRow): void {
    if (key === undefined) return;
    const answers = this.answers.get(key) ?? new LineAnswers();
    answers.add(row);
    this.answers.set(key, answers);
  }
}

/** Counts the calls of one agent or of all. */
export async function tallyCalls(
  from: string,
  agent: string | undefined,
  findLine: FindLine,
  store: Store,
): Promise<LineTallies> {
  const tallies = new LineTallies();
  for (const counted of await store.overview.countByLine(from, agent)) tallies.add(await findLine(counted), counted);
  // A stage's agent can have the same ID as an agent with a key.
  const mayHaveActions = agent !== undefined && (await readKinds(store)) !== undefined;
  const actions = mayHaveActions ? await store.overview.mapJudgedActions(from) : undefined;
  for await (const row of store.requestTable.stream({ since: from, agent })) {
    const { requestId, rule, line, rulesVersion, folder = '' } = row;
    if (rule === undefined || actions?.has(requestId)) continue;
    tallies.addAnswer(await findLine({ rule, line, rulesVersion, folder }), row);
  }
  return tallies;
}

export async function tallyActions(from: string, findLine: FindLine, store: Store): Promise<LineTallies> {
  const tallies = new LineTallies();
  const actions = await store.overview.mapJudgedActions(from);
  for (const citation of actions.values()) tallies.add(await findLine(citation), { count: 1 });
  for await (const page of store.requestTable.streamPages({ since: from }))
    for (const {
      row,
      state: { draft },
    } of page) {
      // A plan's step has a row even if its rule needed no approval.
      if (draft?.planApproval && (draft.planApproval.terms ?? draft.mandate) === undefined) continue;
      const citation = actions.get(row.requestId);
      const key = citation && (await findLine(citation));
      tallies.add(key, { asked: 1 });
      tallies.addAnswer(key, row);
    }
  return tallies;
}
