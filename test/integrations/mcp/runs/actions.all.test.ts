import { randomUUID } from 'node:crypto';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readConfigFile } from '../../../../src/config/file.ts';
import { readExactPlan } from '../../../../src/contract/agent/exact-plan.ts';
import { PageWorld } from '../../../support/page-world.ts';
import { readUnfoldedText } from '../../../support/unfolded-text.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, World, type Setup } from '../../../workflows/workflow-agent/world.ts';
import { BANK_COMMAND, listBankCalls, pinBank } from './bank.ts';

const ACTIONS = [
  'pay',
  'file',
  { tool: 'note', undo: 'yes', returnedError: 'failed' },
  { tool: 'book', key: ['to'], inputs: ['tenant'] },
  { tool: 'hold', timeoutSeconds: 1 },
];
const RULES = `version: 2
extends: built-in
allow:
  - { tool: bank/file, when: "has(input.amount) && input.amount == 77" }
deny:
  - { tool: bank/pay, when: "has(input.amount) && input.amount > 1000", because: that is too much }
  - { tool: bank/hold, when: "has(input.path) && context.account.isFrozen", because: it is frozen }
`;

class Bank extends World {
  protected override readonly kinds = { names: [], module: new URL(import.meta.url) };
}

const world = new Bank();
let page: PageWorld;
beforeAll(async () => {
  await world.open({
    config: { mcp: { bank: { command: [...BANK_COMMAND, 'books/2026'], actions: ACTIONS } } },
    roles: [],
  });
  writeFileSync(path.join(world.folder, 'mandate.rules.yaml'), RULES);
  mkdirSync(path.join(world.folder, 'books/2026'), { recursive: true });
  symlinkSync(world.mandate.folder, path.join(world.folder, 'shortcut'));
  pinBank(world.folder);
  await world.mandate.work(['worker', 'executor']);
  await world.startWorker();
  page = new PageWorld(world.mandate.store);
  await page.people('ana');
});
afterAll(() => world.close());

const call = (name: string, payload: object) =>
  tool('propose', { action: { kind: `bank/${name}`, target: {}, payload } });
const someone = () => randomUUID().replaceAll(/[\d-]/g, '').padEnd(6, 'x') + randomUUID().replaceAll(/[\d-]/g, 'z');

async function plan(calls: ReturnType<typeof call>[], setup: Setup = {}) {
  const actions = ['pay', 'file', 'note', 'book', 'hold'].map((name) => ({
    kind: `bank/${name}`,
    approval: 'rules' as const,
  }));
  const stage = { actions, plan: { agent: true as const, exact: true, replan: true, approval: ANA } };
  const run = await world.start({ stage, inputs: { tenant: 'kestrel' }, ...setup });
  const planned = await (await run.next()).step(...calls);
  planned.finish();
  return { run, answers: planned.results };
}

async function readPage(id: string): Promise<string> {
  return readUnfoldedText(await (await page.get(`/requests/${id}`, await page.signIn('ana'))).text());
}

