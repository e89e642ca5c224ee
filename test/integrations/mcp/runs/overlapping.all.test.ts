import { afterAll, beforeAll, expect, it } from 'vitest';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { until } from '../../../support/until.ts';
import { Run } from '../../../workflows/workflow-agent/world.ts';
import { BANK_COMMAND, listBankCalls } from './bank.ts';
import { act, CrmWorld, someone } from './crm-world.ts';

const FIELDS = ['to', 'fault', 'until'].map((name) => [name, { type: 'string' }]);
const inputSchema = { type: 'object', properties: Object.fromEntries(FIELDS) };
const TOOLS = ['pay', 'email'];
// Once the rules judge these kinds, each step rests on the votes for its plan.
const RULES = `
version: 2
extends: built-in
deny: [{ tool: [bank/pay, bank/email], when: input.to == 'ceo' }]
`;
const JOB = {
  name: 'work',
  workflow: 'oncall',
  objective: 'Pay the invoice, and tell the vendor.',
  actions: TOOLS.map((name) => `bank/${name}`),
  approvers: ['ana'],
};

const world = new CrmWorld();
beforeAll(async () => {
  const files = {
    'tools.json': JSON.stringify(TOOLS.map((name) => ({ name, inputSchema }))),
    [PINS_FILE]: JSON.stringify(Object.fromEntries(JOB.actions.map((kind) => [kind, { inputSchema }]))),
    'mandate.rules.yaml': RULES,
  };
  await world.open({ config: { mcp: { bank: { command: BANK_COMMAND, actions: TOOLS } } }, files });
  await world.startWorker();
});
afterAll(() => world.close());

async function plan(steps: readonly ReturnType<typeof act>[]): Promise<Run> {
  const run = new Run(world, someone());
  await world.client.start({ pipeline: JOB, requester: 'gus' }, { runId: run.id });
  (await (await run.next()).step(...steps)).finish();
  await run.request();
  return run;
}

const countRequests = async (run: Run): Promise<number> => (await run.entries('approval.requested')).length;

it('of two copies of a job that are approved at once, one finishes while the other waits at its payment', async () => {
  const to = someone();
  const [gate, finishPayment] = world.createGate();
  const steps = [act('bank/pay', { to, until: gate }), act('bank/email', { to })];
  const runs = [await plan(steps), await plan(steps)];

  await Promise.all(runs.map((run) => run.decide('approve')));
  const held = await until('a held payment', async () => {
    const counts = await Promise.all(runs.map(countRequests));
    return runs[counts.indexOf(2)];
  });
  const paying = runs.find((run) => run !== held)!;
  finishPayment();

  (await paying.next()).finish();
  expect(await paying.result()).toMatchObject({ status: 'completed' });
  expect(await countRequests(paying)).toBe(1);

  await held.decide('reject');
  (await held.next()).finish();
  await held.result();
  expect(listBankCalls(world.folder, to).map((line) => line.split(' ')[0])).toEqual(['pay', 'email']);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
