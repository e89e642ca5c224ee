import { afterAll, beforeAll, expect, it } from 'vitest';
import { findSandboxFault } from '../../../src/agent-runtime/sandbox.ts';
import { createMandate, type RunReport } from '../../../src/client.ts';
import { decideMode } from '../../../src/config/mode.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'] });
  const given = { hasDatabaseUrl: false, hasTemporal: true, usesApi: false, trustsNamespace: false };
  Object.assign(mandate.config, { mode: decideMode(mandate.folder, { url: 'https://mandate.example.org' }, given) });
  await mandate.work(['agents']);
});
afterAll(() => mandate.stop());

async function run(sandbox: boolean): Promise<RunReport> {
  const client = createMandate(mandate.client);
  const { agent, ...stage } = anAgentStage();
  const program = { ...agent, command: ['echo', '{"type":"done"}'], sandbox };
  return client.result((await client.start(aRunRequest([{ ...stage, agent: program }]))).runId);
}

it("doesn't start a program without a sandbox beside a team server's keys", async () => {
  expect(await run(false)).toMatchObject({
    status: 'failed',
    stages: [{ error: expect.stringContaining("could read the server's keys") }],
  });
});

it.runIf((await findSandboxFault(process.env)) === undefined)('starts one with a sandbox', async () => {
  expect(await run(true)).toMatchObject({ status: 'completed' });
});
