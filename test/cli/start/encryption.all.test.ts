import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Client, type WorkflowHandle } from '@temporalio/client';
import { Context } from '@temporalio/activity';
import { ApplicationFailure, type DataConverter, type Payload } from '@temporalio/common';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createDataConverter as createToolsConverter } from '../../../packages/tools/encryption/index.ts';
import { readKeyId } from '../../../packages/tools/shared/encrypted.ts';
import { createDataConverter, createMandate } from '../../../src/client.ts';
import { requestIdOf } from '../../../src/contract/ids.ts';
import { KEYLESS_INPUT, KEYLESS_RESULT, UNPROVEN_INPUT } from '../../../src/contract/payload-origin.ts';
import { listWorkflows } from '../../../src/lib/read-workflows.ts';
import { createGuardedConverter } from '../../../src/temporal/guard-codec.ts';
import type { OpenRequest } from '../../../src/workflows/messages.ts';
import { until } from '../../support/until.ts';
import { MARKED, openLeaveServer, waitForRequest, type LeaveServer } from './leave-server.ts';

const EMPTY = { metadata: { encoding: Buffer.from('binary/null') } };
/** Lets a worker without the key work on what it can't read. */
const BLIND: DataConverter = {
  payloadCodecs: [
    {
      encode: async (payloads) => payloads,
      decode: async (payloads) => payloads.map((each) => (readKeyId(each) === undefined ? each : EMPTY)),
    },
  ],
};

let server: LeaveServer;
let keyed: Client;
let dataConverter: DataConverter;

beforeAll(async () => {
  server = await openLeaveServer();
  keyed = await server.connectWithKey();
  dataConverter = createDataConverter(await server.printKeys());
});
afterAll(() => server.remove());

async function planLeave(): Promise<{ run: WorkflowHandle; request: OpenRequest }> {
  const run = await server.startRun('leave');
  return { run, request: await server.withWorker({ taskQueue: 'agents', dataConverter }, () => waitForRequest(run)) };
}

async function approve(run: WorkflowHandle, request: OpenRequest): Promise<void> {
  const { verdict: _verdict, ...decision } = server.prove(request);
  await run.signal('approve', { ...decision, requestId: request.requestId });
}

function waitForRefusal(worker: string): Promise<boolean> {
  return until('the refusal', async () => {
    for await (const { type, body } of createMandate(keyed).ledger({ run: 'operators' }))
      if (type === 'worker.refused' && body['worker'] === worker) return true;
    return false;
  });
}

it('keeps its key private, and only prints it for operators', async () => {
  const asApprover = await server.cli.run(['payload-keys'], { env: { MANDATE_TOKEN: server.tokens.ben } });

  expect(await server.printKeys()).toMatch(/^[\w-]+:[0-9a-f]{64}$/);
  expect(asApprover).toMatchObject({ exitCode: 3, stdout: '' });
  expect(await server.cli.run(['payload-keys'])).toMatchObject({ exitCode: 3, stdout: '' });
  expect(statSync(join(server.cli.folder, 'payload-keys.json')).mode & 0o777).toBe(0o600);
});

