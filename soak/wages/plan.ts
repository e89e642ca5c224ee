import { fileURLToPath } from 'node:url';
import type { RunRequest } from '../../src/client.ts';
import { WORKFLOW } from '../runs/plan.ts';

export const PAYROLL = { name: 'payroll', taskQueue: WORKFLOW.taskQueue } as const;
export const PAY_WAGE = { name: 'pay_wage', module: fileURLToPath(new URL('./kind.mjs', import.meta.url)) };

export function toPayrollRequest(runId: string, month: number): RunRequest {
  const agent = { id: runId, workflow: PAYROLL.name, objective: String(month) };
  const approval = { approvers: [{ id: 'ana' }] };
  const actions = [{ kind: PAY_WAGE.name, approval, timeoutSeconds: 5 }];
  const plan = { agent: true as const, exact: true, approval };
  return {
    pipeline: { name: 'wages', stages: [{ kind: 'agent', name: 'work', agent, actions, plan }] },
    requester: 'gus',
  };
}
