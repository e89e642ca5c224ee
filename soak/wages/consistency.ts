import type { Fault } from '../consistency.ts';
import type { RunEnd } from '../runs/consistency.ts';

export interface WagePayment {
  readonly actionId: string;
  readonly run: string;
  readonly wage: string;
}

export interface WageFacts {
  readonly runs: readonly (RunEnd & { readonly id: string })[];
  readonly payments: readonly WagePayment[];
  /** Each time that the approver was told of a repeat, and what they said. */
  readonly decisions: readonly { readonly run: string; readonly verdict: 'approve' | 'reject' }[];
}

/** Checks that each wage is paid once, apart from one more payment by each run whose repeat was accepted. */
export function checkWages({ runs, payments, decisions }: WageFacts): Fault[] {
  const faults: Fault[] = [];
  const accepted = new Set(decisions.filter(({ verdict }) => verdict === 'approve').map(({ run }) => run));
  const payers = new Map<string, string>();
  for (const { actionId, run, wage } of payments) {
    const id = accepted.has(run) ? `${wage} in ${run}` : wage;
    if (payers.has(id)) faults.push({ book: 'double', id, why: `paid by ${payers.get(id)} and by ${actionId}` });
    payers.set(id, actionId);
  }
  for (const { id, status, reason } of runs)
    if (status === 'open') faults.push({ book: 'lost', id, why: `never ended: ${reason}` });
  return faults;
}
