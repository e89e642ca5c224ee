import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { newId } from '../../src/lib/new-id.ts';
import { readPayload } from '../../src/lib/read-payload.ts';
import { aRequest } from '../support/ask.ts';
import { runCronTwice, startCron, waitForNextExecution, type Execution } from '../support/cron.ts';
import { aDispatch } from '../support/dispatches.ts';
import { startImpatientServer, type OwnServer } from '../support/impatient-server.ts';
import { openMandate, type Mandate } from '../support/open-mandate.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { PlainRun } from '../support/plain-run.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { reset, resetPoints } from '../support/resets.ts';
import { until } from '../support/until.ts';

const CONTINUES_AT = 60;
const REFUSAL = {
  message: expect.stringContaining('use a Temporal schedule'),
  applicationFailureInfo: { type: 'InvalidInput', nonRetryable: true },
};

let server: OwnServer;
let receiver: Receiver;
let mandate: Mandate;
beforeAll(async () => {
  server = await startImpatientServer(inject('temporalBinary'), CONTINUES_AT);
  receiver = await startReceiver();
  const temporal = { address: server.address, namespace: 'default', bundle: inject('workflowBundle') };
  mandate = await openMandate(temporal, { env: receiver.env });
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
  await server.stop();
});

describe.concurrent("with Temporal's cron option", () => {
  it('a run completes once, and then fails', async () => {
    const args = [aRunRequest([aGate({ timeoutSeconds: 1, onTimeout: 'approve' })])];

    const [first, second] = await runCronTwice(mandate.client, 'governedRun', { workflowId: randomUUID(), args });

    expect(await readEnd(first)).toMatchObject({ status: 'completed' });
    expect(await readEnd(second)).toMatchObject(REFUSAL);
  });

  it('a request ends once, and then fails', async () => {
    const options = { workflowId: `approval/${newId()}`, args: [aRequest({ timeoutSeconds: 1 })] };

    const [first, second] = await runCronTwice(mandate.client, 'approval', options);

    expect(await readEnd(first)).toMatchObject({ status: 'expired' });
    expect(await readEnd(second)).toMatchObject(REFUSAL);
  });

  it('an action is executed once, and then fails', async () => {
    const input = aDispatch(`${receiver.url}/ok`, { approval: 'none' });
    const options = { workflowId: `action/${input.draftId}`, args: [input] };

    const [first, second] = await runCronTwice(mandate.client, 'action', options);

    expect(await readEnd(first)).toMatchObject({ status: 'completed' });
    expect(await readEnd(second)).toMatchObject(REFUSAL);
    expect(receiver.count(input.draftId)).toBe(1);
  });

  it.each(['agentRun', 'reply'])('the internal workflow %s fails the second time too', async (type) => {
    const [, second] = await runCronTwice(mandate.client, type, { workflowId: randomUUID(), args: [{}] });

    expect(await readEnd(second)).toMatchObject(REFUSAL);
  });

  it('the first execution can be reset', async () => {
    const first = await startCron(mandate.client, 'governedRun', aWaitingRun());
    const run = new PlainRun(mandate.client.workflow.getHandle(first.workflowId));
    await waitForGate(first.workflowId);
    const [point = 0] = await resetPoints(first);

    await reset(mandate, first, first.runId, point);

    expect(await approveGate(run)).toBe('completed');
  });

  it('the first execution can be retried', async () => {
    const options = { ...aWaitingRun(), workflowRunTimeout: 8_000, retry: { initialInterval: 100 } };
    const first = await startCron(mandate.client, 'governedRun', options);

    await waitForNextExecution(mandate.client, first);

    expect(await approveGate(new PlainRun(mandate.client.workflow.getHandle(first.workflowId)))).toBe('completed');
  });

  it('the first execution can continue as new', async () => {
    const first = await startCron(mandate.client, 'governedRun', aWaitingRun());
    const run = new PlainRun(mandate.client.workflow.getHandle(first.workflowId));
    await waitForGate(first.workflowId);

    await Promise.all(Array.from({ length: CONTINUES_AT }, () => run.signal('goOn')));
    await waitForNextExecution(mandate.client, first);

    expect(await approveGate(run)).toBe('completed');
  });
});

/** Returns the result or the failure. A handle's `result()` only tells that a cron workflow has continued. */
async function readEnd(execution: Execution): Promise<unknown> {
  const last = (await execution.fetchHistory()).events?.at(-1);
  const result = last?.workflowExecutionCompletedEventAttributes?.result?.payloads?.[0];
  return last?.workflowExecutionFailedEventAttributes?.failure ?? readPayload(mandate.client, result);
}

function aWaitingRun(): { workflowId: string; args: unknown[] } {
  return { workflowId: randomUUID(), args: [aRunRequest([aGate()])] };
}

function waitForGate(run: string): Promise<string> {
  return until('the gate', async () => (await mandate.store.requests.listStates({ run, limit: 1 }))[0]?.requestId);
}

/** Returns the status with which the run ends. */
async function approveGate(run: PlainRun): Promise<string> {
  await run.signal('approve', { by: 'ana', requestId: await waitForGate(run.id) });
  const ended = await until('the end of the run', async () => {
    const record = await mandate.store.runs.getState(run.id);
    return record?.status !== 'running' && record;
  });
  // A workflow that has continued as new has lost its cron schedule, and has ended.
  await run.handle.terminate().catch(() => undefined);
  return ended.status;
}
