import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { castVote } from '../../../support/cast-vote.ts';
import { until } from '../../../support/until.ts';
import { tool, type Prompt } from '../../../workflows/workflow-agent/model.ts';
import { ANA, Run } from '../../../workflows/workflow-agent/world.ts';
import { BANK_COMMAND, listBankCalls } from './bank.ts';
import { act, CrmWorld, someone } from './crm-world.ts';
import { CRM_SETTINGS, pinCrm, RemoteCrm } from './crm.ts';
import { clearPlan, keepPlan } from './recheck-world.ts';

const ACTIONS = ['pay', 'erase', 'wire', 'limited', 'book'];
const FIELDS = ['to', 'fault', 'path', 'until', 'error'].map((name) => [name, { type: 'string' }]);
const inputSchema = { type: 'object', properties: Object.fromEntries(FIELDS) };
const TOOLS = ['status', ...ACTIONS].map((name) => ({ name, inputSchema }));
const RULES = `
version: 2
allow: [{ tool: [bank/pay, bank/erase, bank/limited, bank/book, "web/*"] }]
ask: [{ tool: bank/wire, approvers: [ben] }]
`;

const world = new CrmWorld();
const remote = new RemoteCrm();
beforeAll(async () => {
  await remote.listen();
  const mcp = {
    bank: { command: BANK_COMMAND, read: ['status'], actions: ACTIONS, stateless: true },
    vault: { command: BANK_COMMAND, read: ['status'] },
    web: { ...CRM_SETTINGS, url: remote.url, stateless: true },
  };
  const pins = ['bank', 'vault'].flatMap((server) => TOOLS.map(({ name }) => [`${server}/${name}`, { inputSchema }]));
  const files = {
    'tools.json': JSON.stringify(TOOLS),
    [PINS_FILE]: JSON.stringify({ ...Object.fromEntries(pins), ...JSON.parse(pinCrm('web')) }),
    'mandate.rules.yaml': RULES,
  };
  await world.open({ config: { mcp }, files });
  await world.startWorker();
});
afterAll(async () => {
  await world.close();
  remote.close();
});

const setStatus = (to: string, text: string) => writeFileSync(path.join(world.folder, to), text);
const look = (to: string, server = 'bank') => tool('read', `${server}/status`, { to, fault: 'file', path: to });
const listCalls = (to: string) => listBankCalls(world.folder, to).map((line) => line.split(' ')[0]);
const countDecisions = async (run: Run) => (await run.entries('approval.requested')).length;

function addCustomer(): string {
  const to = someone();
  setStatus(to, 'active');
  return to;
}

function describeStage(plan: object = {}) {
  const kinds = [...ACTIONS.map((name) => `bank/${name}`), 'web/open', 'web/reserve'];
  return {
    plan: { agent: true as const, exact: true, replan: true, approval: ANA, ...plan },
    reads: ['bank', 'vault'],
    actions: kinds.map((kind) => ({ kind, approval: 'rules' as const })),
  };
}

const start = (plan?: object) => world.start({ stage: describeStage(plan) });

/** Returns once the plan waits for its decision. */
async function makePlan(run: Run, prompt: Prompt, ...replies: ReturnType<typeof act>[][]): Promise<Run> {
  for (const calls of replies) prompt = await prompt.step(...calls);
  prompt.finish();
  await run.request();
  return run;
}

async function planFor(to: string, steps = [act('bank/pay', { to })], started = start()): Promise<Run> {
  const run = await started;
  return makePlan(run, await run.next(), [look(to)], steps);
}

async function expectRecheck(run: Run, turn: number, text: string): Promise<Prompt> {
  const prompt = await run.nextInTurn(turn);
  expect(prompt.turn).toMatchObject({ rechecksPlan: true, prompt: expect.stringContaining(text) });
  return prompt;
}

async function expectWithdrawal(run: Run, prompt: Prompt): Promise<void> {
  (await prompt.step(clearPlan())).finish();
  expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('was withdrawn') });
}

async function expectCompletion(run: Run, turn: number): Promise<void> {
  const prompt = await run.nextInTurn(turn);
  expect(prompt.turn.rechecksPlan).toBeUndefined();
  prompt.finish();
  expect(await run.result()).toMatchObject({ status: 'completed' });
}

