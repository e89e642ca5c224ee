import { execa } from 'execa';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import type { RunReport, RunRequest } from '../../src/contract/run/run.ts';
import { aDispatch, startDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { PlainRun } from '../support/plain-run.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { until } from '../support/until.ts';

// Nothing of Mandate's own client is used here: names as strings, inputs as data, as any other program has them.

let mandate: Mandate;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

function temporal(...args: string[]): Promise<unknown> {
  return execa(inject('temporalBinary'), [...args, '--address', mandate.address, '--namespace', mandate.namespace]);
}

const RUN: RunRequest = {
  requester: 'gus',
  pipeline: {
    name: 'ask-people',
    stages: [{ kind: 'gate', name: 'ask', approval: { approvers: [{ id: 'ana' }] } }],
  },
};

interface Row {
  readonly requestId: string;
  readonly workflowId: string;
}

it('any Temporal client starts a governed run, reads who waits, and approves its gate', async () => {
  const { workflow, activity } = mandate.client;
  const run = await workflow.start('governedRun', { taskQueue: 'mandate', workflowId: 'run/plain-1', args: [RUN] });

  const row = await until('a request', async () => {
    const [first] = (await activity.execute('readInbox', {
      id: `read/${Math.random()}`,
      taskQueue: 'mandate',
      args: [{ who: 'ana', run: 'plain-1', limit: 1 }],
      scheduleToCloseTimeout: '5 seconds',
    })) as Row[];
    return first;
  });
  await workflow.getHandle(row.workflowId).signal('approve', { by: 'ana', reason: 'why not' });

  expect((await run.result()) as RunReport).toMatchObject({
    runId: 'plain-1',
    status: 'completed',
    approvals: [{ requestId: row.requestId, status: 'approved', decisions: [{ by: 'ana', reason: 'why not' }] }],
  });
});

it('an action is approved from a shell with a bare name, and rejected with an answer', async () => {
  const [approved, rejected] = [aDispatch(`${receiver.url}/ok`), aDispatch(`${receiver.url}/ok`)];
  const handles = [await startDispatch(mandate.client, approved), await startDispatch(mandate.client, rejected)];
  const of = ({ draftId }: typeof approved): string[] => ['--workflow-id', `action/${draftId}`];

  const input = JSON.stringify({ by: 'ana', verdict: 'reject', reason: 'not from a shell' });
  await temporal('workflow', 'signal', ...of(approved), '--name', 'approve', '--input', '"ana"');
  await temporal('workflow', 'update', 'execute', ...of(rejected), '--name', 'decide', '--input', input);

  expect(await handles[0]?.result()).toMatchObject({ status: 'completed' });
  const error = 'Rejected by ana: not from a shell';
  expect(await handles[1]?.result()).toMatchObject({ status: 'rejected', error });
  expect([approved, rejected].map(({ draftId }) => receiver.count(draftId))).toEqual([1, 0]);
});

it('uses a second --input as the reason, and reports one that it cannot use', async () => {
  const run = await PlainRun.start(mandate.client, RUN);
  const { workflowId } = await run.waitForRequest();
  const signal = (name: string, second: string): Promise<unknown> =>
    temporal('workflow', 'signal', '--workflow-id', run.id, '--name', name, '--input', '"ana"', '--input', second);
  const args: [unknown, unknown] = [{ by: 'ana', verdict: 'approve' }, { edits: { amount: 5 } }];

  const answer = await mandate.client.workflow.getHandle(workflowId).executeUpdate('decide', { args });
  await signal('approve', '{"edits": {"amount": 5}}');
  await run.waitForDetails('approve (Invalid): The message has 2 arguments');
  await signal('reject', '"too expensive"');

  expect(answer).toMatchObject({ outcome: 'Invalid', message: expect.stringContaining('2 arguments') });
  const decisions = [{ by: 'ana', verdict: 'reject', reason: 'too expensive' }];
  expect(await run.result()).toMatchObject({ status: 'rejected', approvals: [{ decisions }] });
});

it('learns the faults of a run before it starts', async () => {
  const run = await mandate.client.workflow.start('governedRun', {
    taskQueue: 'mandate',
    workflowId: 'run/plain-2',
    args: [{ ...RUN, requester: '' }],
  });

  await expect(run.result()).rejects.toMatchObject({
    cause: { type: 'InvalidInput', message: expect.stringMatching(/requester/) },
  });
  expect(await mandate.recorded('plain-2')).toEqual([]);
});
