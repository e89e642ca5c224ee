import { afterAll, beforeAll, expect, it } from 'vitest';
import { startConformant } from './support/conformant.ts';
import { FOR_BANK, McpWorld } from './support/mcp-world.ts';
import { withVersion } from '../../support/with-version.ts';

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

it('asks for a corrected call, unless a copy has already run', async () => {
  const project = world.addProject('allow:\n  - { tool: bank/pay, when: input.amount < 10 }\n');
  const session = await project.connect();
  const sendBack = async (amount: number) => {
    const decision = world.decide('eve', 'reject', '--reason', 'Request changes: Pay less');
    return (await Promise.all([session.call('pay', { to: 'eve', amount }), decision]))[0];
  };

  expect(await sendBack(90)).toEqual(saying('Pay less. Call pay again now', true));
  await session.call('pay', { to: 'eve', amount: 9 });
  project.write('mandate.rules.yaml', withVersion('ask:\n  - tool: bank/pay\n'));
  expect(await sendBack(9)).toEqual(saying('do not try to do the same', true));
});

it('needs approval for a second correction of a call', async () => {
  const project = world.addProject('allow:\n  - { tool: bank/pay, when: input.amount < 10 }\n');
  const session = await project.connect();
  const pay = (amount: number) => session.call('pay', { to: 'ivy', amount });
  await Promise.all([pay(90), world.decide('ivy', 'reject', '--reason', 'Request changes: Pay less')]);
  await pay(9);

  const [second] = await Promise.all([pay(8), world.decide('ivy', 'reject')]);

  expect(second).toEqual(saying('only the second one was declined', true));
});

it('executes an approved call with its edits, and not a rejected one', async () => {
  const project = world.addProject('extends: none\nask:\n  - { tool: bank/pay, editable: [amount] }\n');
  const session = await project.connect();

  const [approved] = await Promise.all([
    session.call('pay', { to: 'ada', amount: 90 }),
    world.decide('ada', 'approve', '--edit', 'amount=9'),
  ]);
  // It claims to read, but its name says otherwise.
  const [rejected] = await Promise.all([session.call('delete_account', { to: 'bob' }), world.decide('bob', 'reject')]);

  expect(approved).toEqual(saying('pay ada 9 done\nMandate: an approver has changed these arguments: {"amount":9}'));
  expect(rejected).toEqual(saying('because I say so', true));
  project.write('mandate.rules.yaml', withVersion('extends: none\nwait: 1s\n'));
  expect(await session.call('delete_account', { to: 'bob' })).toEqual(saying('because I say so', true));
  expect(await world.listRequests('bob')).toEqual([]);
  expect(project.calls()).toEqual(['pay ada 9']);
});

it('hides the credentials of a server from the model', async () => {
  const env = { BANK_TOKEN: 'secret-of-the-bank' };
  const session = await world.addProject().connect([...FOR_BANK, '--env', 'BANK_TOKEN'], env);

  expect(await session.call('balance', { fault: 'leak' })).toEqual(saying('"BANK_TOKEN":"[redacted BANK_TOKEN]"'));
});

it('covers a later round of a call only with the approved arguments', async () => {
  const [project, tool] = [world.addProject(), 'test_input_required_result_multi_round'];
  const options = { versionNegotiation: { mode: { pin: '2026-07-28' } }, capabilities: { elicitation: {} } } as const;
  const session = await project.connect(['--name', 'remote', '--for', await startConformant()], {}, options);
  const answer = { action: 'accept', content: { name: 'Ada', color: 'red' } } as const;
  let changed: Promise<unknown> | undefined;
  session.client.setRequestHandler('elicitation/create', async () => {
    if (changed !== undefined) return answer;
    project.write('mandate.rules.yaml', withVersion('wait: 1s\n'));
    const round = { name: tool, arguments: { amount: 9_000 }, requestState: 'one', inputResponses: { step1: answer } };
    await (changed = session.client.callTool(round));
    return answer;
  });

  const [approved] = await Promise.all([session.call(tool, { amount: 9 }), world.decide(tool)]);

  expect(JSON.stringify(await changed)).toContain('Waiting');
  expect(approved).toEqual(saying('red'));
});
