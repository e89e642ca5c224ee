import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate({ env: { MANDATE_MAX_AGENTS: '1' } });
});
afterAll(() => mandate.stop());

it('agents that wait for a task leave their places to the one that has it', async () => {
  const client = createMandate(mandate.client);
  const stages = ['one', 'two', 'three'].map((name) => anAgentStage(undefined, { name, task: 'release' }));

  const run = await client.start(
    aRunRequest([{ kind: 'parallel', name: 'all', branches: stages.map((each) => [each]) }]),
  );

  expect((await client.result(run.runId)).status).toBe('completed');
});
