import { randomBytes } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { Client, type WorkflowHandle } from '@temporalio/client';
import type { PayloadCodec } from '@temporalio/common';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createPersonalToken } from '../../../src/activities/approval/decision-proof.ts';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { createDataConverter, createMandate, proveOrder } from '../../../src/client.ts';
import { createApiAccessProof } from '../../../src/client/prove-order.ts';
import { getGrpcCode } from '../../../src/lib/grpc-status.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import { requirePayloadKeys } from '../../../src/worker/require-keys.ts';
import { openCli, type Cli } from '../../cli/support/mandate-cli.ts';
import { aRequest } from '../../support/ask.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let cli: Cli;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'] });
  cli = await openCli({
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
    MANDATE_DATA: mandate.folder,
    MANDATE_TRUST_NAMESPACE: 'yes',
  });
});
afterAll(async () => {
  await cli.remove();
  await mandate.stop();
});

// gRPC's DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED and UNAVAILABLE.
const TRANSIENT_CODES = [4, 8, 14];
const INPUT = aRunRequest([aGate()]);

function start(workflowId: string, client = mandate.client, memo = {}): Promise<WorkflowHandle> {
  return client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId, args: [INPUT], memo });
}

async function waitForRequest(run: string): Promise<string> {
  return (await until('the request', async () => (await mandate.store.requests.listInbox({ run, limit: 1 }))[0]))
    .requestId;
}

/** Later test files share the namespace, and a memo that their clients can't decode fails their lists. */
async function deleteWorkflows(ids: readonly string[]): Promise<void> {
  const { client, namespace } = mandate;
  for (const workflowId of ids)
    await client.workflowService.deleteWorkflowExecution({ namespace, workflowExecution: { workflowId } });
  const query = `WorkflowId IN (${ids.map((id) => JSON.stringify(id)).join(', ')})`;
  await until('their deletion', async () => (await client.workflow.count(query)).count === 0);
}

/** Sweeps until a run has ended, and returns the sweep's errors. */
async function sweepUntilEnded(runId: string): Promise<unknown[]> {
  const troubles: unknown[] = [];
  const { client, store } = mandate;
  // A busy server may time out or throttle a list, which the next sweep makes up for.
  const isTransient = (trouble: unknown): boolean => TRANSIENT_CODES.includes(getGrpcCode(trouble) ?? 0);
  const onTrouble = (trouble: unknown): unknown => isTransient(trouble) || troubles.push(trouble);
  const sweep = startEndingOrphanedWork({ workflows: client.workflow, store, everyMs: 300, onTrouble });
  await until('the end', async () => troubles.length > 0 || (await store.runs.get(runId))?.endedAt);
  await sweep.stop();
  return troubles;
}

