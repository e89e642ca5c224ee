import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type * as temporal from '../../../packages/tools/temporal/index.ts';
import { startPageServer, type PageServer } from '../../../src/server/server.ts';
import { built } from '../../cli/support/built.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { createCallsOn } from '../../support/call-deps.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { scale, tool } from './model.ts';
import { ANA, World, type Run } from './world.ts';

const PLUGIN = new URL('../../../dist/mandate-tools/temporal.js', import.meta.url);

const world = new World();
let server: PageServer;
let stopWorker: () => Promise<void>;
beforeAll(async () => {
  await built();
  await world.open();
  const { store } = world.mandate;
  const rules = path.join(world.folder, 'mandate.rules.yaml');
  await writeFile(rules, '{ version: 2, approvers: [ana], ask: [{ tool: readMetrics }] }');
  const calls = createCallsOn(world.mandate, rules);
  const unused = { cancelStandingApproval: async () => undefined, operators: undefined, log: () => undefined };
  server = await startPageServer(
    { ...unused, store, mandate: world.client, calls, loadRules: calls.loadRules },
    '127.0.0.1',
    0,
  );

  const { MandatePlugin } = (await import(PLUGIN.href)) as typeof temporal;
  const access = { url: `http://127.0.0.1:${server.port}`, agentKey: await issueAgentKey(store, 'support') };
  const plugins = [new MandatePlugin({ ...access, activities: ['readMetrics'], maxPollSeconds: 1 })];
  const workflowsPath = fileURLToPath(new URL('fixtures/workflows.ts', import.meta.url));
  const workflowBundle = await bundleWorkflowCode({ workflowsPath, plugins, logger: new DefaultLogger('ERROR') });
  stopWorker = await world.startWorker({ plugins, workflowBundle });
});
afterAll(async () => {
  await stopWorker();
  await server.close();
  await world.close();
});

async function callGovernedActivity(run: Run): Promise<string> {
  (await run.next()).call(tool('readMetrics'));
  const session = `session/support/${run.turn().workflowId}`;
  return until("the plugin's request", async () => (await world.client.inbox({ run: session }))[0]?.requestId);
}

it("records MandatePlugin's calls in their own session, and proposals in the run", async () => {
  const run = await world.start({ approval: ANA });
  const requestId = await callGovernedActivity(run);
  expect(await world.client.inbox({ run: run.id })).toEqual([]);
  await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });
  (await run.next()).call(scale('i-0a1b2c3d4e'));
  await run.decide('approve');
  (await run.next()).finish();

  expect(await world.client.result(run.id)).toMatchObject({
    status: 'completed',
    effects: [{ kind: 'scale', status: 'completed' }],
  });
});

it("doesn't stop the turn's clock for a call of MandatePlugin, and withdraws the call at the timeout", async () => {
  const run = await world.start({ agent: { timeoutSeconds: 15 } });
  const requestId = await callGovernedActivity(run);

  expect(await run.result()).toMatchObject({
    status: 'failed',
    error: expect.stringContaining('waiting in MandatePlugin'),
  });
  await until('the withdrawal', async () => (await world.client.request(requestId)).status === 'cancelled');
});
