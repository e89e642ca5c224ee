import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client, type WorkflowHandle } from '@temporalio/client';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { CallWorld } from '../support/call-world.ts';
import { resetPoints } from '../support/resets.ts';
import { until } from '../support/until.ts';
import { createApplication } from './application.ts';

const RULES = `
approvers: [ana]
deny: [{ tool: [refund, tool], when: input.amount > 1000, because: it is too much }]
allow: [{ tool: [refund, keyed, tool], when: input.amount < 100 }, { tool: rehearse }]
ask: [{ tool: refund, editable: [amount] }]
`;
const [namespace, taskQueue] = ['default', randomUUID()];

let [world, client, folder, worker] = [] as unknown as [CallWorld, Client, string, ChildProcess];

function startWorker(): void {
  const settings = JSON.stringify({ address: inject('temporalAddress'), namespace, taskQueue });
  const env = { ...process.env, MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key };
  worker = spawn(process.execPath, ['worker.mjs', settings], { cwd: folder, env, stdio: 'inherit' });
}

beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
  client = new Client({ connection: world.mandate.client.connection, namespace });
  folder = await createApplication(fileURLToPath(new URL('fixtures', import.meta.url)));
  writeFileSync(join(folder, 'bank'), '');
  startWorker();
});
afterAll(async () => {
  worker.kill('SIGKILL');
  await world.stop();
  rmSync(folder, { recursive: true, force: true });
});

const refund = (amount: number, more = {}): unknown[] => ['refund', { amount, ...more }];

function start(steps: unknown[][], options = {}): Promise<WorkflowHandle> {
  return client.workflow.start('calls', { taskQueue, workflowId: randomUUID(), args: [steps, options] });
}

function paidBy({ workflowId }: WorkflowHandle): string[] {
  const lines = readFileSync(join(folder, 'bank'), 'utf8').split('\n');
  return lines.filter((line) => line.startsWith(workflowId)).map((line) => line.slice(workflowId.length + 1));
}

function askedBy({ workflowId }: WorkflowHandle): Promise<string> {
  const run = `session/support/${workflowId}`;
  return until('the request', async () => (await world.client.inbox({ run }))[0]?.requestId);
}

/** Returns the length of the history when the workflow has asked Mandate so often. */
function polled(handle: WorkflowHandle, times: number): Promise<number> {
  return until('the wait', async () => {
    const { raw, historyLength } = await handle.describe();
    const [pending] = raw.pendingActivities ?? [];
    return pending?.activityType?.name === 'refund.mandateWait' && (pending.attempt ?? 0) >= times && historyLength;
  });
}

async function approve(id: string, edits?: { amount: number }): Promise<void> {
  await world.client.decide(id, { by: 'ana', verdict: 'approve', ...(edits && { edits }) });
}

/** Replays a history with the plugin, in the application's folder. */
async function replay(handle: WorkflowHandle): Promise<string> {
  const program = `import { Client, Connection } from '@temporalio/client';
import { Worker } from '@temporalio/worker';
import { MandatePlugin } from 'mandate-tools/temporal';
const connection = await Connection.connect({ address: '${inject('temporalAddress')}' });
const history = await new Client({ connection }).workflow.getHandle('${handle.workflowId}').fetchHistory();
const plugins = [new MandatePlugin({ activities: [] })];
await Worker.runReplayHistory({ workflowsPath: process.cwd() + '/workflows.mjs', plugins }, history);
console.log('replayed');
process.exit();`;
  writeFileSync(join(folder, `${handle.workflowId}.mjs`), program);
  return (await execa(process.execPath, [`${handle.workflowId}.mjs`], { cwd: folder })).stdout;
}

