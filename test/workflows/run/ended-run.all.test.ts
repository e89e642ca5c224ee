import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  Client as TemporalClient,
  Connection,
  QueryRejectedError,
  ServiceError,
  type WorkflowHandle,
} from '@temporalio/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { hasRunEnded } from '../../../src/activities/ended-run.ts';
import { createTaskGate } from '../../../src/integrations/calls/hook/create-task-gate.ts';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { runWorkflowId, TASK_QUEUES } from '../../../src/contract/ids.ts';
import { createCallsOn } from '../../support/call-deps.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startCutProxy } from '../../support/cut-proxy.ts';
import { aDispatch, startDispatch } from '../../support/dispatches.ts';
import { writeFiles } from '../../support/git-world.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { reset, resetPoints } from '../../support/resets.ts';
import { startScriptedTask, type ScriptedTask } from '../../support/scripted-task.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

const APPROVAL = { by: 'ana', verdict: 'approve' } as const;

let mandate: Mandate;
let client: Client;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  client = createMandate(mandate.client);
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

const workflowOf = (runId: string): WorkflowHandle => mandate.client.workflow.getHandle(runWorkflowId(runId));

/** Starts a run, and waits for its only request. */
async function startWaiting(stage: Parameters<typeof aRunRequest>[0][number]) {
  const { runId } = await client.start(aRunRequest([stage]));
  const { requestId } = await until('the request', async () => (await client.inbox({ run: runId }))[0]);
  return { runId, requestId };
}

function startRefund() {
  const { action } = aDispatch(`${receiver.url}/ok`);
  const actions = [{ kind: action.kind, approval: { approvers: [{ id: 'ana' }] } }];
  return startWaiting(anAgentStage([aProposal({ action }), 'answer', DONE], { actions }));
}

const endOf = (requestId: string) =>
  until('the end of the action', async () => {
    const { draft } = (await mandate.store.requests.get(requestId))?.state ?? {};
    return (draft?.status === 'cancelled' || draft?.status === 'completed') && draft;
  });

it('a terminated run still lists its cancelled request, unless the query refuses closed workflows', async () => {
  const { runId, requestId } = await startWaiting(aGate());
  const run = workflowOf(runId);
  await until('the open request', async () => (await run.query<unknown[]>('openRequests')).length === 1);

  await run.terminate();
  await until('the cancellation', async () => (await client.inbox({ run: runId })).length === 0);

  expect(await run.query('openRequests')).toMatchObject([{ requestId }]);
  const {
    connection,
    options: { namespace },
  } = mandate.client;
  const strict = new TemporalClient({ connection, namespace, workflow: { queryRejectCondition: 'NOT_OPEN' } });
  await expect(strict.workflow.getHandle(run.workflowId).query('openRequests')).rejects.toThrow(QueryRejectedError);
});

describe('an approved action', () => {
  it('is cancelled if its run was terminated while the workers were down', async () => {
    const { runId, requestId } = await startRefund();
    await mandate.rest(['executor']);
    await castVote(client, requestId, APPROVAL);
    // Only the worker sweeps.
    await until('the start of the activity', async () => {
      const { raw } = await mandate.client.workflow.getHandle(`action/${requestId}`).describe();
      return raw.pendingActivities?.some(({ activityType }) => activityType?.name === 'carryOut');
    });
    await mandate.rest(['worker']);
    onTestFinished(() => mandate.work());

    await workflowOf(runId).terminate();
    await mandate.work(['executor']);

    expect(await endOf(requestId)).toMatchObject({ status: 'cancelled', error: expect.stringContaining(runId) });
    expect(receiver.count(requestId)).toBe(0);
    expect(await mandate.store.claims.get(requestId)).toBeUndefined();
  });

  it('is executed after its run was reset', async () => {
    const { runId, requestId } = await startRefund();
    const run = workflowOf(runId);
    const [point = 0] = await resetPoints(run);
    await reset(mandate, run, (await run.describe()).runId, point);

    await castVote(client, requestId, APPROVAL);

    expect(await endOf(requestId)).toMatchObject({ status: 'completed' });
    expect(receiver.count(requestId)).toBe(1);
  });

  it('is executed if it stands alone and only names a run that has ended', async () => {
    const { runId } = await startWaiting(aGate());
    await workflowOf(runId).terminate();

    const handle = await startDispatch(
      mandate.client,
      aDispatch(`${receiver.url}/ok`, { run: runId, approval: 'none' }),
    );

    expect(await handle.result()).toMatchObject({ status: 'completed' });
  });
});