describe('the id of a run', () => {
  it.each(['order-17', 'shop/order 18?'])('can be %s for the commands and the library', async (id) => {
    const run = await start(id);
    await waitForRequest(id);

    const paused = await cli.json(['pause', id]);
    const resumed = await cli.json(['resume', id]);
    const cancelled = await cli.json(['cancel', id]);
    const report = await createMandate(mandate.client).result(id);
    const again = await cli.json(['cancel', id]);

    expect([paused, resumed, cancelled]).toMatchObject([1, 2, 3].map(() => ({ outcome: 'accepted' })));
    expect(report).toEqual(await run.result());
    expect(again).toMatchObject({ outcome: 'AlreadyEnded', status: 'cancelled' });
    expect(await cli.json(['report', id])).toMatchObject({ runId: id, status: 'cancelled' });
  });

  it('can have slashes and spaces for the page and the API', async () => {
    const id = 'shop/order 19%';
    const path = `/runs/${encodeURIComponent(id)}`;
    const page = new PageWorld(mandate.store, { mandate: createMandate(mandate.client) });
    await page.people('olga');
    const cookie = await page.signIn('olga');
    const { token, ...key } = createPersonalToken();
    const [time, expiresAt] = [new Date().toISOString(), new Date(Date.now() + 3_600_000).toISOString()];
    await mandate.store.tokens.issueToActivePerson(
      { ...key, principal: 'olga', label: '', expiresAt },
      { by: 'root', time },
    );
    const run = await start(id);
    await waitForRequest(id);

    const paused = await page.app.request(`/api${path}/orders`, {
      method: 'POST',
      headers: { authorization: `Bearer ${createApiAccessProof(token)}`, 'content-type': 'application/json' },
      body: JSON.stringify(proveOrder(token, id, { order: 'pause' })),
    });
    const shown = await page.get(path, cookie);
    const form = /name="form" value="([^"]*)"/.exec(await shown.text())?.[1] ?? '';
    const cancelled = await page.send(path, { form, order: 'cancel' }, cookie);

    expect(await paused.json()).toMatchObject({
      outcome: 'accepted',
      message: expect.stringContaining("mandate resume 'shop/order 19%'"),
    });
    expect(shown.status).toBe(200);
    expect(cancelled.headers.get('location')).toEqual(path);
    expect(await run.result()).toMatchObject({ status: 'cancelled' });
    expect((await page.get(`${path}/report`, cookie)).status).toBe(200);
  });

  it('can come from a schedule that Mandate did not create', async () => {
    const action = { workflowType: 'governedRun', workflowId: 'nightly', taskQueue: 'mandate', args: [INPUT] };
    const options = { scheduleId: 'nightly', spec: {}, action: { type: 'startWorkflow', ...action } } as const;
    const schedule = await mandate.client.schedule.create({ ...options, state: { triggerImmediately: true } });
    onTestFinished(() => schedule.delete());
    const [{ runId } = { runId: '' }] = await until('the run', async () => {
      const runs = await mandate.store.runs.listRuns({ limit: 1, search: 'nightly-' });
      return runs.length > 0 && runs;
    });

    expect(await cli.json(['cancel', runId])).toMatchObject({ outcome: 'accepted' });
  });

  it.each([
    ['first', 'first', 'run/first'],
    ['second', 'run/second', 'second'],
  ])('%s stays with %s when %s is started too', async (id, owner, other) => {
    const client = createMandate(mandate.client);
    const run = await start(owner);
    await waitForRequest(id);

    await expect((await start(other)).result()).rejects.toMatchObject({
      cause: { message: expect.stringContaining('already exists') },
    });

    expect(await cli.json(['cancel', id])).toMatchObject({ outcome: 'accepted' });
    expect(await client.result(id)).toEqual(await run.result());
  });

  it('keeps its report when it is started again', async () => {
    const client = createMandate(mandate.client);
    await start('twice');
    await castVote(client, await waitForRequest('twice'), { verdict: 'approve', by: 'ana' });
    const { stages, endedAt } = await client.result('twice');

    await start('twice');
    expect(await mandate.client.workflow.getHandle('twice').result()).toMatchObject({ stages, endedAt });
    const other = { taskQueue: 'mandate', workflowId: 'twice', args: [{ ...INPUT, requester: 'eve' }] };
    await expect(mandate.client.workflow.execute('governedRun', other)).rejects.toMatchObject({
      cause: { type: 'InvalidInput' },
    });

    await expect(client.start(INPUT, { runId: 'twice' })).rejects.toMatchObject({ type: 'InvalidInput' });
    expect(await client.result('twice')).toMatchObject({ status: 'completed' });
  });

  it('is swept although a request has the same id', async () => {
    await createMandate(mandate.client).ask(aRequest(), { requestId: 'same-same-same-same-same' });
    const run = await start('same-same-same-same-same');
    await waitForRequest(run.workflowId);

    await run.terminate();

    expect(await sweepUntilEnded(run.workflowId)).toEqual([]);
  });

  it.each(['approval/x', 'agent/x/y', 'run/session/x', 'trust/x', 'operators', 'run/principals'])(
    'cannot be that of the workflow %s',
    async (workflowId) => {
      await expect((await start(workflowId)).result()).rejects.toMatchObject({
        cause: { type: 'InvalidInput', message: expect.stringContaining('is reserved') },
      });
    },
  );
});

