import { existsSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findSandboxFault } from '../../../src/agent-runtime/sandbox.ts';
import { createMandate } from '../../../src/client.ts';
import { createGitWorld } from '../../support/git-world.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(() => mandate.stop());

const hasSandbox = (await findSandboxFault(process.env)) === undefined;
const RESULT = JSON.stringify({ type: 'result', is_error: false, result: 'Done' });

it.runIf(hasSandbox).each([
  ['by default', {}, false],
  ['unless it says sandbox: false', { sandbox: false }, true],
])("keeps a coding agent out of the user's checkout %s", async (_, settings, mayWrite) => {
  const { folder } = createGitWorld({ 'cart.js': 'total' });
  const outside = path.join(folder, 'planted');
  const script = `[ "$0" = --version ] && exit; touch '${outside}'; echo more >> cart.js; echo '${RESULT}'`;
  const stage = anAgentStage([], {
    agent: { id: 'coder', adapter: 'claude', command: ['sh', '-c', script], objective: 'Look.', ...settings },
    repository: { path: folder },
  });
  const client = createMandate(mandate.client);

  const { runId } = await client.start(aRunRequest([stage]));

  expect((await client.result(runId)).status).toBe('completed');
  expect(existsSync(outside)).toBe(mayWrite);
});
