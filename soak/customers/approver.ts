import { createMandate } from '../../src/client.ts';
import { readCrmCalls, type CrmCall } from '../../test/integrations/mcp/runs/crm.ts';
import type { Environment } from '../environment.ts';

// A claim also covers a wait for its server, but these servers take a call at once or never.
const CALL_ARRIVES_MS = 20_000;

/** Approves every request of a run, and reconciles its unknown outcomes with the servers' logs. */
export async function attendToRun(environment: Environment, run: string): Promise<void> {
  const { client, calls, store } = environment;
  const mandate = createMandate(client);
  for (const { requestId, question, draft } of await store.requests.listStates({ run, limit: 100 })) {
    if (question?.approval.status === 'pending')
      await calls.attempt('decide about a customer', () =>
        mandate.decide(requestId, { by: 'ana', verdict: 'approve' }),
      );
    if (draft?.status !== 'needs_reconciliation') continue;
    const claim = await store.claims.get(requestId);
    const isOver = claim === undefined || Date.parse(claim.time) + CALL_ARRIVES_MS <= Date.now();
    const { kind, payload } = draft.request.action;
    const hasRun = listCrmCalls(environment).some(({ by, tool }) => by === payload['by'] && kind.endsWith(`/${tool}`));
    if (!hasRun && !isOver) continue;
    const outcome = hasRun ? 'happened' : 'did_not_happen';
    await calls.attempt('reconcile', () => mandate.reconcile(requestId, { by: 'olga', outcome }));
  }
}

export function listCrmCalls({ folder, crm }: Environment): CrmCall[] {
  return [...readCrmCalls(folder), ...crm.calls];
}