it('counts a run as ended before any worker has noticed', async () => {
  const [cancelled, replaced, open] = await Promise.all([1, 2, 3].map(async () => (await startWaiting(aGate())).runId));
  await mandate.rest(['worker']);
  onTestFinished(() => mandate.work());

  await workflowOf(cancelled!).cancel();
  await workflowOf(replaced!).terminate();
  await mandate.client.workflow.start('governedRun', {
    workflowId: runWorkflowId(replaced!),
    taskQueue: TASK_QUEUES.worker,
    args: [aRunRequest([aGate()])],
  });

  const deps = { workflows: mandate.client.workflow, store: mandate.store };
  const ended = await Promise.all([cancelled, replaced, open].map((runId) => hasRunEnded(runId!, deps)));
  expect(ended).toEqual([true, true, false]);
});

describe('a call of a task', () => {
  const file = (task: ScriptedTask, name: string): string => join(task.folder, '..', name);

  /** The worker's sweep may happen to stop the client before it gets its answer. */
  const waitForAnswer = (task: ScriptedTask) =>
    until('the answer', async () => {
      const { endedAt } = await client.show(task.runId);
      return existsSync(file(task, 'answered')) || endedAt !== undefined;
    });

  /** The client makes its call once the file `go` exists. It writes `ran` if the call may run, and then `answered`. */
  async function startTask(command: string): Promise<ScriptedTask> {
    const call = `{"session_id":"%s","cwd":"%s","tool_name":"Bash","tool_input":{"command":"${command}"}}`;
    const script = `touch "$here/started"
      until [ -e "$here/go" ]; do sleep 0.05; done
      printf '${call}' "$$" "$PWD" | sh ../home/hook.sh | grep -q deny || touch "$here/ran"
      touch "$here/answered"
      say Done`;
    const prepare = (folder: string) =>
      writeFiles(folder, { 'mandate.rules.yaml': withVersion('ask: [make deploy]\n') });
    const task = await startScriptedTask(mandate, [script], { prepare });
    await until('the client', () => existsSync(file(task, 'started')));
    return task;
  }

  it('is refused after the run was terminated, although the rules allow it', async () => {
    const task = await startTask('make build');

    await workflowOf(task.runId).terminate();
    writeFileSync(file(task, 'go'), '');

    await waitForAnswer(task);
    expect(existsSync(file(task, 'ran'))).toBe(false);
  });

  it('is refused if it is approved after the run was terminated', async () => {
    const task = await startTask('make deploy');
    writeFileSync(file(task, 'go'), '');
    const { requestId } = await task.nextRequest();

    await workflowOf(task.runId).terminate();
    await client.decide(requestId, APPROVAL);

    await waitForAnswer(task);
    expect(existsSync(file(task, 'ran'))).toBe(false);
    expect(await mandate.store.claims.get(requestId)).toBeUndefined();
  });

  it('waits while Temporal is unreachable', async () => {
    const { runId } = await startWaiting(aGate());
    const proxy = await startCutProxy(mandate.address);
    const connection = await Connection.connect({ address: proxy.address, interceptors: [] });
    onTestFinished(() => connection.close().then(() => proxy.close()));
    const { store, namespace } = mandate;
    const workflows = new TemporalClient({ connection, namespace }).workflow;
    const errors: unknown[] = [];
    const gate = createTaskGate({
      calls: createCallsOn(mandate),
      store,
      hasRunEnded: (id) =>
        hasRunEnded(id, { workflows, store }).catch((error: unknown) => {
          errors.push(error);
          proxy.mend();
          throw error;
        }),
    });

    proxy.cut();

    expect(await gate.checkRun(runId, new AbortController().signal)).toBeUndefined();
    expect(errors[0]).toBeInstanceOf(ServiceError);
  });
});
