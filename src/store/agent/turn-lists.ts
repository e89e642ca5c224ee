import { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { Database } from '../database/database.ts';
import { requireAgentRow, saveAgent } from './agents.ts';
import { TurnListRows } from './turn-list-rows.ts';

/** The steps that open turns have added to their plans. A list is deleted when its turn is closed. */
export function createTurnLists(database: Database) {
  return {
    /**
     * Reads or changes an agent's record and its turn's list in one transaction. `work` may run more than once, even
     * after it has been committed.
     */
    use: <Result>(
      id: string,
      work: (changing: AgentLifecycle, rows: TurnListRows) => Promise<Result>,
    ): Promise<{ readonly result: Result; readonly agent: AgentRecord }> =>
      database.write(async (tx) => {
        const current = await requireAgentRow(database, tx, id);
        const changing = new AgentLifecycle(current.agent);
        const result = await work(changing, new TurnListRows(tx, id));
        return { result, agent: await saveAgent(database, tx, id, current, changing) };
      }),
  };
}
