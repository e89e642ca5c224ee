import { randomUUID } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { CallWorld } from '../../support/call-world.ts';
import { until } from '../../support/until.ts';
import { openCli } from '../support/mandate-cli.ts';

it('asks about an outcome that blocks an agent, and settles alike ones together', async () => {
  const world = await CallWorld.start({ rules: 'allow:\n  - tool: pay\n' });
  const cli = await openCli({ TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace });
  onTestFinished(async () => void (await Promise.all([world.stop(), cli.remove()])));
  const pay = async (order: number, error?: string) => {
    const attempt = randomUUID();
    const { id = '', status } = await world.call({ session: 's', tool: 'pay', input: { order }, attempt });
    if (error !== undefined) await world.report(id, { attempt, outcome: 'unknown', error });
    return { id, status };
  };
  const [first, , blocking] = [
    await pay(1, 'no balance for 1'),
    await pay(2, 'no balance for 2'),
    await pay(3, 'timeout'),
  ];
  await pay(4, 'timeout');
  await pay(3);
  await until('all outcomes', async () => (await world.client.unknowns()).length === 4);
  const settle = (id: string, ...more: string[]) =>
    cli.run(['reconcile', id, 'did-not-happen', '--as', 'ana', ...more]);

  expect((await cli.run(['status'])).stdout).toMatch(/^unknown outcomes +4 to check/m);
  expect((await cli.run(['inbox'])).stdout).toMatch(/^Did it happen\? Pay.*3.*\n.*\n +error +timeout\n +answer .*$/);
  expect((await cli.run(['inbox', '--unknown'])).stdout).toMatch(/--alike 2\n +avoid .*nothingHappened/);
  expect(await settle(first.id, '--alike', '3')).toMatchObject({ exitCode: 2 });
  expect((await settle(first.id, '--alike', '2')).stdout.match(/^Recorded/gm)).toHaveLength(2);
  await settle(blocking.id);

  expect(await world.client.unknowns()).toMatchObject([{ error: 'timeout' }]);
  expect((await pay(3)).status).toBe('run');
});
