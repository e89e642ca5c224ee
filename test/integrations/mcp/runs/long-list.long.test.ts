import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startChildWorker } from '../../../support/start-child-worker.ts';
import { until } from '../../../support/until.ts';
import { bounce, startShop } from './shop.ts';

const COUNT = 250;
const PATIENCE_SECONDS = 1_500;

const shop = await startShop();
beforeAll(() => shop.open({ roles: ['executor', 'models'] }));
afterAll(() => shop.close());

it(
  'one approval covers 247 of 250 customers after three errors and a killed worker',
  async () => {
    const { world, calls, hooks } = shop;
    const { mandate, client } = world;
    const customers = Array.from({ length: COUNT }, (_, index) => `Customer ${index + 1}`);
    const failing = [0.1, 0.5, 0.9].map((share) => `Customer ${COUNT * share}`);
    const child = await startChildWorker(mandate, { roles: ['worker'], env: { MANDATE_CONFIG: world.configFile } });
    onTestFinished(() => child.kill());
    for (const customer of failing) hooks.set(`email ${customer}`, bounce);
    // The worker dies before it hears of this error, while the first one has no answer yet.
    hooks.set(`email ${failing[1]}`, async () => {
      await child.kill();
      await mandate.work(['worker']);
      bounce();
    });
    const { run, job } = await shop.plan(customers, 'shop', PATIENCE_SECONDS);
    const requestsBefore = job.billed.length;

    await run.decide('approve');
    const expected = customers.flatMap((name) => [
      `email ${name}`,
      ...(failing.includes(name) ? [] : [`mark ${name}`]),
    ]);
    await until('the last customer', () => calls.includes(expected.at(-1)!), PATIENCE_SECONDS);
    const unknown = await shop.mapUnknown(run.id);
    expect(Object.keys(unknown).sort()).toEqual(failing.toSorted());
    expect(job.billed).toHaveLength(requestsBefore);
    for (const id of Object.values(unknown)) await client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' });
    const { status, error } = await run.result();

    expect(calls).toEqual(expected);
    expect(await run.entries('approval.requested')).toHaveLength(1);
    expect(status).toBe('failed');
    expect(error).toContain(`${COUNT - 3} of ${COUNT} items are done.`);
    const prompt = JSON.stringify(job.requests.at(-1));
    expect(prompt.match(/550 Mailbox/g)).toHaveLength(3);
  },
  2 * PATIENCE_SECONDS * 1_000,
);
