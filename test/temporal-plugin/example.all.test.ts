import { readFileSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, inject, it, onTestFinished } from 'vitest';
import { CallWorld } from '../support/call-world.ts';
import { until } from '../support/until.ts';
import { createApplication } from './application.ts';

const EXAMPLE = fileURLToPath(new URL('../../examples/temporal/', import.meta.url));

it('allows, denies, approves by a signal, lets a deadline pass and replays', async () => {
  const cwd = await createApplication(EXAMPLE);
  const rules = readFileSync(`${EXAMPLE}mandate.rules.yaml`, 'utf8');
  const world = await CallWorld.start({ rules: `approvers: [ana]\n${rules}` });
  const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key, TEMPORAL_ADDRESS: inject('temporalAddress') };
  const worker = execa(process.execPath, ['worker.mjs'], { cwd, env, reject: false });
  onTestFinished(async () => {
    worker.kill('SIGKILL');
    await world.stop();
    rmSync(cwd, { recursive: true, force: true });
  });
  const run = async (...words: string[]) => (await execa(process.execPath, words, { cwd, env })).stdout;

  const orders = ['A-1 40', 'A-2 9000', 'A-3 250', 'hurry 250'];
  const printed = Promise.all(orders.map((order) => run('start.mjs', ...order.split(' '))));
  const { requestId } = await until(
    'the request',
    async () => (await world.client.inbox({ run: 'session/support/return-A-3' }))[0],
  );
  await world.mandate.client.workflow.getHandle(`action/${requestId}`).signal('approve', { by: 'ana' });

  expect(await printed).toEqual([
    'Refunded 40 for A-1',
    'Not refunded (Mandate.denied)',
    'Refunded 250 for A-3',
    'Not refunded (Mandate.failed)',
  ]);
  expect(await run('replay.mjs', 'A-3')).toBe('The history replays.');
});
