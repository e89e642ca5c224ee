import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../../../src/client.ts';
import { runWorkflowId } from '../../../src/contract/ids.ts';
import { castVote } from '../../support/cast-vote.ts';
import type { Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

const AT_ONCE = 100;

/** Sends invalid orders, and repeats those that the server refuses beyond the limit of a history. */
async function flood(mandate: Mandate, workflowId: string, signals: number): Promise<void> {
  const handle = mandate.client.workflow.getHandle(workflowId);
  for (let sent = 0; sent < signals;) {
    const some = Array.from({ length: AT_ONCE }, (_, index) => handle.signal('pause', { nobody: sent + index }));
    const taken = (await Promise.allSettled(some)).filter(({ status }) => status === 'fulfilled').length;
    sent += taken;
    if (taken < AT_ONCE) await sleep(1_000);
  }
}

/** Floods a run, waits until it has refused each signal, and approves it. */
export async function floodRun(mandate: Mandate, signals: number): Promise<{ status: string; recorded: number }> {
  const client = createMandate(mandate.client);
  const { runId } = await client.start(aRunRequest([aGate()]));
  const requestId = await until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId);
  await flood(mandate, runWorkflowId(runId), signals);
  await until(
    'all of them to be refused',
    async () => ((await mandate.store.runs.get(runId))?.refused ?? 0) >= signals,
    500,
  );
  await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

  const { status } = await client.result(runId);
  const refused = (await mandate.recorded(runId)).filter((type) => type === 'message.refused');
  return { status, recorded: refused.length };
}
