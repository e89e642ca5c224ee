import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { runWorkflowId } from '../../../src/contract/ids.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

// Twice as many as the server accepts for one execution.
const SIGNALS = 20_000;
const AT_ONCE = 100;

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

/** Sends invalid orders, and repeats those that the server refuses beyond the limit of a history. */
async function flood(workflowId: string): Promise<void> {
  const handle = mandate.client.workflow.getHandle(workflowId);
  for (let sent = 0; sent < SIGNALS;) {
    const some = Array.from({ length: AT_ONCE }, (_, index) => handle.signal('pause', { nobody: sent + index }));
    const taken = (await Promise.allSettled(some)).filter(({ status }) => status === 'fulfilled').length;
    sent += taken;
    if (taken < AT_ONCE) await sleep(1_000);
  }
}

it('a run that gets 20,000 signals takes them all, records few, and can be decided', async () => {
  const { runId } = await client.start(aRunRequest([aGate()]));
  const requestId = await until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId);
  await flood(runWorkflowId(runId));
  await until(
    'all of them to be refused',
    async () => ((await mandate.store.runs.get(runId))?.refused ?? 0) >= SIGNALS,
    500,
  );
  await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

  expect((await client.result(runId)).status).toBe('completed');
  const refused = (await mandate.recorded(runId)).filter((type) => type === 'message.refused');
  expect(refused).toHaveLength(200);
});