describe.concurrent('a plan with replan and reads', () => {
  it("doesn't pay an invoice that was disputed while it waited", async () => {
    const to = addCustomer();
    const run = await planFor(to);
    setStatus(to, 'disputed');
    await run.decide('approve');

    await expectWithdrawal(run, await expectRecheck(run, 2, 'disputed'));
    expect(listCalls(to)).toEqual(['status', 'status']);
  });

  it('repeats its reads once, and takes one decision, if nothing waits or changes', async () => {
    const to = addCustomer();
    const run = await planFor(to, [act('bank/pay', { to }), act('bank/book', { to })]);
    await run.decide('approve');

    await expectCompletion(run, 2);
    expect(listCalls(to)).toEqual(['status', 'status', 'pay', 'book']);
    expect(await countDecisions(run)).toBe(1);
  });

  it('is rechecked if a plain Temporal client has started its run', async () => {
    const [to, id] = [addCustomer(), someone()];
    const agent = { id: 'oncall', workflow: 'oncall', objective: 'Pay what is due.' };
    const pipeline = { name: 'pay', stages: [{ kind: 'agent', name: 'work', agent, ...describeStage() }] };
    const options = { taskQueue: 'mandate', workflowId: `run/${id}`, args: [{ pipeline, requester: 'gus' }] };
    await world.mandate.client.workflow.start('governedRun', options);
    const run = await planFor(to, undefined, Promise.resolve(new Run(world, id)));
    setStatus(to, 'disputed');
    await run.decide('approve');

    await expectWithdrawal(run, await expectRecheck(run, 2, 'disputed'));
    expect(listCalls(to)).not.toContain('pay');
  });

  it("isn't rechecked with recheck: false, even if its first step waits", async () => {
    const to = addCustomer();
    const run = await planFor(to, [act('bank/wire', { to })], start({ recheck: false }));
    setStatus(to, 'disputed');
    const planId = await run.request();
    await run.decide('approve');
    await castVote(world.client, await run.request(planId), { by: 'ben', verdict: 'approve', reason: 'checked' });

    await expectCompletion(run, 2);
    expect(listCalls(to)).toEqual(['status', 'wire']);
  });

  it("keeps the session of the agent's reads while it judges the differences", async () => {
    const to = addCustomer();
    const run = await planFor(to);
    setStatus(to, 'disputed');
    await run.decide('approve');
    const prompt = await (await expectRecheck(run, 2, 'disputed')).step(look(to, 'vault'));
    // Executors close unneeded sessions every second.
    await new Promise((resolve) => setTimeout(resolve, 3_000));

    expect((await prompt.step(look(to, 'vault'))).results.at(-1)).toEqual({ outcome: 'read', text: 'disputed' });
  });
});

describe.concurrent('a step that is listed again without a read', () => {
  /** The second of three erasures fails, and the third is planned again. */
  async function stopAtSecond() {
    const customers = [addCustomer(), addCustomer(), addCustomer()] as const;
    const [first, second, third] = customers;
    const erasures = [{ to: first }, { to: second, fault: 'invalid' }, { to: third }];
    const run = await start();
    const reads = customers.map((to) => look(to));
    await makePlan(
      run,
      await run.next(),
      reads,
      erasures.map((each) => act('bank/erase', each)),
    );
    await run.decide('approve');
    const next = await run.nextInTurn(2);
    setStatus(first, 'erased');
    await makePlan(run, next, [act('bank/erase', { to: third })]);
    return { run, first, third };
  }

  it("doesn't erase a customer who was put on hold while the second plan waited", async () => {
    const { run, third } = await stopAtSecond();
    setStatus(third, 'legal hold');
    await run.decide('approve');

    await expectWithdrawal(run, await expectRecheck(run, 3, 'legal hold'));
    expect(listCalls(third)).not.toContain('erase');
  });

  it('takes no further decision if only the first plan has changed the data', async () => {
    const { run, first, third } = await stopAtSecond();
    await run.decide('approve');
    const prompt = await expectRecheck(run, 3, 'erased');
    expect(prompt.turn.prompt).toContain(`erase ${first} 0 done`);
    (await prompt.step(keepPlan())).finish();

    (await run.nextInTurn(4)).finish();
    await run.result();
    expect(listCalls(third).at(-1)).toBe('erase');
    expect(await countDecisions(run)).toBe(2);
  });

  it('rests on the reads that led to a question', async () => {
    const to = addCustomer();
    const run = await start();
    const question = tool('send', { type: 'finding', category: 'question', title: 'Should I pay them?' });
    (await (await (await run.next()).step(look(to))).step(question)).finish();
    const questionId = await run.request();
    setStatus(to, 'disputed');
    await run.decide('approve');
    (await (await run.nextInTurn(2)).step(act('bank/pay', { to }))).finish();
    await run.request(questionId);
    await run.decide('approve');

    await expectRecheck(run, 3, 'disputed');
    expect(listCalls(to)).not.toContain('pay');
  });
});