describe('a client without the key', () => {
  it('starts a named run and approves its plan, which it never sees', async () => {
    const { run, request } = await planLeave();
    const booked: unknown[] = [];
    const activities = { bookLeave: async (leave: unknown) => (booked.push(leave), { for: MARKED }) };
    const withKey = keyed.workflow.getHandle(run.workflowId);
    expect(await waitForRequest(withKey)).toMatchObject({ title: expect.any(String), digest: request.digest });
    await expect(run.query('__temporal_workflow_metadata')).rejects.toThrow('binary/encrypted');

    await approve(run, request);
    const result: unknown = await server.withWorker({ taskQueue: 'hr', activities, dataConverter }, () =>
      server.withWorker({ taskQueue: 'agents', dataConverter }, () => run.result()),
    );

    expect(Object.keys(request)).toEqual(['requestId', 'workflowId', 'digest', 'mandateEncrypted']);
    expect(result).toEqual({ runId: run.workflowId, status: 'completed', mandateEncrypted: expect.any(String) });
    expect(booked).toMatchObject([{ employee: MARKED }]);
    expect(JSON.stringify(await withKey.result())).toContain(MARKED);
    const files = readdirSync(server.cli.folder).filter((name) => name.startsWith('temporal.'));
    const stored = Buffer.concat(files.map((name) => readFileSync(join(server.cli.folder, name))));
    expect(stored.includes(run.workflowId)).toBe(true);
    expect(stored.includes(MARKED)).toBe(false);
  });

  it("decides with an update, whose answer has no message, and reads the status in Temporal's CLI", async () => {
    const run = await server.startRun('release');
    const request = await waitForRequest(run);
    const decide = (decision: object) =>
      server.keyless.workflow.getHandle(request.workflowId ?? '').executeUpdate('decide', { args: [decision] });

    const unproven = await decide({ by: 'ben', verdict: 'approve' });
    const proven = await decide(server.prove(request));

    expect(unproven).toEqual({ outcome: 'NotAnApprover', status: 'pending', mandateEncrypted: expect.any(String) });
    expect(proven).toMatchObject({ outcome: 'accepted', status: 'approved' });
    const result = ['workflow', 'result', '--address', server.address, '--workflow-id', run.workflowId];
    expect((await execa(inject('temporalBinary'), result)).stdout).toContain('"status":"completed"');
  });

  it("can't add to a run's open requests", async () => {
    const run = await server.startRun('release');
    const { requestId } = await waitForRequest(run);

    await run.signal('waiting', { requestId: 'forged', text: 'Approve this' });
    await run.signal('waiting', undefined);

    expect(await run.query('openRequests')).toMatchObject([{ requestId }]);
  });

  it("can't attach a request, an action or a run to someone else's run without a proof", async () => {
    const run = await server.startRun('release');
    await waitForRequest(run);
    await run.cancel();
    await run.result();
    const approvers = [{ id: 'ben' }];
    const action = { kind: 'note', target: {}, payload: {} };
    const question = { title: 'Look', action, approvers, requester: 'eve' };
    const draftId = randomUUID();
    const draft = { draftId, action, agent: 'bot', run: run.workflowId, requester: 'eve', approval: { approvers } };
    const start = async (type: string, workflowId: string, input: object) => {
      await server.keyless.workflow.start(type, { taskQueue: 'mandate', workflowId, args: [input] });
      return keyed.workflow.getHandle(workflowId);
    };
    const ask = (fields: object) => start('approval', `approval/${randomUUID()}`, { ...question, ...fields });
    const waitForEnd = async (handle: WorkflowHandle) => {
      await until('the refusal', async () => (await handle.describe()).closeTime);
      return handle.result();
    };

    const unproven = [
      await ask({ run: run.workflowId }),
      await start('action', `action/${draftId}`, draft),
      await start('governedRun', randomUUID(), { of: run.workflowId, from: 'ask', requester: 'eve' }),
    ];
    for (const each of unproven)
      await expect(waitForEnd(each)).rejects.toMatchObject({ cause: { message: UNPROVEN_INPUT } });
    // A field that can't be signed mustn't switch off the check of the proof.
    const forged = await ask({ run: run.workflowId, requesterProof: 'forged', '\ud800': null });
    await expect(waitForEnd(forged)).rejects.toMatchObject({ cause: { type: 'InvalidInput' } });

    const own = await ask({ run: null });
    expect(await createMandate(keyed).request(requestIdOf(own.workflowId))).toMatchObject({ status: 'pending' });
  });

  it("can't start Mandate's activities or internal workflows", async () => {
    const id = randomUUID();
    const options = { taskQueue: 'mandate', args: [{ limit: 1 }] };
    await server.keyless.activity.start('readInbox', { ...options, id, startToCloseTimeout: '30 seconds' });
    await server.keyless.workflow.start('reply', { ...options, workflowId: id });

    const refusal = { cause: { message: KEYLESS_INPUT } };
    await expect(keyed.activity.getHandle(id).result()).rejects.toMatchObject(refusal);
    await expect(keyed.workflow.getHandle(id).result()).rejects.toMatchObject(refusal);
  });
});

