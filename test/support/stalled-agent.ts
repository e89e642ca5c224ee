import type { WorkflowTurn } from '../../src/policy/agent/record.ts';
import type { Store } from '../../src/store/open.ts';
import { openedAgent } from './agent-record.ts';
import { aGate, aRunRequest } from './pipelines.ts';
import { RunOnStore } from './run-on-store.ts';

export const STALLED_AGENT = 'agent/run-1/work';

/** Stores an open run whose agent is in this turn. */
export async function stallAgent(store: Store, turn: Partial<WorkflowTurn>): Promise<void> {
  await new RunOnStore(store, 'run-1').open(aRunRequest([aGate()]));
  await store.agents.getOrCreate(STALLED_AGENT, { run: 'run-1', agent: 'worker-1' }, () => openedAgent());
  await store.agents.update(STALLED_AGENT, (changing) => {
    changing.agent = {
      ...changing.agent,
      workflowTurn: { number: 1, secret: '', restarts: 0, instructions: [], handled: [], adopted: {}, ...turn },
    };
  });
}
