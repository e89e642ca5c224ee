import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Connection, type WorkflowHandle } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, afterEach, beforeAll, expect, inject, it } from 'vitest';
import { newId } from '../../../src/lib/new-id.ts';
import type {
  EffectStep,
  RequestProgress,
  JudgedMessages,
  JudgeInput,
  NextRequestStep,
} from '../../../src/contract/approval/request-progress.ts';
import { TASK_QUEUES } from '../../../src/contract/ids.ts';
import { updates } from '../../../src/workflows/messages.ts';
import { installQuietRuntime } from '../../../src/testing/runtime.ts';
import { signalRaw } from '../../support/ask.ts';
import { until } from '../../support/until.ts';

/** The answers of the activities. Each test sets those that it needs. */
interface Script {
  open?: () => RequestProgress;
  judge?: (input: JudgeInput) => JudgedMessages | Promise<JudgedMessages>;
  carryOut?: (input: { seen: number }) => RequestProgress | Promise<RequestProgress>;
  lookUp?: (input: { seen: number; error: string }) => RequestProgress;
}
let script: Script = {};

let client: Client;
let stop: () => Promise<void>;
beforeAll(async () => {
  installQuietRuntime();
  const address = inject('temporalAddress');
  const namespace = `pool-${process.env['VITEST_POOL_ID'] ?? '1'}`;
  const connection = await NativeConnection.connect({ address });
  const told = await Connection.connect({ address });
  client = new Client({ connection: told, namespace });
  const answer =
    (name: keyof Script) =>
    async (input: never): Promise<unknown> =>
      script[name]?.(input) ?? Promise.reject(new Error(`${name} is not in the script`));
  const workers = await Promise.all([
    Worker.create({
      connection,
      namespace,
      taskQueue: TASK_QUEUES.worker,
      workflowBundle: { codePath: inject('workflowBundle') },
      activities: { open: answer('open'), judge: answer('judge') },
    }),
    Worker.create({
      connection,
      namespace,
      taskQueue: TASK_QUEUES.executor,
      shutdownForceTime: '2 seconds',
      activities: { carryOut: answer('carryOut'), lookUp: answer('lookUp') },
    }),
  ]);
  const running = workers.map((worker) => worker.run());
  stop = async () => {
    for (const worker of workers) worker.shutdown();
    await Promise.all(running);
    await connection.close();
    await told.close();
  };
});
afterAll(async () => stop());

let started: WorkflowHandle | undefined;
afterEach(async () => {
  await started?.terminate('the test is over').catch(() => undefined);
});

async function start(type: 'approval' | 'action', its: Script, ...more: unknown[]): Promise<WorkflowHandle> {
  script = its;
  const workflowId = `${type}/${newId()}`;
  started = await client.workflow.start(type, { taskQueue: TASK_QUEUES.worker, workflowId, args: [{}, ...more] });
  return started;
}

const END = { do: 'end', result: { status: 'over' } } as unknown as NextRequestStep;
const WAIT: NextRequestStep = { do: 'wait' };
const due = (what: EffectStep['do'], inMs = 0): NextRequestStep => {
  const now = Date.now();
  return { do: what, atMs: now + inMs, timeoutSeconds: 5, expiresAtMs: now + 60_000 };
};
const accepted = { outcome: 'accepted', status: 'pending' } as const;
const answersTo = ({ messages }: JudgeInput): { answers: NonNullable<JudgedMessages['answers']> } => ({
  answers: messages.map(() => accepted),
});

it.each(['approval', 'action'] as const)('loads the state of an %s instead of trusting its input', async (type) => {
  const forged = { version: 1, next: { do: 'end', result: { status: 'approved' } } };

  const handle = await start(type, { open: () => ({ version: 1, next: END }) }, forged);

  expect(await handle.result()).toEqual({ status: 'over' });
});

it('passes messages in their order and in batches, with the time up to which they are complete', async () => {
  const calls: JudgeInput[] = [];
  let opened = false;
  const handle = await start('approval', {
    open: () => {
      if (!opened) throw new Error('not yet');
      return { version: 1, next: WAIT };
    },
    judge: (input) => {
      calls.push(input);
      return { version: 1 + calls.length, next: input.untilMs === undefined ? WAIT : END, ...answersTo(input) };
    },
  });

  for (let n = 0; n < 118; n += 1) await handle.signal(n % 2 === 0 ? 'approve' : 'reject', n);
  await handle.signal('approve', 'x'.repeat(200_000));
  const deep = new TextEncoder().encode(`${'['.repeat(50_000)}${']'.repeat(50_000)}`);
  await signalRaw(client, handle.workflowId, 'approve', [
    { metadata: { encoding: new TextEncoder().encode('json/plain') }, data: deep },
  ]);
  opened = true;

  expect(await handle.result()).toEqual({ status: 'over' });
  expect(calls.map(({ seen, messages, untilMs }) => [seen, messages.length, untilMs])).toEqual([
    [1, 50, undefined],
    [2, 50, undefined],
    [3, 20, expect.any(Number)],
  ]);
  const messages = calls.flatMap((call) => call.messages);
  expect(messages.slice(0, 118).map(({ kind, payload }) => [kind, payload])).toEqual(
    Array.from({ length: 118 }, (_, n) => [n % 2 === 0 ? 'approve' : 'reject', n]),
  );
  expect(messages.slice(118).map(({ payload }) => payload)).toEqual([{ tooLong: 200_002 }, expect.anything()]);
});

