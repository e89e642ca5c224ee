import { addAnswers, takesQuestions } from '../../../policy/agent/questions.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import type { Store } from '../../../store/open.ts';
import { listStagePredecessors } from '../turn/predecessors.ts';

/** Before its first turn, gives an agent the answers from the runs that its run restarts. Safe to repeat. */
export async function inheritAnswers(id: string, agent: AgentRecord, store: Store): Promise<AgentRecord> {
  if (agent.workflowTurn !== undefined || !takesQuestions(agent)) return agent;
  const ids = await listStagePredecessors(agent.spec, store);
  const predecessors = await Promise.all(ids.map((each) => store.agents.get(each)));
  const answers = predecessors.flatMap((each) => each?.answers ?? []);
  if (answers.length === 0) return agent;
  return store.agents.update(id, (changing) => {
    changing.agent = addAnswers({ ...changing.agent, answers: [] }, answers);
  });
}