describe.concurrent("an MCP server's tools in a plan", () => {
  it('run once each after one approval, and their results reach the agent', async () => {
    const to = someone();
    const { run } = await plan([
      call('file', { to, amount: 5 }),
      call('file', { to, amount: 6, says: '{"id":"T-7"}' }),
    ]);
    const text = await readPage(await run.request());
    expect(listBankCalls(world.folder, to)).toEqual([]);
    await run.decide('approve');
    const next = await run.next();
    next.finish();

    expect(text).toContain('May be permanent 2 × File in bank');
    expect(text.match(/be undone|permanent/g)).toHaveLength(1);
    expect(next.turn.prompt).toContain('{"id":"T-7"}');
    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(listBankCalls(world.folder, to)).toEqual([`file ${to} 5`, `file ${to} 6`]);
  });

  it('still count as irreversible, unless their settings say otherwise', async () => {
    const { run } = await plan([call('file', { to: someone() }), call('note', { to: someone() })]);
    const request = await world.client.request(await run.request());

    expect(request.irreversible).toBe(true);
    expect(readExactPlan(request.action)?.steps.map(({ irreversible }) => irreversible)).toEqual([true, false]);
  });

  it.each([
    ['an undeclared argument', 'pay', { force: true }, 'unknown field'],
    ["one of the run's inputs", 'book', { tenant: 'other' }, 'the run sets this field'],
    ['a rounded integer', 'pay', { amount: 2 ** 60 }, 'as a string'],
    ["a user's rule", 'pay', { amount: 5000 }, 'that is too much'],
    ['a rule that needs facts', 'hold', { path: 'a' }, 'Denied by rule'],
    ['a built-in rule', 'note', { sql: 'DROP TABLE invoices' }, 'drop-data'],
    ["the rules' file", 'note', { path: 'mandate.rules.yaml' }, 'change-guardrails'],
    ["the pins, from the server's own folder", 'note', { path: '../../mandate.mcp.json' }, 'change-guardrails'],
    ["a link to Mandate's data", 'note', { path: 'shortcut/mandate.db' }, 'change-guardrails'],
  ])('are refused with %s', async (_what, name, payload, reason) => {
    const to = someone();
    const { answers } = await plan([call(name, { to, ...payload })]);

    expect(answers).toMatchObject([{ outcome: 'refused', reason: expect.stringContaining(reason) }]);
    expect(listBankCalls(world.folder, to)).toEqual([]);
  });

  it("are refused if the configuration doesn't list them, whatever the server offers", async () => {
    const actions = [{ kind: 'bank/balance', approval: 'none' as const }];

    await expect(world.start({ stage: { actions } })).rejects.toThrow('bank/balance');
  });

  it('wait for an operator after an ordinary error, which the agent then reads with their reason', async () => {
    const { run } = await plan([call('pay', { to: someone(), error: 'No such account' })]);
    await run.decide('approve');
    const { draftId } = await run.action('needs_reconciliation');
    await world.client.reconcile(draftId, { outcome: 'did_not_happen', by: 'ana', reason: 'The statement lacks it' });

    const { prompt } = (await run.next()).turn;
    expect(prompt).toContain('No such account');
    expect(prompt).toContain('The statement lacks it');
  });

  it('stop the plan without an operator if their errors change nothing', async () => {
    const to = someone();
    const { run } = await plan([call('note', { to, error: 'No such account' }), call('pay', { to })]);
    await run.decide('approve');

    expect((await run.next()).turn.prompt).toMatch(/stopped at step 1.*No such account/);
    expect(listBankCalls(world.folder, to)).toEqual([]);
  });

  it("get the run's inputs, and run once for a key in all runs", async () => {
    const to = someone();
    const { run } = await plan([call('book', { to, fault: 'echo' })]);
    await run.decide('approve');

    expect((await run.next()).turn.prompt).toContain('"tenant":"kestrel"');
    expect((await plan([call('book', { to, amount: 9 })])).answers).toMatchObject([{ outcome: 'refused' }]);
    expect(listBankCalls(world.folder, to)).toHaveLength(1);
  });

  it('are unknown after their timeout, and a late answer settles that without a second call', async () => {
    const to = someone();
    const { run } = await plan([call('hold', { to, until: to })]);
    await run.decide('approve');
    // An attempt has 30 more seconds to record its outcome.
    const { draftId } = await run.action('needs_reconciliation', 120);
    const { errorCause } = await world.client.draft(draftId);
    const denial = world.client.reconcile(draftId, { outcome: 'did_not_happen', by: 'ana', reason: 'Not there' });
    const answer = await denial.finally(() => writeFileSync(path.join(world.folder, to), ''));

    expect(errorCause?.code).toBe('timed_out');
    expect(answer).toMatchObject({ isActivityOpen: true });
    await run.action('completed');
    expect(listBankCalls(world.folder, to)).toHaveLength(1);
  }, 240_000);
});

it("the inbox has what a single action's title leaves out, and says of a plan that it may be permanent", async () => {
  const says = 'Filed as agreed on the phone, on Monday.';
  const { run } = await plan([call('file', { to: someone() })]);
  const single = await world.start({ stage: { actions: [{ kind: 'bank/file', approval: ANA }] } });
  (await single.next()).call(call('file', { to: someone().slice(0, 12), amount: 77, says }));
  await Promise.all([run.request(), single.request()]);
  const inbox = readUnfoldedText(await (await page.get('/inbox', await page.signIn('ana'))).text());

  expect(inbox).toContain(`Says: ${says}`);
  expect(inbox).toContain('1 may be permanent');
  await Promise.all([run.decide('reject', { reason: 'No' }), single.decide('reject', { reason: 'No' })]);
});

it('a tool that is pinned again needs a new approval, for a step and for a single action', async () => {
  const [stepTo, singleTo] = [someone(), someone()];
  const { run } = await plan([call('file', { to: stepTo })]);
  await run.request();
  const single = await world.start({ stage: { actions: [{ kind: 'bank/file', approval: ANA }] } });
  (await single.next()).call(call('file', { to: singleTo }));
  expect(await readPage(await single.request())).toMatch(/May be permanent.*doesn't know whether this can be undone/);

  await world.mandate.rest();
  pinBank(world.folder, { fee: { type: 'number' } });
  const { kinds, mcpServers } = readConfigFile(world.configFile);
  Object.assign(world.mandate.config, { kinds, mcpServers });
  await world.mandate.work(['worker', 'executor']);
  await run.decide('approve');
  await single.decide('approve');

  expect((await run.next()).turn.prompt).toMatch(/stopped at step 1.*pinned again/);
  expect((await single.next()).results).toMatchObject([{ reason: expect.stringContaining('pinned again') }]);
  expect([stepTo, singleTo].flatMap((to) => listBankCalls(world.folder, to))).toEqual([]);
});
