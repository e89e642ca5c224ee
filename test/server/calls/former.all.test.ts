import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ToolCallInput } from '../../../src/contract/call/call.ts';
import { CallWorld } from '../../support/call-world.ts';

const RULES = `
approvers: [ana]
deny: [{ tool: erase }]
ask: [{ tool: wire }]
allow: [{ tool: '*' }]
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

/** Returns one call as an earlier version of a program made it, and as the current one does. */
function twoForms(formerTool: string, tool: string, more: object = {}): [ToolCallInput, ToolCallInput] {
  const [session, formerly] = [randomUUID(), { tool: formerTool, input: { to_account: 'A' } }];
  return [
    { session, ...formerly, ...more },
    { session, tool, input: { toAccount: 'A' }, formerly, ...more },
  ];
}

it.each([{}, { key: 'order-1' }])('answers a call with the result that its former form has (%j)', async (more) => {
  const [former, current] = twoForms('pay', 'pay_out', more);
  const attempt = randomUUID();
  const { id = '' } = await world.call({ ...former, attempt });
  await world.report(id, { attempt, outcome: 'happened', result: 'paid' });

  expect(await world.call(current)).toMatchObject({ status: 'done', id, result: 'paid' });
});

it('judges a call by its current name if its former form has no action', async () => {
  expect(await world.call(twoForms('wire', 'pay_out')[1])).toMatchObject({ status: 'run' });
});

it('joins the request of the former form, and still denies the current name', async () => {
  const [former, current] = twoForms('wire', 'pay_out');
  const { id } = await world.call(former);

  expect(await world.call(current)).toMatchObject({ status: 'waiting', id });
  expect(await world.call({ ...current, tool: 'erase' })).toMatchObject({ status: 'denied' });
});

it('does not execute a waiting call whose former form has run in the meantime', async () => {
  const [former, current] = twoForms('pay', 'wire');
  await world.call(current);
  const attempt = randomUUID();
  const { id = '' } = await world.call({ ...former, attempt });
  await world.report(id, { attempt, outcome: 'happened' });

  expect(await world.call(current)).toMatchObject({ status: 'done', id });
});