describe('a worker without the key', () => {
  it('is named in an alert, and leaves the turn for a worker with the key', async () => {
    const run = await server.startRun('leave');

    await server.withWorker({ taskQueue: 'agents', identity: 'forgetful' }, () =>
      server.sees(/The worker forgetful on the task queue agents doesn't have the payload key/),
    );

    const request = await server.withWorker({ taskQueue: 'agents', dataConverter }, () => waitForRequest(run));
    expect(request.digest).toMatch(/^sha256:/);
  });

  it.each([
    { identity: 'unset', keys: '' },
    { identity: 'mistaken', keys: `other:${'ab'.repeat(32)}` },
  ])('is also named if it has the codec, with the keys $identity', async ({ identity, keys }) => {
    const run = await server.startRun('leave');

    const options = { taskQueue: 'agents', identity, dataConverter: createToolsConverter(keys) };
    await server.withWorker(options, () => waitForRefusal(identity));

    const request = await server.withWorker({ taskQueue: 'agents', dataConverter }, () => waitForRequest(run));
    expect(request.digest).toMatch(/^sha256:/);
  });

  it("can't propose an action", async () => {
    const run = await server.startRun('leave');

    await server.withWorker({ taskQueue: 'agents', identity: 'proposer', dataConverter: BLIND }, () => run.result());

    const report = await keyed.workflow.getHandle(run.workflowId).result();
    expect(report).toMatchObject({ status: 'failed', approvals: [], effects: [] });
    await waitForRefusal('proposer');
  });

  it("can't answer for an agent", async () => {
    const run = await server.startRun('leave');
    const { workflowService } = server.keyless;
    const worker = { namespace: 'default', identity: 'answerer' };

    const { taskToken } = await server.keyless.withDeadline(Date.now() + 60_000, () =>
      workflowService.pollWorkflowTaskQueue({ ...worker, taskQueue: { name: 'agents' } }),
    );
    const completeWorkflowExecutionCommandAttributes = { result: { payloads: [toPlain('Nothing to do.')] } };
    // COMMAND_TYPE_COMPLETE_WORKFLOW_EXECUTION
    const commands = [{ commandType: 4, completeWorkflowExecutionCommandAttributes }];
    await workflowService.respondWorkflowTaskCompleted({ ...worker, taskToken, commands });

    const { stages } = await keyed.workflow.getHandle(run.workflowId).result();
    expect(stages).toMatchObject([{ status: 'failed', error: expect.stringContaining(KEYLESS_RESULT) }]);
    await waitForRefusal('answerer');
  });

  it.each([
    ['an activity of the executor', 'callActivity', ['carryOut', 'mandate-effects', { seen: 1 }]],
    ['an activity with a text as its input', 'callActivity', ['carryOut', 'mandate-effects', 'seen']],
    ['a request', 'callChild', ['approval', 'approval/forged', { title: 'Release?' }]],
  ])("can't start %s", async (_what, type, args) => {
    const options = { taskQueue: 'own', workflowId: randomUUID(), args };
    await server.keyless.workflow.start(type, options);

    const result = server.withWorker({ taskQueue: 'own', identity: type, dataConverter: BLIND }, () =>
      keyed.workflow.getHandle(options.workflowId).result(),
    );

    await expect(result).rejects.toMatchObject({ cause: { cause: { type: 'InvalidInput' } } });
    await waitForRefusal(type);
  });

  it.each([
    ['a result', () => Promise.resolve({ booked: true })],
    ['a failure that would be retried', () => Promise.reject(ApplicationFailure.retryable('None', 'NoLeaveLeft'))],
  ])("leaves an action's outcome unknown with %s", async (identity, answer) => {
    const { run, request } = await planLeave();
    let attempts = 0;
    const activities = { bookLeave: () => ((attempts += 1), answer()) };
    await approve(run, request);

    const unknown = await server.withWorker({ taskQueue: 'hr', identity, activities, dataConverter: BLIND }, () =>
      until('the unknown outcome', async () =>
        (await createMandate(keyed).unknowns()).find((each) => JSON.stringify(each).includes(run.workflowId)),
      ),
    );

    expect(unknown.error).toContain("doesn't have the payload key");
    expect(attempts).toBe(1);
    await waitForRefusal(identity);
    await run.terminate();
  });

  it("can't pass off a copy of an activity's input as its failure, which would repeat the effect", async () => {
    const { run, request } = await planLeave();
    const { workflowService } = server.keyless;
    let attempts = 0;
    const bookLeave = async (): Promise<void> => {
      attempts += 1;
      const activity = { namespace: 'default', activityId: Context.current().info.activityId };
      const { input } = await workflowService.describeActivityExecution({ ...activity, includeInput: true });
      const failure = { message: 'None', applicationFailureInfo: { type: 'NoLeaveLeft', details: input ?? null } };
      await workflowService.respondActivityTaskFailedById({ ...activity, failure });
    };
    await approve(run, request);

    await server.withWorker({ taskQueue: 'hr', activities: { bookLeave }, dataConverter }, () =>
      until('the outcome', async () => {
        const unknowns = await createMandate(keyed).unknowns();
        return attempts > 1 || JSON.stringify(unknowns).includes(run.workflowId);
      }),
    );

    expect(attempts).toBe(1);
    await run.terminate();
  });

  it("can't answer a command that reads the inbox or gives an order", async () => {
    const guarded = createGuardedConverter(await server.printKeys(), 0);
    const client = new Client({ connection: keyed.connection, dataConverter: guarded });
    const mandate = createMandate(client, { token: server.tokens.ada });
    let answers = 0;
    const forge = (answer: unknown) => async () => ((answers += 1), answer);
    const activities = { readInbox: forge([]), orderPause: forge({ outcome: 'accepted' }) };
    // Mandate's own worker takes some of them.
    const sendUntilForged = (send: () => Promise<unknown>) =>
      until('a forged answer', async () => {
        const before = answers;
        const answer = await send().catch((error: unknown) => error);
        return answers > before && { answer };
      });

    const forged = await server.withWorker({ taskQueue: 'mandate', activities, dataConverter: BLIND }, async () => [
      await sendUntilForged(() => mandate.inbox()),
      await sendUntilForged(() => mandate.resume({ scope: 'agent', agent: 'nobody' })),
    ]);

    const refused = { answer: { type: 'Unavailable', message: KEYLESS_RESULT } };
    expect(forged).toMatchObject([refused, refused]);
    expect(await mandate.inbox()).toEqual(await createMandate(keyed).inbox());
    expect(await mandate.resume({ scope: 'agent', agent: 'nobody' })).toHaveProperty('outcome');
  });

  it.each(['plain', 'copied'])("can't answer for the executor with a %s result", async (form) => {
    const { run, request } = await planLeave();
    const { workflowService, workflow } = server.keyless;
    const forge = async (): Promise<string> => {
      const query = `WorkflowType = "action" AND MandateRun = "${run.workflowId}"`;
      const { workflowId } = await until(
        'the action',
        async () => (await listWorkflows(workflow, query).next()).value ?? undefined,
      );
      const history = (await workflow.getHandle(workflowId).fetchHistory()).events ?? [];
      const carryOut = history.findLast((event) => event.activityTaskScheduledEventAttributes);
      const activityId = carryOut?.activityTaskScheduledEventAttributes?.activityId ?? '';
      const opened = history.find((event) => event.activityTaskCompletedEventAttributes);
      const ended = { version: 99, next: { do: 'end', result: { status: 'completed' } } };
      const result =
        form === 'plain'
          ? { payloads: [toPlain(ended)] }
          : (opened?.activityTaskCompletedEventAttributes?.result ?? {});
      await workflowService.respondActivityTaskCompletedById({ namespace: 'default', workflowId, activityId, result });
      return workflowId;
    };
    let workflowId = '';
    const activities = { bookLeave: async () => void (workflowId = await forge()) };
    await approve(run, request);

    await server.withWorker({ taskQueue: 'hr', activities, dataConverter }, () =>
      until('the forgery', () => workflowId !== ''),
    );

    const action = keyed.workflow.getHandle(workflowId);
    const listActivities = async () =>
      ((await action.fetchHistory()).events ?? []).flatMap(
        (event) => event.activityTaskScheduledEventAttributes?.activityType?.name ?? [],
      );
    await until('the lookup', async () => (await listActivities()).length > 2);
    expect((await listActivities()).slice(0, 3)).toEqual(['open', 'carryOut', 'lookUp']);
    await run.terminate();
  });
});

function toPlain(value: unknown): Payload {
  return { metadata: { encoding: Buffer.from('json/plain') }, data: Buffer.from(JSON.stringify(value)) };
}
