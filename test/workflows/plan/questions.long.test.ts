import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { tool } from '../workflow-agent/model.ts';
import { Offboarding, REPLAN } from './offboarding.ts';

const world = new Offboarding();
beforeAll(() => world.open({ roles: ['executor'] }));
afterAll(() => world.close());

it("a question can be answered after Mandate's worker was killed and the agent's was replaced", async () => {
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
  await Promise.all([world.mandate.work(['worker']), world.startWorker()]);
  await run.decide('approve', { reason: 'Jonas Berg' });
  const turn = await run.nextInTurn(2);
  turn.finish();

  expect(turn.turn.prompt).toContain('Jonas Berg');
  expect((await run.result()).status).toBe('completed');
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
