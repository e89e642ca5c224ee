import { existsSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { until } from '../support/until.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { createTask } from './support/task.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(() => mandate.stop());

const program = await installCodingAgent(CODING_AGENTS.claude);

it.runIf(program !== undefined)('refuses an allowed call of a task while its tool is paused', async () => {
  const task = await createTask(mandate, 'claude', program ?? '');
  const order = { by: 'ana', reason: 'an audit', time: new Date().toISOString() };
  await mandate.store.pauses.pause({ scope: 'tool', tool: 'Bash' }, order);
  await task.start(['touch made.txt', { say: 'Nothing to do' }]);

  expect(await until('the answer to the call', () => task.model.results()[0])).toContain('has paused Bash: an audit');
  expect(existsSync(path.join(task.tree(), 'made.txt'))).toBe(false);
});
