import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, inject, it, onTestFinished } from 'vitest';
import type { TemporalServer } from '../../../src/dev/temporal-server.ts';
import { SEARCH_ATTRIBUTES } from '../../../src/contract/ids.ts';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { startTemporalServer, THRIFTY_SETTINGS } from '../../support/temporal-server.ts';
import { tool } from '../workflow-agent/model.ts';
import { Offboarding, REPLAN } from './offboarding.ts';

const world = new Offboarding();
let folder: string;
let temporal: TemporalServer;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-questions-'));
  temporal = await startTemporalServer({
    binary: inject('temporalBinary'),
    dataFile: join(folder, 'temporal.db'),
    uiPort: null,
    searchAttributes: SEARCH_ATTRIBUTES,
    settings: THRIFTY_SETTINGS,
  });
  await world.open({ address: temporal.address, namespace: 'default', roles: ['executor'] });
});
afterAll(async () => {
  await world.close();
  await temporal.stop();
  await rm(folder, { recursive: true });
});

async function killAndRestartTemporal(): Promise<void> {
  process.kill(temporal.pid, 'SIGKILL');
  await temporal.waitForEnd();
  await temporal.restart();
  await temporal.connectWhenReady(() => world.mandate.client.workflow.count());
}

it("a question can be answered after Temporal and Mandate's worker were killed and the agent's was replaced", async () => {
  const stopAgent = await world.startWorker();
  const worker = await startChildWorker(world.mandate, {
    roles: ['worker'],
    env: { MANDATE_CONFIG: world.configFile },
  });
  onTestFinished(() => worker.kill());
  const run = await world.start(REPLAN);
  (await run.next()).reply({ unawaited: [tool('ask', 'Which Jonas?')], end: 'return' });
  await run.request();

  await Promise.all([worker.kill(), stopAgent()]);
  await killAndRestartTemporal();
  await Promise.all([world.mandate.work(['worker']), world.startWorker()]);
  await run.decide('approve', { reason: 'Jonas Berg' });
  const turn = await run.nextInTurn(2);
  turn.finish();

  expect(turn.turn.prompt).toContain('Jonas Berg');
  expect((await run.result()).status).toBe('completed');
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
