import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { ANA } from '../../../workflows/workflow-agent/world.ts';
import { read, ReadWorld } from './read-world.ts';

const world = new ReadWorld();
beforeAll(() => world.openBank({ roles: ['worker'] }));
afterAll(() => world.close());

it('fails a read after a minute without an executor, and the stage if it then plans nothing', async () => {
  const run = await world.startReading({ stage: { plan: { agent: true, exact: true, replan: true, approval: ANA } } });

  (await run.next()).call(read({ to: 'acme' }));

  await vi.waitUntil(async () => (await world.listReads(run)).length > 0, { timeout: 120_000, interval: 1_000 });
  const next = await run.next();
  expect(next.results).toEqual([{ outcome: 'failed', reason: expect.stringContaining("executor didn't answer") }]);
  expect(await world.listReads(run)).toMatchObject([{ tool: 'bank/balance', refusal: 'no_executor' }]);
  next.finish();
  expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('executor') });
}, 180_000);
