import { randomUUID } from 'node:crypto';
import { createMandate, proveDecision } from '../../../src/client.ts';
import type { RequestRow } from '../../../src/contract/request-table.ts';
import { streamRequestRows } from '../../../src/server/record/request-rows.ts';
import type { StoreLocation } from '../../../src/store/open.ts';
import { castVote } from '../../support/cast-vote.ts';
import { tokenFor } from '../../support/tokens.ts';
import { Offboarding } from '../../workflows/plan/offboarding.ts';
import type { Run } from '../../workflows/workflow-agent/world.ts';

/** An offboarding in which every decision needs a proof. */
export class AuditedOffboarding extends Offboarding {
  async openWithProofs(location?: StoreLocation): Promise<void> {
    const database = location !== undefined && 'url' in location ? { DATABASE_URL: location.url } : {};
    await this.open({ config: { operators: [{ id: 'gus' }] }, env: { MANDATE_TRUST_NAMESPACE: 'no', ...database } });
    for (const person of ['ana', 'fay']) await tokenFor(this.mandate.store, person);
    this.client = createMandate(this.mandate.client, { token: await tokenFor(this.mandate.store, 'gus') });
    await this.startWorker();
  }

  async approve(requestId: string, said: object = {}, by = 'ana'): Promise<void> {
    const { digest } = await this.client.request(requestId);
    const decision = { decisionId: randomUUID(), verdict: 'approve', digest, ...said } as const;
    await castVote(this.client, requestId, proveDecision(await tokenFor(this.mandate.store, by), requestId, decision));
  }
}

export async function finish(run: Run): Promise<void> {
  (await run.next()).finish();
  await run.result();
}

/** Returns a run's rows in the report, including any that count as allowed. */
export async function listRows({ mandate: { store } }: Offboarding, run: Run): Promise<RequestRow[]> {
  const ids = (await store.requests.listStates({ run: run.id, limit: 100 })).map(({ requestId }) => requestId);
  const rows: RequestRow[] = [];
  for await (const row of streamRequestRows({ includeAllowed: true }, store))
    if (ids.includes(row.requestId)) rows.push(row);
  return rows;
}
