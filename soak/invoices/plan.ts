import { fileURLToPath } from 'node:url';
import type { RunRequest } from '../../src/client.ts';
import { WORKFLOW } from '../runs/plan.ts';

export const CLERK = { name: 'clerk', taskQueue: WORKFLOW.taskQueue } as const;
export const PAY_INVOICE = { name: 'pay_invoice', module: fileURLToPath(new URL('./kind.mjs', import.meta.url)) };

/** Each vendor has these invoices. The bank never pays `refused`, and pays `unanswered` without saying so. */
export const INVOICES = ['first', 'second', 'unanswered', 'refused', 'last'] as const;
export type Invoice = (typeof INVOICES)[number];

const AMOUNT = 100;
/** One payment too small for a vendor's invoices, so that a single lost charge shows. */
export const VENDOR_BUDGET = 3 * AMOUNT;

export function toClerkRequest(runId: string, vendor: string, invoices: readonly Invoice[]): RunRequest {
  const payments = invoices.map((invoice) => ({ target: { vendor, invoice }, payload: { amount: AMOUNT } }));
  const agent = { id: runId, workflow: CLERK.name, objective: JSON.stringify(payments, undefined, 1) };
  const actions = [{ kind: PAY_INVOICE.name, approval: 'rules' as const, timeoutSeconds: 5 }];
  return {
    pipeline: { name: 'payables', stages: [{ kind: 'agent', name: 'work', agent, actions }] },
    requester: 'gus',
  };
}
