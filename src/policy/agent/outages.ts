// An agent that can't read or propose anything usually ends its turn as if there had been nothing to do.
import { toSafeText } from '../../values/plain-text.ts';
import { redactSecrets } from '../../values/secrets.ts';
import type { AgentLifecycle } from './agent-lifecycle.ts';
import { explainLastingOutages, listLastingOutages } from './lasting-outages.ts';
import { isAgentClosed, type AgentRecord } from './record.ts';

const MAX_REASON = 500;

/** What a read or a proposal has shown about an MCP server or, without one, about the rules. */
export interface ServiceReport {
  readonly server?: string | undefined;
  /** Missing if it has worked. */
  readonly failure?: string | undefined;
}

/** Returns whether a report changes anything, which spares most reads and proposals a write. */
export function isNews({ outages = [] }: AgentRecord, { server, failure }: ServiceReport): boolean {
  return failure !== undefined || outages.some((each) => each.server === server && !each.isOver);
}

/** Keeps the latest failure of each server and of the rules, and whether they have worked since. */
export function applyServiceReport(changing: AgentLifecycle, { server, failure }: ServiceReport): void {
  const { agent } = changing;
  const { outages = [] } = agent;
  const last = outages.find((each) => each.server === server);
  const reason = failure === undefined ? last?.reason : toSafeText(redactSecrets(failure), MAX_REASON);
  if (reason === undefined || isAgentClosed(agent)) return;
  const outage = { ...(server !== undefined && { server }), reason, isOver: failure === undefined };
  changing.agent = { ...agent, outages: [...outages.filter((each) => each !== last), outage] };
}

/** Fails an agent that has no approved plan, if an outage has lasted. Call it only if none of its actions has run. */
export function failAfterOutage(changing: AgentLifecycle): void {
  const { agent } = changing;
  if (listLastingOutages(agent).length === 0 || hasApprovedPlan(agent) || isAgentClosed(agent)) return;
  changing.agent = { ...agent, hasFailedByOutage: true };
  changing.markAsFailing(`${explainLastingOutages(agent).join(' ')} No action ran.`);
}

function hasApprovedPlan({ plan, spec }: AgentRecord): boolean {
  return plan !== undefined && spec.stage.plan?.approval !== undefined;
}
