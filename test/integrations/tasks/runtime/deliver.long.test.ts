import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startDeliveryWorld } from '../../../support/delivery-world.ts';
import { writeFiles } from '../../../support/git-world.ts';
import { startChildWorker } from '../../../support/start-child-worker.ts';
import { until } from '../../../support/until.ts';
import { selectRepetitions } from '../../../support/repetitions.ts';

it.each(
  selectRepetitions([
    ['a push', {}],
    ['a follow-up', { existing: 'fix/cart' }],
  ]),
)('looks %s up if the executor is killed during it, and pushes once', async (_, options) => {
  const world = await startDeliveryWorld({ token: 'GH_TOKEN', roles: ['worker'], ...options });
  if ('existing' in options)
    world.github.pulls.push({ title: 'Round', body: '', head: world.branch, base: 'main', draft: true });
  const { root, remote, mandate } = world;
  const [pushes, released] = [path.join(root, 'pushes'), path.join(root, 'released')];
  // The remote holds the push until the first look-up has found nothing, or the test is over.
  const hook = `#!/bin/sh\ncat >> ${pushes}\nwhile [ -e ${pushes} ] && [ ! -e ${released} ]; do sleep 0.1; done\n`;
  writeFiles(remote, { 'hooks/pre-receive': hook }, 0o755);
  const victim = await startChildWorker(mandate, { roles: ['executor'], env: world.options.env });
  onTestFinished(() => victim.kill());
  const { change, deliver } = await world.work({ 'cart.js': 'const total = 2;\n' });
  const delivery = deliver();

  await (await world.requestOf('push-1')).handle.signal('approve', 'ana');
  await until('the push', () => existsSync(pushes));
  await victim.kill();
  await mandate.work(['executor']);
  await until('a look-up', async () => (await world.stateOf('push-1'))?.draft?.status === 'needs_reconciliation');
  writeFiles(root, { released: '' });

  expect(await delivery).toMatchObject({ push: { outcome: 'completed' }, note: expect.stringContaining('/pull/1') });
  expect(world.tipOf(world.branch)).toBe(change.commit);
  expect(readFileSync(pushes, 'utf8').trim().split('\n')).toHaveLength(1);
  expect(world.github.pulls).toHaveLength(1);
  expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
});
