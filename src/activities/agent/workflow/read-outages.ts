import type { CalledRead, ReadAnswer } from '../../../contract/agent/reads.ts';
import { assessRead, explainUnserved } from '../../../policy/agent/read-health.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import type { Store } from '../../../store/open.ts';
import { reportService } from '../report-service.ts';
import type { RefusedRead } from './judge-read.ts';

const NO_EXECUTOR = 'No executor answered. Start one with: mandate worker --roles executor';

/** Records what a read that never reached its tool has shown. */
export async function reportRefusedRead(
  agent: AgentRecord,
  tool: string,
  {
    refusal,
    reason = NO_EXECUTOR,
    fetchFailure,
  }: Pick<RefusedRead, 'refusal' | 'fetchFailure'> & { readonly reason?: string },
  store: Store,
): Promise<void> {
  switch (refusal) {
    case 'unusable_rules':
      return reportService(agent, { failure: reason }, store);
    case 'denied':
    case 'needs_approval':
    case 'has_budget':
      return reportService(agent, {}, store);
    case 'facts_unavailable':
      await reportService(agent, {}, store);
      return fetchFailure === 'error' ? undefined : reportServer(agent, tool, reason, store);
    case 'unavailable':
    case 'no_executor':
      return reportServer(agent, tool, reason, store);
    case 'invalid':
    case 'unlisted':
    case 'cancelled':
      return;
  }
}

/** Records what a tool's answer has shown, and returns that answer as the agent gets it. */
export async function reportCalledRead(
  agent: AgentRecord,
  tool: string,
  called: CalledRead,
  store: Store,
): Promise<ReadAnswer> {
  const health = assessRead(called);
  if (health !== 'unclear')
    await reportServer(agent, tool, health === 'served' ? undefined : explainUnserved(tool, called), store);
  return called.outcome === 'read' ? called : { outcome: called.outcome, reason: called.reason };
}

async function reportServer(
  agent: AgentRecord,
  tool: string,
  failure: string | undefined,
  store: Store,
): Promise<void> {
  // If no executor has answered, nobody has checked the name that the agent gave.
  const server = agent.spec.stage.reads?.find((name) => tool.startsWith(`${name}/`));
  if (server !== undefined) await reportService(agent, { server, failure }, store);
}
