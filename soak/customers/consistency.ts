import type { CrmCall } from '../../test/integrations/mcp/runs/crm.ts';
import type { Fault } from '../consistency.ts';
import type { RunEnd } from '../runs/consistency.ts';

export interface CustomerFacts {
  readonly runs: readonly (RunEnd & { readonly id: string; readonly customer: string })[];
  /** A call's `by` is its run's customer, and then a word for its plan or its turn's reads. */
  readonly calls: readonly CrmCall[];
  /** How each step ended, such as `crm/close, session_lost`. */
  readonly ends: readonly string[];
}

/** Checks sessions against what the servers have seen. */
export function checkCustomers({ runs, calls }: CustomerFacts): Fault[] {
  const faults: Fault[] = [];
  for (const [index, { session, tool, customer, by }] of calls.entries()) {
    const add = (book: Fault['book'], why: string) => faults.push({ book, id: by, why: `${tool} ${why}` });
    const earlier = calls.slice(0, index);
    const own = earlier.filter((each) => each.by === by);
    if (!by.startsWith(`${customer} `)) add('session', `acted on the customer ${customer}`);
    // A recheck repeats the reads in a new session. One that lacks the reads before it has the wrong customer.
    if (tool !== 'show' && own.some((each) => each.session !== session))
      add('session', 'ran in another session than the calls before it');
    if (earlier.some((each) => each.session === session && each.by !== by)) add('session', 'ran in a shared session');
    if (tool !== 'show' && own.some((each) => each.tool === tool)) add('double', 'ran twice');
  }
  for (const { id, customer, status, reason } of runs) {
    const closings = calls.filter((each) => each.tool === 'close' && each.customer === customer).length;
    if (closings > 1) faults.push({ book: 'double', id, why: `closed its customer ${closings} times` });
    if (status === 'open') faults.push({ book: 'lost', id, why: `never ended: ${reason}` });
    else if (status !== 'completed') faults.push({ book: 'incomplete', id, why: `${status}: ${reason}` });
    else if (closings === 0) faults.push({ book: 'skipped', id, why: 'completed without closing its customer' });
  }
  return faults;
}
