import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import type { ReplayOptions, TestMandate, TestRun } from '../../src/testing.ts';
import { replayFiles } from '../../src/testing/replay.ts';
import { startWithWorkflows } from '../../src/testing/start.ts';
import { anAgentStage, aRunRequest } from '../support/pipelines.ts';

const bundle = { codePath: inject('workflowBundle') };
const workflowsPath = fileURLToPath(new URL('fixtures/agents.ts', import.meta.url));
const stage = anAgentStage([], {
  agent: { id: 'oncall', workflow: 'oncall', objective: 'Close an item.' },
  actions: [{ kind: 'ledger_done', approval: { approvers: [{ id: 'lea' }] } }],
});
const { pipeline } = aRunRequest([stage], { items: ['mocked'] });

let mandate: TestMandate;
let connection: NativeConnection;
let code: string;
let run: TestRun;
let files: string[];

beforeAll(async () => {
  const config = { workflows: ['oncall', 'planner'].map((name) => ({ name, taskQueue: 'ops' })) };
  mandate = await startWithWorkflows({ config, people: ['lea'], timeoutSeconds: 120 }, bundle);
  ({ code } = await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') }));
  connection = await NativeConnection.connect({ address: mandate.address });
  const activities = { chooseItem: async () => 'mocked' };
  const worker = await Worker.create({ connection, taskQueue: 'ops', workflowBundle: { code }, activities });
  await worker.runUntil(async () => {
    run = await mandate.start({ pipeline, runId: 'night' });
    await (await run.waitForRequest()).skipTime('30d');
    await run.result();
  });
  files = await run.saveHistories(path.join(mandate.dataFolder, 'histories'));
});
afterAll(async () => {
  await connection.close();
  await mandate.close();
});

const replay = (options?: ReplayOptions) => replayFiles(files, bundle, options);

describe("a workflow agent in a test's Mandate", () => {
  it('uses mocked activities, and learns that its request has expired after skipTime', async () => {
    expect(await run.effects()).toMatchObject([{ target: { item: 'mocked' } }]);
    expect(await run.result()).toMatchObject({ approvals: [{ status: 'expired' }], stages: [{ summary: 'expired' }] });
  });

  it("has its exact plan's steps listed and skipped", async () => {
    const items = ['one', 'two'];
    const actions = items.map((item) => ({ kind: 'ledger_done', target: { item }, payload: {} }));
    const plan = { agent: true, exact: true, approval: { approvers: [{ id: 'lea' }] } };
    const planning = { ...stage, plan, agent: { ...stage.agent, workflow: 'planner' } };
    const { pipeline } = aRunRequest([planning], { items, inputs: { actions: { type: 'string' } } });
    const worker = await Worker.create({ connection, taskQueue: 'ops', workflowBundle: { code } });

    await worker.runUntil(async () => {
      const planned = await mandate.start({ pipeline, inputs: { actions: JSON.stringify(actions) } });
      const request = await planned.waitForRequest();
      await expect(request.approve({ by: 'lea', skip: [3] })).rejects.toMatchObject({ type: 'InvalidInput' });
      const { steps } = await request.approve({ by: 'lea', skip: [1] });
      await planned.result();

      expect(steps).toMatchObject([{ number: 1, action: actions[0], isSkipped: true }, { isSkipped: false }]);
      expect(await planned.effects()).toMatchObject([{ target: { item: 'two' }, status: 'completed' }]);
    });
  });

  it('has its history saved under a safe name', () => {
    expect(files).toContain(path.join(mandate.dataFolder, 'histories', 'night.6-.._ops__close.json'));
  });

  it("is skipped along with its sub-agents in a replay without the user's workflows", async () => {
    const types = (await replay()).map(({ workflowType }) => workflowType);

    expect(types).toEqual(['governedRun', 'action', 'agentRun', 'mandateEvent']);
  });

  it("is replayed with the user's workflows", async () => {
    expect((await replay({ workflowBundle: { code } })).map(({ file }) => file)).toEqual(files);
  });

  it('fails to replay after an incompatible change', async () => {
    const workflowBundle = { code: code.replaceAll('chooseItem', 'selectItem').replaceAll('oncall', 'onduty') };

    await expect(replay({ workflowBundle })).rejects.toMatchObject({
      errors: [
        { message: expect.stringMatching(/oncall\.json: .*no such function/s) },
        { message: expect.stringContaining('close.json'), cause: { name: 'DeterminismViolationError' } },
      ],
    });
  });

  it("can't be replayed with both a path and a bundle", async () => {
    await expect(replay({ workflowsPath, workflowBundle: { code } })).rejects.toThrow('not both');
  });
});
