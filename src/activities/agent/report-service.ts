import { agentWorkflowId } from '../../contract/ids.ts';
import { applyServiceReport, isNews, type ServiceReport } from '../../policy/agent/outages.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { Store } from '../../store/open.ts';

/** Records whether a server or the rules have worked for an agent. Call it before the agent gets its answer. */
export async function reportService(
  agent: AgentRecord,
  report: ServiceReport,
  { agents }: Pick<Store, 'agents'>,
): Promise<void> {
  if (!isNews(agent, report)) return;
  const id = agentWorkflowId(agent.spec.runId, agent.spec.stage.name);
  await agents.update(id, (changing) => applyServiceReport(changing, report));
}