describe('a client with a codec of its own', () => {
  const gzip = (minBytes: number): PayloadCodec => ({
    encode: async (payloads) =>
      payloads.map((each) =>
        (each.data?.length ?? 0) < minBytes
          ? each
          : { metadata: { encoding: Buffer.from('binary/gzip') }, data: gzipSync(each.data ?? '') },
      ),
    decode: async (payloads) =>
      payloads.map((each) =>
        String(each.metadata?.['encoding']) === 'binary/gzip'
          ? { metadata: { encoding: Buffer.from('json/plain') }, data: gunzipSync(each.data ?? '') }
          : each,
      ),
  });
  const connect = (dataConverter: object): Client =>
    new Client({ connection: mandate.client.connection, namespace: mandate.namespace, dataConverter });

  it.each([
    ['governedRun', 'zipped'],
    ['approval', 'approval/zipped'],
    ['action', 'action/zipped'],
  ])('reads the name of its encoding in the failure of %s', async (type, workflowId) => {
    const client = connect({ payloadCodecs: [gzip(0)] });

    const result = client.workflow.execute(type, { taskQueue: 'mandate', workflowId, args: [INPUT] });

    await expect(result).rejects.toMatchObject({
      cause: { type: 'InvalidInput', message: expect.stringContaining('unknown encoding "binary/gzip"') },
    });
  });

  it('stops no decision, sweep or comparison with Temporal by an unreadable memo', async () => {
    const client = connect({ payloadCodecs: [gzip(2_000)] });
    const memo = { note: 'x'.repeat(2_000) };
    const [ended, terminated] = [await start('memo-1', client, memo), await start('memo-2', client, memo)];
    onTestFinished(() => deleteWorkflows(['memo-1', 'memo-2']));
    await waitForRequest('memo-2');
    await castVote(createMandate(mandate.client), await waitForRequest('memo-1'), { verdict: 'approve', by: 'ana' });
    await ended.result();
    await terminated.terminate();
    const query = 'WorkflowId = "memo-1" AND ExecutionStatus = "Completed"';
    await until('the list', async () => (await client.workflow.count(query)).count > 0);

    await guardAgainstLoss({ workflows: mandate.client.workflow, store: mandate.store });

    expect(await sweepUntilEnded('memo-2')).toEqual([]);
  });

  it('causes only a warning that names its key', async () => {
    const foreign = await start('foreign', connect(createDataConverter(`theirs:${randomBytes(32).toString('hex')}`)));
    onTestFinished(async () => void (await foreign.terminate()));
    const warnings: string[] = [];

    await until('the warning', async () => {
      await requirePayloadKeys(mandate.client.workflow, (line) => warnings.push(line));
      return warnings.length > 0;
    });
    await start('after-foreign');

    expect(warnings).toEqual([expect.stringMatching(/^The workflow foreign cannot be read.* key "theirs"/)]);
    await waitForRequest('after-foreign');
  });
});

it("shows the outcome of a run in Temporal's list", async () => {
  const run = await start('listed');
  const decision = { verdict: 'reject', by: 'ana', reason: 'no' } as const;
  await castVote(createMandate(mandate.client), await waitForRequest('listed'), decision);

  expect(await run.result()).toMatchObject({ runId: 'listed', status: 'rejected' });
  expect((await run.describe()).memo).toMatchObject({ status: 'rejected' });
  const query = 'MandateStatus = "rejected" AND WorkflowId = "listed"';
  await until('the list', async () => (await mandate.client.workflow.count(query)).count > 0);
});
