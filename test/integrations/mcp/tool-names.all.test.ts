import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../support/until.ts';
import { McpWorld } from './support/mcp-world.ts';

it('holds the tool bank/pay by an approval rule and by a pause that name only pay', async () => {
  const world = await McpWorld.open({
    MANDATE_CONFIG: fileURLToPath(new URL('fixtures/bare-name.yaml', import.meta.url)),
  });
  onTestFinished(async () => {
    await world.removeProjects();
    await world.remove();
  });
  await world.start();
  const project = world.addProject('wait: 1s\nallow:\n  - tool: pay\n');
  const session = await project.connect();
  const pay = async (): Promise<string> => (await session.call('pay', { to: 'ada', amount: 90 })).text;

  expect(await pay()).toContain('Pending review');
  await world.cli.json(['pause', '--tool', 'pay', '--reason', 'audit']);
  await world.decide('ada', 'approve');
  expect(await pay()).toContain('Waiting');
  expect(project.calls()).toEqual([]);

  await world.cli.json(['pause', '--tool', 'balance', '--reason', 'audit']);
  expect((await session.call('balance')).text).toContain('Waiting');

  await world.cli.json(['resume', '--tool', 'pay']);
  await until('the payment', async () => (await pay()) === 'pay ada 90 done');
  expect(project.calls()).toEqual(['pay ada 90']);
});
