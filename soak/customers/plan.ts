import type { RunRequest } from '../../src/client.ts';
import { CRM_COMMAND, CRM_SETTINGS } from '../../test/integrations/mcp/runs/crm.ts';
import { WORKFLOW } from '../runs/plan.ts';

export const CLOSER = { name: 'closer', taskQueue: WORKFLOW.taskQueue } as const;
export const CRM_SERVERS = ['crm', 'web'] as const;

/** Returns the configuration's section `mcp`. */
export function configureCrm(url: string): Record<(typeof CRM_SERVERS)[number], object> {
  return { crm: { ...CRM_SETTINGS, command: CRM_COMMAND }, web: { ...CRM_SETTINGS, url } };
}

export function toCloserRequest(runId: string, server: string, customer: string): RunRequest {
  const agent = { id: runId, workflow: CLOSER.name, objective: `${server} ${customer}` };
  const actions = ['open', 'close'].map((tool) => ({ kind: `${server}/${tool}`, approval: 'rules' as const }));
  const plan = { agent: true as const, exact: true, replan: true, approval: { approvers: [{ id: 'ana' }] } };
  return {
    pipeline: { name: 'accounts', stages: [{ kind: 'agent', name: 'work', agent, reads: [server], actions, plan }] },
    requester: 'gus',
  };
}
