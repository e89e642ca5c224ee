// What a program without the key can do through a team's own workers.
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { Client, type WorkflowHandle } from '@temporalio/client';
import { defaultPayloadConverter, RawValue, type Payload } from '@temporalio/common';
import type { temporal } from '@temporalio/proto';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readAttempt } from '../../../src/activity-kinds/attempt-state.ts';
import { KEYLESS_INPUT } from '../../../src/contract/payload-origin.ts';
import { listWorkflows } from '../../../src/lib/read-workflows.ts';
import { createGuardedConverter } from '../../../src/temporal/guard-codec.ts';
import { openLeaveServer, waitForRequest, type LeaveServer } from '../../cli/start/leave-server.ts';
import { built } from '../../cli/support/built.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS, PYTHON_SOURCE } from '../../support/python.ts';
import { until } from '../../support/until.ts';

type Command = temporal.api.command.v1.ICommand;

const here = (name: string) => fileURLToPath(new URL(name, import.meta.url));
const namespace = 'default';
const PLAIN = defaultPayloadConverter.toPayload({ run: 'unapproved' });
const ONCE = { startToCloseTimeout: '30 seconds', retry: { maximumAttempts: 1 } } as const;
// The values of CommandType.
const [SCHEDULE_ACTIVITY, START_CHILD] = [1, 11];

