import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runWorkflowId, TASK_QUEUES } from '../../../src/contract/ids.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { within } from '../../support/until.ts';
import { tool } from './model.ts';
import { ANA, World } from './world.ts';

const ROUNDED = Number('9007199254740993');

const world = new World();
beforeAll(async () => {
  await world.open({ config: { kinds: [{ name: 'pay', activity: 'Pay', taskQueue: world.taskQueue, undo: 'yes' }] } });
  await world.startWorker();
});
afterAll(() => world.close());

const start = (stage = {}) => world.start({ stage: { actions: [{ kind: 'pay', approval: 'none' }], ...stage } });

describe.concurrent('an integer above 2^53 from a workflow agent', () => {
  it.for([
    ['rejected', {}],
    ['refused', { plan: { agent: true, exact: true, approval: ANA } }],
  ] as const)('is %s in a proposal, and the answer has no digits to copy', async ([outcome, stage]) => {
    const run = await start(stage);

    const answered = await (await run.next()).step(tool('pay', { target: {}, payload: { account: ROUNDED } }));
    answered.finish();

    expect(answered.results).toMatchObject([
      { outcome, reason: expect.stringMatching(/payload\.account: .*send it as a string/) },
    ]);
    expect(JSON.stringify(answered.results)).not.toContain(String(ROUNDED));
  });

  it('is left out of its result, which later stages read', async () => {
    const run = await start();
    (await run.next()).finish({ account: ROUNDED, count: 2 });

    const { stages } = await within('the end', world.client.result(run.id));

    expect(stages[0]?.result).toEqual({ account: expect.stringContaining('2^53'), count: 2 });
  });
});

it('refuses a run that a plain Temporal client starts with such an integer as an input', async () => {
  const request = aRunRequest([anAgentStage()], { inputs: { account: { type: 'number' } } });

  const running = world.mandate.client.workflow.execute('governedRun', {
    workflowId: runWorkflowId(randomUUID()),
    taskQueue: TASK_QUEUES.worker,
    args: [{ ...request, inputs: { account: ROUNDED } }],
  });

  await expect(within('the refusal', running)).rejects.toMatchObject({
    cause: { message: expect.stringContaining('inputs.account: the integer is too large') },
  });
});
