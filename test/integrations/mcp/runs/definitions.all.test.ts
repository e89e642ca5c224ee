import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../../src/contract/agent/exact-plan.ts';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, World, type Run } from '../../../workflows/workflow-agent/world.ts';
import { BANK_COMMAND, declareTools, listBankCalls, pinBank } from './bank.ts';
import { act, someone } from './crm-world.ts';

const PINNED = { $filter: { type: 'string' } };
const RULES = `version: 2
deny: [{ tool: bank/*, when: "'$filter' in input && input['$filter'] == 'secret'", because: it is secret }]
allow: [{ tool: bank/* }]
`;

class Bank extends World {
  protected override readonly kinds = { names: [], module: new URL(import.meta.url) };
}

const world = new Bank();
beforeAll(async () => {
  const bank = { command: BANK_COMMAND, read: ['note'], actions: ['pay', 'file'] };
  await world.open({ config: { mcp: { bank } }, roles: [] });
  writeFileSync(path.join(world.folder, 'mandate.rules.yaml'), RULES);
  pinBank(world.folder, PINNED);
  await world.mandate.work(['worker', 'executor']);
  await world.startWorker();
});
afterAll(() => world.close());

function start(): Promise<Run> {
  const actions = ['bank/pay', 'bank/file'].map((kind) => ({ kind, approval: 'rules' as const }));
  return world.start({ stage: { actions, reads: ['bank'], plan: { agent: true, exact: true, approval: ANA } } });
}

describe('an argument whose name a provider would refuse', () => {
  it("has another name for the model, and its own for the rules and a read's server", async () => {
    const prompt = await (await start()).next();
    const { results } = await prompt.step(
      tool('read', 'bank/note', { filter: 'open', fault: 'echo' }),
      tool('read', 'bank/note', { filter: 'secret' }),
    );

    for (const schema of [prompt.turn.reads?.[0]?.schema, prompt.turn.actions[0]?.payloadSchema]) {
      expect(schema).toHaveProperty('properties.filter');
      expect(schema).not.toHaveProperty('properties.$filter');
    }
    expect(results).toMatchObject([
      { text: expect.stringContaining('"arguments":{"$filter":"open","fault":"echo"}') },
      { outcome: 'refused', reason: expect.stringContaining('it is secret') },
    ]);
  });

  it("has its own name for the rules, the approvers and a step's server", async () => {
    const run = await start();
    const prompt = await (
      await run.next()
    ).step(act('bank/pay', { filter: 'secret' }), act('bank/pay', { filter: 'open', fault: 'echo' }));
    prompt.finish();
    const request = await world.mandate.store.requests.get(await run.request());
    await run.decide('approve');

    expect(prompt.results).toMatchObject([{ reason: expect.stringContaining('it is secret') }, { outcome: 'planned' }]);
    expect(
      readExactPlan(request!.state.question!.approval.action)?.steps.map(({ action }) => action['payload']),
    ).toEqual([{ $filter: 'open', fault: 'echo' }]);
    expect((await run.next()).turn.earlier).toMatchObject([
      { receipt: { params: { arguments: { $filter: 'open' } } } },
    ]);
  });
});

it('a rewording only stops the approved step that passes the reworded number, and alerts once', async () => {
  const [first, second, third] = [someone(), someone(), someone()];
  const run = await start();
  const steps = [
    act('bank/file', { to: first }),
    act('bank/file', { to: second }),
    act('bank/file', { to: third, amount: 5 }),
  ];
  (await (await run.next()).step(...steps)).finish();
  await run.request();
  declareTools(world.folder, {
    ...PINNED,
    to: { type: 'string', description: 'The payee' },
    amount: { type: 'number', description: 'In euros' },
    memo: { type: 'string' },
  });
  await run.decide('approve');
  const { turn } = await run.next();
  const listAlerts = async () =>
    (await world.mandate.store.ledger.listEntries({ type: 'notification.sent' })).filter(
      ({ body }) => body['class'] === 'tool_changed',
    );
  await until('the alert', async () => (await listAlerts()).length > 0);

  expect([first, second, third].map((to) => listBankCalls(world.folder, to).length)).toEqual([1, 1, 0]);
  expect(turn.prompt).toMatch(/stopped at step 3.*reworded amount/);
  expect(JSON.stringify(turn.actions)).not.toMatch(/payee|memo/);
  expect(await world.mandate.store.ledger.listEntries({ type: 'tool.changed' })).toMatchObject([
    { body: { tool: 'bank/file' } },
  ]);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