describe.concurrent('an activity', () => {
  it.for([{}, { isLocal: true }, { continuesAfter: 1 }])('runs each time that it is scheduled: %j', async (options) => {
    const handle = await start([refund(5), refund(5), refund(5)], options);

    expect([await handle.result(), paidBy(handle)]).toEqual([
      [5, 5, 5],
      ['5', '5', '5'],
    ]);
  });

  it('fails once with a denial or its own error, and keeps a second argument', async () => {
    const rehearse = ['rehearse', { amount: 5 }, { dryRun: true }];
    const handle = await start([
      refund(9_000),
      refund(5, { fault: 'declined' }),
      rehearse,
      ['tool', { amount: 9_000 }],
    ]);

    expect(await handle.result()).toMatchObject([
      { failure: 'Mandate.denied', message: expect.stringContaining('it is too much') },
      { failure: 'CardDeclined' },
      'dry run',
      expect.stringContaining('it is too much'),
    ]);
    expect(paidBy(handle)).toEqual([]);
  });

  it('runs once for a key, in all workflows', async () => {
    const step = ['keyed', { amount: 5, order: randomUUID() }];
    const handles = await Promise.all([start([step, step]), start([step])]);

    expect(await Promise.all(handles.map((each) => each.result()))).toEqual([[5, 5], [5]]);
    expect(handles.flatMap(paidBy)).toEqual(['5']);
  });

  it('waits without a growing history, runs with the edit, and replays', async () => {
    const handle = await start([refund(250)]);
    expect(await polled(handle, 2)).toBe(await polled(handle, 4));
    await approve(await askedBy(handle), { amount: 200 });

    expect([await handle.result(), paidBy(handle)]).toEqual([[200], ['200']]);
    expect(await replay(handle)).toContain('replayed');
  });

  it('from before the plugin replays with it', async () => {
    const args = [[['governed', { amount: 5 }]]];
    const handle = await client.workflow.start('calls', {
      taskQueue: `${taskQueue}-bare`,
      workflowId: randomUUID(),
      args,
    });
    await handle.result();

    expect([paidBy(handle), await replay(handle)]).toEqual([['5'], expect.stringContaining('replayed')]);
  });

  it('fails after a rejection', async () => {
    const handle = await start([refund(250)]);
    await world.client.decide(await askedBy(handle), { by: 'ana', verdict: 'reject', reason: 'It was delivered.' });

    expect([await handle.result(), paidBy(handle)]).toMatchObject([[{ failure: 'Mandate.rejected' }], []]);
  });

  it('withdraws its request if the workflow is cancelled', async () => {
    const handle = await start([refund(250)]);
    const id = await askedBy(handle);
    await polled(handle, 2);
    await handle.cancel();

    await expect(handle.result()).rejects.toMatchObject({ cause: { name: 'CancelledFailure' } });
    await until('the withdrawal', async () => (await world.client.request(id)).status === 'cancelled');
    expect(paidBy(handle)).toEqual([]);
  });

  it('is not repeated after a reset', async () => {
    const handle = await start([refund(5), refund(250)]);
    await approve(await askedBy(handle));
    await handle.result();
    const { runId } = await client.workflowService.resetWorkflowExecution({
      namespace,
      workflowExecution: { workflowId: handle.workflowId },
      workflowTaskFinishEventId: (await resetPoints(handle))[0] as never,
      requestId: randomUUID(),
    });

    expect(await client.workflow.getHandle(handle.workflowId, runId).result()).toEqual([5, 250]);
    expect(paidBy(handle)).toEqual(['5', '250']);
  });

  it.for([
    ['is terminated', true, 'failed'],
    ['goes on', false, '250'],
  ] as const)('that waits in govern pays only if its workflow is open: it %s', async ([, isTerminated, paid]) => {
    const handle = await start([['governed', { amount: 250 }]]);
    const id = await askedBy(handle);
    if (isTerminated) await handle.terminate();
    await approve(id);

    expect(await until('the end of the call', () => paidBy(handle)[0])).toBe(paid);
  });
});

it('names the cause if a workflow calls govern', async () => {
  const result = await client.workflow.execute('callsGovern', { taskQueue, workflowId: randomUUID() });

  expect(result).toContain('cannot run in a Temporal workflow');
});

it('waits without a growing history while its agent is paused', async () => {
  const agent = { scope: 'agent', agent: 'support' } as const;
  const order = { by: 'ana', reason: 'a drill', time: new Date().toISOString() };
  await world.mandate.store.pauses.pause(agent, order);
  const handle = await start([refund(5)]);
  const lengths = [await polled(handle, 2), await polled(handle, 4)];
  await world.mandate.store.pauses.resume(agent, order);

  expect([lengths[1], await handle.result(), paidBy(handle)]).toEqual([lengths[0], [5], ['5']]);
});

it('waits while Mandate is down', async () => {
  await world.stopServer();
  const handle = await start([refund(5)], { seconds: 8 });
  await polled(handle, 2);
  await world.startServer();

  expect([await handle.result(), paidBy(handle)]).toEqual([[5], ['5']]);
});

it('does not pay again after a kill, and goes on when the outcome is settled', async () => {
  const handle = await start([refund(5, { fault: 'kill' }), refund(6)], { seconds: 8 });
  await until('the kill', () => worker.signalCode !== null);
  startWorker();
  await polled(handle, 2);
  const call = { session: handle.workflowId, tool: 'refund', input: { amount: 5, fault: 'kill' }, attempt: undefined };
  const id = await until('the unknown outcome', async () => {
    const answer = await world.call(call);
    return answer.status === 'unknown' && answer.id;
  });
  await world.report(id, { outcome: 'happened', result: 5 });

  expect([await handle.result(), paidBy(handle)]).toEqual([
    [5, 6],
    ['5', '6'],
  ]);
});