describe.concurrent('an agent that never sends keep_plan', () => {
  async function ignoreRecheck(to: string, result: string | null) {
    const run = await planFor(to);
    setStatus(to, 'disputed');
    await run.decide('approve');
    (await expectRecheck(run, 2, 'disputed')).finish(result);
    await run.request();
    expect(listCalls(to)).not.toContain('pay');
    return run;
  }

  it.each(['Done.', null])('leaves the differences to the approvers if it returns %j', async (result) => {
    const to = addCustomer();
    const run = await ignoreRecheck(to, result);
    await run.decide('approve');

    await expectCompletion(run, 3);
    expect(listCalls(to).at(-1)).toBe('pay');
  });

  it("fails instead of asking again and again, if its reads don't stop changing", async () => {
    const to = addCustomer();
    const run = await ignoreRecheck(to, 'Done.');
    setStatus(to, 'cancelled');
    await run.decide('approve');
    (await expectRecheck(run, 3, 'cancelled')).finish();

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('recheck: false') });
    expect(listCalls(to)).not.toContain('pay');
  });
});

/** Each approves a plan that rests on `to`, and returns once its first step waits, with what ends that wait. */
type Hold = (to: string) => Promise<{ run: Run; release: () => unknown; hasRun: () => boolean }>;

const holdForApproval: Hold = async (to) => {
  const run = await planFor(to, [act('bank/wire', { to })]);
  const planId = await run.request();
  await run.decide('approve');
  const stepId = await run.request(planId);
  const release = () => castVote(world.client, stepId, { by: 'ben', verdict: 'approve', reason: 'checked' });
  return { run, release, hasRun: () => listCalls(to).includes('wire') };
};

const holdForPause: Hold = async (to) => {
  const { run, release: approve, hasRun } = await holdForApproval(to);
  await world.client.operate(run.id, { order: 'pause', by: 'olga' });
  await approve();
  await world.waitForDeferral(run);
  return { run, release: () => world.client.operate(run.id, { order: 'resume', by: 'olga' }), hasRun };
};

const refused = new Set<string>();
const holdAtServer: Hold = async (to) => {
  refused.add(to);
  remote.refuse = (message) =>
    [...refused].some((each) => JSON.stringify(message).includes(each)) ? { status: 429, headers: {} } : undefined;
  const run = await planFor(to, [act('web/open', { by: to })]);
  await run.decide('approve');
  await world.waitForDeferral(run);
  return { run, release: () => refused.delete(to), hasRun: () => remote.calls.some(({ by }) => by === to) };
};

/** The other run's call succeeds, so the first step is passed over, and the second is the first to run. */
const holdForKey: Hold = async (to) => {
  const [name, by] = [someone(), someone()];
  const [gate, release] = world.createGate();
  const reserve = act('web/reserve', { name, by, until: gate });
  const run = await planFor(to, [reserve, act('bank/pay', { to })]);
  const other = await planFor(addCustomer(), [reserve]);
  await other.decide('approve');
  await other.action('executing');
  await run.decide('approve');
  await world.waitForDeferral(run);
  return { run, release, hasRun: () => listCalls(to).includes('pay') };
};

