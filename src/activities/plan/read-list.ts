import type { AgentRecord } from '../../policy/agent/record.ts';
import { omitIncompleteItems } from '../../policy/plan/holes.ts';
import type { RecordedStep } from '../../policy/plan/state.ts';
import type { Store } from '../../store/open.ts';

interface EndedTurn {
  readonly agent: AgentRecord;
  /** The steps of its plan, in order. */
  readonly steps: readonly RecordedStep[];
  /** The keys of all its events that Mandate has answered. */
  readonly eventKeys: ReadonlySet<string>;
}

/** Reads the record with the list of its turn, because another attempt may close the turn in between. */
export async function readTurnList(id: string, { turnLists }: Pick<Store, 'turnLists'>): Promise<EndedTurn> {
  const { result, agent } = await turnLists.use(id, async (changing, rows) => {
    const { list: totals, handled = [] } = changing.agent.workflowTurn ?? {};
    if (totals === undefined) return { steps: [], eventKeys: new Set(handled) };
    const [{ steps, holes }, listed] = await Promise.all([rows.load(totals), rows.listEventKeys()]);
    return { steps: omitIncompleteItems(steps, holes), eventKeys: new Set([...handled, ...listed]) };
  });
  return { agent, ...result };
}