describe.each(['TypeScript', 'Python'])('with workers in %s', (language) => {
  let server: LeaveServer;
  let keyed: Client;
  /** Reads attempts as an executor does. */
  let executor: Client;
  let stopWorkers: () => Promise<unknown>;
  let printed = '';
  let earlier: Turn;
  let booked: Turn & { activityId: string; input: Payload; result: Payload };

  interface Turn {
    readonly run: WorkflowHandle;
    readonly turn: WorkflowHandle;
  }

  async function startWorkers(keys: string): Promise<void> {
    const python = { PYTHONPATH: PYTHON_SOURCE, PYTHONDONTWRITEBYTECODE: '1', TEMPORAL_DEBUG: '1' };
    const env = { ...python, TEMPORAL_ADDRESS: server.address, MANDATE_PAYLOAD_KEYS: keys };
    const [program, file] =
      language === 'Python'
        ? [await installPythonPackages(PYTHON_FRAMEWORKS), 'leave_worker.py']
        : [process.execPath, 'leave-worker.mjs'];
    const workers = execa(program, [here(`fixtures/${file}`)], { env, reject: false });
    workers.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()));
    stopWorkers = () => (workers.kill('SIGTERM'), workers);
  }

  const withDeadline = <T>(call: () => Promise<T>): Promise<T> =>
    server.keyless.withDeadline(Date.now() + 60_000, call);
  const countBookings = (text: string): number => printed.split('\n').filter((line) => line.includes(text)).length;

  async function findEvent<Name extends keyof temporal.api.history.v1.IHistoryEvent>(turn: WorkflowHandle, name: Name) {
    return until(
      name,
      async () => (await turn.fetchHistory()).events?.find((event) => event[name])?.[name] ?? undefined,
    );
  }

  /** Returns once the turn has had its first activity's result. */
  async function beginTurn(): Promise<Turn> {
    const run = await server.startRun('leave');
    const { workflow } = server.keyless;
    const { workflowId } = await until('the turn', async () => {
      for await (const each of listWorkflows(workflow, 'WorkflowType = "planLeave"'))
        if (each.workflowId.includes(run.workflowId)) return each;
      return undefined;
    });
    const turn = workflow.getHandle(workflowId);
    await findEvent(turn, 'activityTaskCompletedEventAttributes');
    return { run, turn };
  }

  async function finish({ run, turn }: Turn): Promise<void> {
    await turn.signal('propose');
    const request = await waitForRequest(run);
    const { verdict: _verdict, ...decision } = server.prove(request);
    await run.signal('approve', { ...decision, requestId: request.requestId });
    const report: unknown = await keyed.workflow.getHandle(run.workflowId).result();
    expect(report).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
  }

  /** Starts a standalone activity without the key. */
  async function startActivity(name: string, id: string, input: Payload, taskQueue = 'hr'): Promise<void> {
    await server.keyless.activity.start(name, { ...ONCE, id, taskQueue, args: [RawValue.fromPayload(input)] });
  }

  async function expectRefusal(id: string, reason: string): Promise<void> {
    const failure: unknown = await keyed.activity
      .getHandle(id)
      .result()
      .catch((error: unknown) => error);
    expect(listMessages(failure)).toContain(reason);
  }

  /** Starts a workflow without the key, and answers its first task with a command. */
  async function sendCommand(workflowId: string, command: Command): Promise<WorkflowHandle> {
    const { workflow, workflowService } = server.keyless;
    const taskQueue = randomUUID();
    const handle = await workflow.start('own', { workflowId, taskQueue });
    const { taskToken } = await withDeadline(() =>
      workflowService.pollWorkflowTaskQueue({ namespace, taskQueue: { name: taskQueue } }),
    );
    await workflowService.respondWorkflowTaskCompleted({ namespace, taskToken, commands: [command] });
    return workflow.getHandle(workflowId, handle.firstExecutionRunId);
  }

  beforeAll(async () => {
    await built();
    server = await openLeaveServer({ env: { MANDATE_PAYLOAD_KEYS: 'none' } });
    await startWorkers('');
    earlier = await beginTurn();
    await stopWorkers();
    const keys = await server.printKeys();
    await server.stop();
    await server.start({ MANDATE_PAYLOAD_KEYS: keys });
    await startWorkers(keys);
    keyed = await server.connectWithKey();
    executor = new Client({ connection: keyed.connection, dataConverter: createGuardedConverter(keys, 0) });

    const begun = await beginTurn();
    await finish(begun);
    const { workflowService } = server.keyless;
    const { activityId } = await until('the attempt', async () => {
      for await (const each of keyed.activity.list('ActivityType = "bookLeave"')) return each;
      return undefined;
    });
    const request = { namespace, activityId, includeInput: true, includeOutcome: true };
    const { input, outcome } = await workflowService.describeActivityExecution(request);
    booked = { ...begun, activityId, input: input?.payloads?.[0] ?? {}, result: outcome?.result?.payloads?.[0] ?? {} };
  }, 240_000);
  afterAll(async () => {
    await stopWorkers();
    await server.remove();
  });

  it("refuses an action's input a second time, and doesn't take that for an action without an effect", async () => {
    const { activityId, input, run } = booked;

    await startActivity('bookLeave', activityId, input);

    await expectRefusal(activityId, 'The worker refused');
    expect(await readAttempt(executor, activityId)).toMatchObject({ is: 'failed', isFinal: true });
    expect(countBookings(run.workflowId)).toBe(1);
  });

  it("doesn't take another program's activity with an attempt's ID for an action without an effect", async () => {
    const unusedId = randomUUID();
    for (const id of [booked.activityId, unusedId]) {
      await startActivity('unknownToTheWorker', id, PLAIN);
      await expectRefusal(id, 'is not registered');
    }
    await until('the list', async () => (await keyed.activity.count(`ActivityId = "${unusedId}"`)).count === 1);

    expect(await readAttempt(executor, unusedId)).toMatchObject({ is: 'not_started' });
    expect(await readAttempt(executor, booked.activityId)).toMatchObject({ is: 'failed', isFinal: true });
  });

  it("refuses a plain input, another attempt's input and a result", async () => {
    const { activityId, input, result, run } = booked;
    const [plainId, nextId] = [randomUUID(), activityId.replace(/1$/, '2')];

    await startActivity('bookLeave', plainId, PLAIN);
    await startActivity('bookLeave', nextId, input);
    await startActivity('bookLeave', activityId, result);

    await expectRefusal(plainId, "isn't encrypted");
    await expectRefusal(nextId, "wasn't encrypted for this activity");
    await expectRefusal(activityId, "wasn't encrypted for this activity");
    expect(printed.trim().split('\n')).toEqual([expect.stringContaining(run.workflowId)]);
  });

  it.each(['result', 'input'] as const)("doesn't accept a copied %s as a worker's answer", async (part) => {
    const { workflowService } = server.keyless;
    const id = part === 'input' ? booked.activityId : randomUUID();
    const taskQueue = randomUUID();
    await startActivity('bookLeave', id, PLAIN, taskQueue);

    const { taskToken } = await withDeadline(() =>
      workflowService.pollActivityTaskQueue({ namespace, taskQueue: { name: taskQueue } }),
    );
    await workflowService.respondActivityTaskCompleted({ namespace, taskToken, result: { payloads: [booked[part]] } });

    expect(await readAttempt(executor, id)).toMatchObject({ is: 'failed', isFinal: true });
  });

  it("refuses a proposal that is copied to another workflow's event", async () => {
    const sent = await findEvent(booked.turn, 'startChildWorkflowExecutionInitiatedEventAttributes');
    // Only a workflow in TypeScript can name itself in its events.
    const ids = [randomUUID(), ...(language === 'TypeScript' ? [sent.workflowId ?? ''] : [])];

    for (const workflowId of ids) {
      const child = { workflowId, workflowType: { name: 'mandateEvent' }, taskQueue: { name: 'mandate' } };
      const startChildWorkflowExecutionCommandAttributes = { ...child, input: sent.input ?? null };
      const parent = await sendCommand(randomUUID(), {
        commandType: START_CHILD,
        startChildWorkflowExecutionCommandAttributes,
      });
      await findEvent(parent, 'childWorkflowExecutionStartedEventAttributes');

      await expect(keyed.workflow.getHandle(workflowId).result()).rejects.toMatchObject({
        cause: { message: KEYLESS_INPUT },
      });
    }
  });

  it("refuses a workflow's activity with a plain input, or with the input or the result of another", async () => {
    const { activityId, input } = await findEvent(booked.turn, 'activityTaskScheduledEventAttributes');
    const { result } = await findEvent(booked.turn, 'activityTaskCompletedEventAttributes');
    const before = printed;

    for (const payloads of [result, input, { payloads: [PLAIN] }]) {
      const scheduleActivityTaskCommandAttributes = {
        activityId: activityId ?? '',
        activityType: { name: 'bookLeave' },
        taskQueue: { name: 'hr' },
        input: payloads ?? null,
        startToCloseTimeout: { nanos: 0, seconds: 30 as never },
        retryPolicy: { maximumAttempts: 1 },
      };
      const command = { commandType: SCHEDULE_ACTIVITY, scheduleActivityTaskCommandAttributes };
      const own = await sendCommand(booked.turn.workflowId, command);
      const { failure } = await findEvent(own, 'activityTaskFailedEventAttributes');
      await own.terminate();

      expect((failure?.cause ?? failure)?.applicationFailureInfo?.type).toBe('MandateRefusedInput');
    }
    expect(printed).toBe(before);
  });

  it('finishes a turn that began before encryption was turned on', async () => {
    await finish(earlier);

    expect(countBookings(earlier.run.workflowId)).toBe(1);
  });
});

function listMessages(error: unknown): string {
  return error instanceof Error ? `${error.message}\n${listMessages(error.cause)}` : '';
}