describe.concurrent.each([
  ['its own approval', holdForApproval],
  ['a pause', holdForPause],
  ["a server that doesn't take it", holdAtServer],
  ["another run's key", holdForKey],
])('a first step that has waited for %s', (_name, hold) => {
  it("doesn't start if the agent withdraws the plan for what has changed", async () => {
    const to = addCustomer();
    const { run, release, hasRun } = await hold(to);
    setStatus(to, 'disputed');
    await release();

    await expectWithdrawal(run, await expectRecheck(run, 2, 'disputed'));
    expect(hasRun()).toBe(false);
    expect((await world.listActions(run)).filter(({ deferred }) => deferred)).toEqual([]);
  });

  it('starts without another decision if the agent keeps the plan', async () => {
    const to = addCustomer();
    const { run, release, hasRun } = await hold(to);
    const decisions = await countDecisions(run);
    setStatus(to, 'starred');
    await release();
    const prompt = await (await expectRecheck(run, 2, 'starred')).step(keepPlan());
    expect(hasRun()).toBe(false);
    prompt.finish();

    await expectCompletion(run, 3);
    expect(hasRun()).toBe(true);
    expect(await countDecisions(run)).toEqual(decisions);
  });
});

describe.concurrent('a first step that has waited', () => {
  it('starts without a turn if nothing has changed', async () => {
    const to = addCustomer();
    const { run, release } = await holdForPause(to);
    expect(listCalls(to)).toEqual(['status', 'status']);
    await release();

    await expectCompletion(run, 2);
    expect(listCalls(to)).toEqual(['status', 'status', 'status', 'wire']);
  });

  it('for a rate limit is rechecked when that ends, and not before', async () => {
    const to = addCustomer();
    const run = await planFor(to, [act('bank/limited', { to })]);
    const end = new Date(Date.now() + 20_000).toISOString();
    await world.mandate.store.limits.pauseProvider({
      tool: 'bank/limited',
      provider: undefined,
      until: end,
      reason: 'busy',
    });
    await run.decide('approve');
    await world.waitForDeferral(run);
    setStatus(to, 'disputed');

    const prompt = await expectRecheck(run, 2, 'disputed');
    expect(Date.now()).toBeGreaterThanOrEqual(Date.parse(end));
    await expectWithdrawal(run, prompt);
    expect(listCalls(to)).toEqual(['status', 'status', 'status']);
  });

  it('can be listed again in the plan that replaces its own', async () => {
    const to = addCustomer();
    const { run, release } = await holdForApproval(to);
    setStatus(to, 'disputed');
    await release();
    await makePlan(run, await expectRecheck(run, 2, 'disputed'), [clearPlan()], [act('bank/wire', { to })]);
    const planId = await run.request();
    await run.decide('approve');
    await castVote(world.client, await run.request(planId), { by: 'ben', verdict: 'approve', reason: 'checked' });

    await expectCompletion(run, 3);
    expect(listCalls(to).filter((call) => call === 'wire')).toHaveLength(1);
  });

  it('is still rechecked after a reset of agentRun, and shows what it waits for', async () => {
    const to = addCustomer();
    const { run, release, hasRun } = await holdForApproval(to);
    await run.reset({ workflowId: run.agentId });
    setStatus(to, 'disputed');
    await release();
    const prompt = await expectRecheck(run, 2, 'disputed');

    expect((await world.mandate.store.runs.getState(run.id))?.waits).toMatchObject([{ cause: 'recheck' }]);
    await expectWithdrawal(run, prompt);
    expect(hasRun()).toBe(false);
  });

  it('ends with its run if that is cancelled during the turn', async () => {
    const to = addCustomer();
    const { run, release, hasRun } = await holdForApproval(to);
    setStatus(to, 'disputed');
    await release();
    await (await expectRecheck(run, 2, 'disputed')).step(keepPlan());
    await world.client.operate(run.id, { order: 'cancel', by: 'olga' });

    expect(await run.result()).toMatchObject({ status: 'cancelled' });
    await until('its end', async () => (await world.listActions(run))[0]?.status === 'cancelled');
    expect(hasRun()).toBe(false);
  });
});

it('leaves an intact ledger after all of these', async () => {
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
