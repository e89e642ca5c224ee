import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { Client, Connection } from '@temporalio/client';
import proto from '@temporalio/proto';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { hasActivityWorker } from '../../../src/lib/pollers.ts';
import { startTestMandate, type TestMandate } from '../../../src/testing.ts';
import { built } from '../../cli/support/built.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS, PYTHON_SOURCE } from '../../support/python.ts';
import { until } from '../../support/until.ts';

const here = (name: string) => fileURLToPath(new URL(name, import.meta.url));
const createKey = (id: string) => `${id}:${randomBytes(32).toString('hex')}`;

const KEY = createKey('one');
const EMPLOYEE = 'marked employee';
const NO_LEAVE = `${EMPLOYEE} has no leave left.`;
const NAMESPACE = 'default';
// Without TEMPORAL_DEBUG, a busy machine looks like a deadlock.
const PYTHON_ENV = { PYTHONPATH: PYTHON_SOURCE, PYTHONDONTWRITEBYTECODE: '1', TEMPORAL_DEBUG: '1' };

let python: string;
beforeAll(async () => {
  python = await installPythonPackages(PYTHON_FRAMEWORKS);
  await built();
});

it('the Python codec passes its own tests', async () => {
  const { exitCode, stderr } = await execa(python, [here('test_encryption.py')], { env: PYTHON_ENV, reject: false });

  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: expect.stringMatching(/Ran [1-9]/) });
});

describe.each(['TypeScript', 'Python'])('workers in %s', (language) => {
  let mandate: TestMandate;
  let keyless: Client;
  beforeAll(async () => {
    const kind = { name: 'book_leave', activity: 'BookLeave', taskQueue: 'hr', nothingHappened: ['NoLeaveLeft'] };
    mandate = await startTestMandate({
      env: { MANDATE_PAYLOAD_KEYS: KEY },
      config: {
        workflows: ['leave', 'failing'].map((name) => ({ name, taskQueue: 'agents' })),
        kinds: [{ ...kind, undo: 'yes', retry: { attempts: 1 } }],
      },
      timeoutSeconds: 120,
    });
    keyless = new Client({ connection: await Connection.connect({ address: mandate.address }) });
  });
  afterAll(async () => {
    await keyless.connection.close();
    await mandate.close();
  });

  /** Returns a function that reads the worker's log. */
  async function startWorker(taskQueue: string, keys: string): Promise<() => string> {
    const env = { ...PYTHON_ENV, TEMPORAL_ADDRESS: mandate.address, TASK_QUEUE: taskQueue, MANDATE_PAYLOAD_KEYS: keys };
    const [program, file] = language === 'Python' ? [python, 'worker.py'] : [process.execPath, 'worker.mjs'];
    const worker = execa(program, [here(`fixtures/${file}`)], { env, reject: false });
    let log = '';
    worker.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
    onTestFinished(async () => void (worker.kill('SIGKILL') && (await worker)));
    await until('the worker', () => hasActivityWorker(keyless, NAMESPACE, taskQueue));
    return () => log;
  }

  function startRun(workflow: string) {
    const stage = anAgentStage([], {
      agent: { id: 'clerk', workflow, objective: EMPLOYEE },
      actions: [{ kind: 'book_leave', approval: 'none' }],
    });
    return mandate.start({ pipeline: aRunRequest([stage]).pipeline });
  }

  /** Returns the bytes of each workflow's history and of each standalone activity, by type. */
  async function readTemporal(): Promise<{ type: string; bytes: Buffer }[]> {
    const { workflowService } = keyless;
    const { history, workflowservice } = proto.temporal.api;
    const { executions: workflows } = await workflowService.listWorkflowExecutions({ namespace: NAMESPACE });
    const { executions: activities } = await workflowService.listActivityExecutions({ namespace: NAMESPACE });
    const histories = workflows.map(async ({ execution, type }) => {
      const handle = keyless.workflow.getHandle(execution?.workflowId ?? '', execution?.runId ?? undefined);
      const bytes = history.v1.History.encode(await handle.fetchHistory()).finish();
      return { type: type?.name ?? '', bytes: Buffer.from(bytes) };
    });
    const descriptions = activities.map(async ({ activityId = null, activityType }) => {
      const request = { namespace: NAMESPACE, activityId, includeInput: true, includeOutcome: true };
      const described = await workflowService.describeActivityExecution(request);
      const bytes = workflowservice.v1.DescribeActivityExecutionResponse.encode(described).finish();
      return { type: activityType?.name ?? '', bytes: Buffer.from(bytes) };
    });
    return Promise.all([...histories, ...descriptions]);
  }

  it('run an agent and an activity kind, and leave no input, result or error readable', async () => {
    // One of them is in the middle of a rotation.
    await Promise.all([startWorker('agents', KEY), startWorker('hr', `${KEY},${createKey('two')}`)]);

    const [booking, failing] = await Promise.all([startRun('leave'), startRun('failing')]);

    expect(await booking.result()).toMatchObject({
      stages: [{ summary: `Asked for ${EMPLOYEE}.` }],
      effects: [
        { status: 'completed', receipt: { booked: EMPLOYEE } },
        { status: 'completed_with_error', error: NO_LEAVE },
      ],
    });
    expect((await failing.result()).stages[0]?.error).toContain(NO_LEAVE);
    const stored = await until('the lists', async () => {
      const all = await readTemporal();
      const count = (name: string) => all.filter(({ type }) => type === name).length;
      return count('BookLeave') === 2 && count('leave') > 0 && count('failing') > 0 && all;
    });
    expect(stored.filter(({ bytes }) => bytes.includes(EMPLOYEE)).map(({ type }) => type)).toEqual([]);
  });

  const MISTAKES = [
    { mistake: 'without a key', keys: '', cause: 'Add this key' },
    { mistake: 'with a wrong key', keys: createKey('one'), cause: 'does not decrypt' },
  ];

  it.each(MISTAKES)('$mistake log why a turn waits, which continues with the right one', async ({ keys, cause }) => {
    const readLog = await startWorker('agents', keys);
    const run = await startRun('failing');
    await until('the message', () => readLog().includes('mandate payload-keys'));
    expect(readLog()).toContain(cause);

    await startWorker('agents', KEY);

    expect((await run.result()).stages[0]?.error).toContain(NO_LEAVE);
  });

  it.each(MISTAKES)("$mistake log why they don't start an activity", async ({ keys, cause }) => {
    const [, readLog] = await Promise.all([startWorker('agents', KEY), startWorker('hr', keys)]);
    await startRun('leave');

    await until('the message', () => readLog().includes('mandate payload-keys'));

    expect(readLog()).toContain(cause);
  });
});
