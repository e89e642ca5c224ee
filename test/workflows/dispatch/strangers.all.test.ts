import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TASK_QUEUES } from '../../../src/contract/ids.ts';
import type { Call } from '../../fixtures/foreign-workflows.ts';
import { aDispatch, becomes, outcomeOf, startDispatch } from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

const { worker: JUDGES, executor: EXECUTES } = TASK_QUEUES;

let mandate: Mandate;
let receiver: Receiver;
let stop: () => Promise<void>;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  const { code } = await bundleWorkflowCode({
    workflowsPath: fileURLToPath(new URL('../../fixtures/foreign-workflows.ts', import.meta.url)),
    logger: new DefaultLogger('ERROR'),
  });
  const connection = await NativeConnection.connect({ address: mandate.address });
  const { namespace } = mandate;
  const worker = await Worker.create({ connection, namespace, taskQueue: 'foreign', workflowBundle: { code } });
  const running = worker.run();
  stop = async () => {
    worker.shutdown();
    await running;
    await connection.close();
  };
});
afterAll(async () => {
  await stop();
  await mandate.stop();
  await receiver.close();
});

/** Calls an activity from a workflow of another worker and returns its answer. */
function call(its: Call, workflow: string, workflowId: string): Promise<unknown> {
  return mandate.client.workflow.execute(workflow, { taskQueue: 'foreign', workflowId, args: [its] });
}

const CALLS: readonly Call[] = [
  { taskQueue: JUDGES, activity: 'open', input: { kind: 'action', given: {}, execution: 'x' } },
  { taskQueue: JUDGES, activity: 'judge', input: { seen: 0, messages: [] } },
  { taskQueue: JUDGES, activity: 'settle', input: { payload: { by: 'mal', outcome: 'did_not_happen' } } },
  { taskQueue: JUDGES, activity: 'openRun', input: { given: {}, execution: 'x' } },
  { taskQueue: JUDGES, activity: 'judgeRun', input: { messages: [], atWork: [] } },
  { taskQueue: JUDGES, activity: 'passDecisions', input: { signals: [], earlierDecisions: 0 } },
  { taskQueue: EXECUTES, activity: 'carryOut', input: { seen: 0 } },
  { taskQueue: EXECUTES, activity: 'lookUp', input: { seen: 0, error: 'x' } },
];

describe("a client with its own worker in Mandate's namespace", () => {
  it.each(CALLS)('is refused $activity where no workflow calls it', async ({ taskQueue, activity, input }) => {
    const alone = (): Promise<unknown> =>
      mandate.client.activity.execute(activity, {
        id: randomUUID(),
        taskQueue,
        args: [input],
        startToCloseTimeout: '30 seconds',
        retry: { maximumAttempts: 1 },
      });

    await expect(alone()).rejects.toMatchObject({
      cause: { message: expect.stringContaining(`Only Mandate's own workflows can call the activity ${activity}.`) },
    });
  });

  it('cannot have an unapproved action executed, whatever id its workflow has', async () => {
    const request = aDispatch(`${receiver.url}/ok`);
    const handle = await startDispatch(mandate.client, request);
    await becomes(handle, 'pending');
    const carryOut = { taskQueue: EXECUTES, activity: 'carryOut', input: { seen: 0 } };

    const beside = await call(carryOut, 'action', `approval/${request.draftId}`);
    await handle.terminate('to take its place');
    const instead = await call(carryOut, 'action', handle.workflowId);

    for (const held of [beside, instead]) expect(held).toMatchObject({ next: { do: 'wait' } });
    expect(receiver.count(request.draftId)).toBe(0);
    expect(await outcomeOf(handle)).toMatchObject({ status: 'pending' });
  });

  it('decides nothing in the name of the workflow that a request belongs to', async () => {
    const request = aDispatch(`${receiver.url}/ok`);
    const handle = await startDispatch(mandate.client, request);
    await becomes(handle, 'pending');
    const messages = [{ kind: 'approve', payload: 'ana', atMs: 0 }];
    const judge = { taskQueue: JUDGES, activity: 'judge', input: { seen: 1, messages } };

    const judged = call(judge, 'action', `approval/${request.draftId}`);

    await expect(judged).rejects.toMatchObject({
      cause: {
        cause: {
          message: expect.stringMatching(/cannot change request .*\. Use the workflow of this request: action\//),
        },
      },
    });
    expect(await outcomeOf(handle)).toMatchObject({ status: 'pending' });
  });
});
