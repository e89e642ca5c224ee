import { afterAll, beforeAll, expect, it } from 'vitest';
import { FOR_BANK, McpWorld } from './support/mcp-world.ts';

const saying = (text: string, isError = false): object => ({ text: expect.stringContaining(text), isError });

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
  await world.start();
});
afterAll(async () => {
  await world.removeProjects();
  await world.remove();
});

it('executes an approved call with its edits, and not a rejected one', async () => {
  const project = world.addProject('ask:\n  - { tool: bank/pay, editable: [amount] }\n');
  const session = await project.connect();

  const [approved] = await Promise.all([
    session.call('pay', { to: 'ada', amount: 90 }),
    world.decide('ada', 'approve', '--edit', 'amount=9'),
  ]);
  // It claims to read, but its name says otherwise.
  const [rejected] = await Promise.all([session.call('delete_account', { to: 'bob' }), world.decide('bob', 'reject')]);

  expect(approved).toEqual(saying('pay ada 9 done\nMandate: an approver has changed these arguments: {"amount":9}'));
  expect(rejected).toEqual(saying('because I say so', true));
  project.write('mandate.rules.yaml', 'wait: 1s\n');
  expect(await session.call('delete_account', { to: 'bob' })).toEqual(saying('because I say so', true));
  expect(await world.listRequests('bob')).toEqual([]);
  expect(project.calls()).toEqual(['pay ada 9']);
});

it('hides the credentials of a server from the model', async () => {
  const env = { BANK_TOKEN: 'secret-of-the-bank' };
  const session = await world.addProject().connect([...FOR_BANK, '--env', 'BANK_TOKEN'], env);

  expect(await session.call('balance', { fault: 'leak' })).toEqual(saying('"BANK_TOKEN":"[redacted BANK_TOKEN]"'));
});