it('asks again with the same messages where the row was further on, and ends once all are answered', async () => {
  const seen: number[] = [];
  const handle = await start('approval', {
    open: () => ({ version: 1, next: WAIT }),
    judge: (input) => {
      seen.push(input.seen);
      return input.seen < 7 ? { version: 7, next: END } : { version: 8, next: END, ...answersTo(input) };
    },
  });

  const answer = await handle.executeUpdate(updates.decide, { args: ['whatever' as never] });

  expect(answer).toEqual(accepted);
  expect(await handle.result()).toEqual({ status: 'over' });
  expect(seen).toEqual([1, 7]);
});

it('treats a cancellation as a message, and continues as judged', async () => {
  const kinds: string[] = [];
  const handle = await start('approval', {
    open: () => ({ version: 1, next: WAIT }),
    judge: (input) => {
      kinds.push(...input.messages.map(({ kind }) => kind));
      return { version: 2, next: kinds.includes('approve') ? END : WAIT, ...answersTo(input) };
    },
  });

  await handle.cancel();
  await until('the cancellation', () => kinds.length === 1);
  await handle.signal('approve', 'ana');

  expect(await handle.result()).toEqual({ status: 'over' });
  expect(kinds).toEqual(['cancel', 'approve']);
});

it('does not besiege a worker whose clock is behind the server', async () => {
  let asked = 0;
  await start('approval', {
    open: () => ({ version: 1, next: { do: 'wait', untilMs: Date.now() - 1 } }),
    judge: () => ({ version: 1 + (asked += 1), next: { do: 'wait', untilMs: Date.now() - 1 }, answers: [] }),
  });

  await until('its start', () => asked > 0);
  await sleep(1_000);

  expect(asked).toBeLessThan(6);
});

it('answers decisions while the effect is under way', async () => {
  let finish: ((held: RequestProgress) => void) | undefined;
  const handle = await start('action', {
    open: () => ({ version: 1, next: due('carry out') }),
    carryOut: () => new Promise<RequestProgress>((resolve) => (finish = resolve)),
    judge: (input) => ({ version: 3, next: due('look up'), ...answersTo(input) }),
  });

  const answerWorkflow = await until('the start of the effect', () => finish);
  const answer = await handle.executeUpdate(updates.decide, { args: ['whatever' as never] });
  answerWorkflow({ version: 4, next: END });

  expect(answer).toEqual(accepted);
  expect(await handle.result()).toEqual({ status: 'over' });
});

it('continues a deferred action even if it has heard of that before the executor has answered', async () => {
  const seen: number[] = [];
  let answer: ((held: RequestProgress) => void) | undefined;
  const handle = await start('action', {
    open: () => ({ version: 1, next: due('carry out') }),
    carryOut: (input) => {
      seen.push(input.seen);
      if (seen.length > 1) return { version: 4, next: END };
      return new Promise<RequestProgress>((resolve) => (answer = resolve));
    },
    judge: (input) => ({ version: 3, next: due('carry out'), ...answersTo(input) }),
  });

  const answerWorkflow = await until('the start of the executor', () => answer);
  await handle.executeUpdate(updates.decide, { args: ['too late' as never] });
  // Older than the answer to the decision.
  answerWorkflow({ version: 2, next: due('carry out') });

  expect(await handle.result()).toEqual({ status: 'over' });
  expect(seen).toEqual([1, 3]);
});

it('has an unreported outcome looked up, and reports if that is impossible', async () => {
  const lost: unknown[] = [];
  const handle = await start('action', {
    open: () => ({ version: 1, next: { ...due('carry out'), withinMs: 1_000 } as NextRequestStep }),
    carryOut: () => {
      throw new Error('the wire was cut');
    },
    judge: (input) => {
      lost.push(...input.messages.map(({ kind, payload }) => [kind, payload]));
      return { version: 2, next: END, ...answersTo(input) };
    },
  });

  expect(await handle.result()).toEqual({ status: 'over' });
  expect(lost).toEqual([['lost', 'the wire was cut']]);
});
