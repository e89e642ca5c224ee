import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { endAgent } from '../../../src/activities/agent/end-agent.ts';
import { MAX_PLANS } from '../../../src/policy/agent/plan.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { invoice } from './payment-run.ts';
import { approveRechecked, CLEAR, GIVE_UP, KEEP, QUESTION, reachRecheckTurn, SEND_BACK } from './recheck-run.ts';

type Run = Awaited<ReturnType<typeof approveRechecked>>;

const DISPUTED = [{ tool: 'books/show', input: { page: 'acme' }, text: expect.stringContaining('disputed') }];
const propose = (amount: number, more = {}) => ({ type: 'proposal', id: 'new', action: invoice(amount, more) });

async function expectNothingRan(run: Run): Promise<void> {
  expect(await run.nextTurn()).toBeUndefined();
  expect(run.bank.paid).toEqual([]);
  expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
}

describe('the turn about changed reads', () => {
  it('comes before any step, and shows the differences and the unticked steps', async () => {
    const { turn, bank } = await reachRecheckTurn({ edits: { skip: [1] } });

    expect(turn).toMatchObject({ rechecksPlan: true, mayClearPlan: true, listsActions: true });
    expect(turn.prompt).toMatch(/open[^]*disputed/);
    expect(turn.prompt.match(/Removed by the approver.*/g)).toEqual([expect.stringContaining('"amount":1')]);
    expect(bank.paid).toEqual([]);
  });

  it('runs the ticked steps once it has kept the plan and ended', async () => {
    const run = await reachRecheckTurn({ edits: { skip: [1] } });
    expect(await run.send(KEEP)).toMatchObject({ outcome: 'recorded' });
    expect(await run.nextTurn()).toMatchObject({ rechecksPlan: true });
    expect(run.bank.paid).toEqual([]);

    await run.endTurn({ outcome: null });

    const next = await run.nextTurn();
    expect(next).not.toHaveProperty('rechecksPlan');
    expect(next?.prompt).toContain(KEEP.reason);
    expect(run.bank.paid).toEqual([2]);
    expect(run.books.calls).toEqual(['acme']);
    expect(await run.listEvents('plan_rechecked')).toMatchObject([
      { outcome: 'changed', reads: 1, changed: 1, tools: ['books/show'] },
      { outcome: 'kept', reply: KEEP.reason },
    ]);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it('is the only one that can keep a plan', async () => {
    const run = await approveRechecked();
    await run.nextTurn();

    expect(await run.send(KEEP)).toMatchObject({ outcome: 'refused' });
  });

  it.each([
    ['keep_plan without a reason', { type: 'keep_plan', reason: ' ' }],
    ['a malformed count of tokens', { type: 'usage', inputTokens: -1 }],
  ])('can still keep the plan after %s', async (_name, event) => {
    const run = await reachRecheckTurn();
    expect(await run.send(event)).toMatchObject({ outcome: 'refused' });
    await run.send(KEEP);
    await run.endTurn();
    await run.nextTurn();

    expect(run.bank.paid).toEqual([1, 2]);
  });

  describe.each([
    ['a clearing', CLEAR],
    ['a refused proposal', propose(5, { invoice: 17 })],
    ['a malformed proposal', { type: 'proposal' }],
    ['a misspelt event', { type: 'clearPlan' }],
    ['giving up', GIVE_UP],
  ])('withdraws the plan for %s', (_name, event) => {
    it.each(['before', 'after'])('%s keep_plan', async (when) => {
      const run = await reachRecheckTurn();
      for (const each of when === 'before' ? [event, KEEP] : [KEEP, event]) await run.send(each);
      const { planProgress, error } = await run.endTurn();

      expect(planProgress?.stop?.cause).toBe('withdrawn');
      expect(error).toEqual(expect.any(String));
      await expectNothingRan(run);
    });
  });

  it('fails the stage with its reply if it clears and lists nothing', async () => {
    const run = await reachRecheckTurn();
    await run.send(CLEAR);

    expect((await run.endTurn({ outcome: 'Acme disputes them.' })).error).toContain('“Acme disputes them.”');
    await expectNothingRan(run);
  });

  it.each([
    ['fails', [], { error: 'The model is down' }],
    ['fails after keep_plan', [KEEP], { error: 'The model is down' }],
  ])('fails the stage if it %s', async (_name, events, end) => {
    const run = await reachRecheckTurn();
    for (const event of events) await run.send(event);

    expect((await run.endTurn(end)).error).toMatch(/^(?:Agent clerk |The model is down)/);
    await expectNothingRan(run);
  });

  it('runs nothing after a redirect, although it keeps the plan', async () => {
    const run = await reachRecheckTurn();
    await run.send(KEEP);
    const body = { stage: 'pay', plan: randomUUID(), by: ['olga'], reason: 'News', adjustments: 'Pay nobody.' };
    const entry = { entryId: body.plan, run: run.runId, agent: 'clerk', time: new Date().toISOString(), body };
    await run.store.ledger.append([{ ...entry, type: 'plan.clarified' }]);
    await run.endTurn();

    expect(await run.nextTurn()).not.toHaveProperty('rechecksPlan');
    expect((await run.readAgent()).planProgress?.stop?.cause).toBe('redirected');
    expect(run.bank.paid).toEqual([]);
  });

  it('runs nothing after a cancellation, although it keeps the plan', async () => {
    const run = await reachRecheckTurn();
    await run.send(KEEP);
    await run.asActivity(() => endAgent(run.agentId, { error: 'Cancelled.' }, run.store, 1_000));

    expect((await run.endTurn()).planProgress?.stop?.cause).toBe('ended');
    await expectNothingRan(run);
  });
});

describeOnEachDatabase('the plan after a withdrawal', (fresh) => {
  it('needs a new approval, shows the differences, and rests on the fresh answers', async () => {
    const run = await reachRecheckTurn({}, (await fresh()).location);
    await run.send(CLEAR);

    expect(await run.list(3)).toMatchObject({ number: 2, before: { last: { wasWithdrawn: true } } });
    expect(await run.readPlan()).toMatchObject({ status: 'pending', votes: [] });
    expect(await run.readEvidence()).toMatchObject({ reads: [{ text: 'status: disputed' }], changes: DISPUTED });
    await run.vote('lea');
    expect(await run.nextTurn()).not.toHaveProperty('rechecksPlan');
    expect(run.bank.paid).toEqual([3]);
    expect(run.books.calls).toEqual(['acme', 'acme']);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it('has the same ticked steps and their facts if the agent only replies', async () => {
    const { location } = await fresh();
    const run = await reachRecheckTurn({ edits: { skip: [1] } }, location);
    const first = (await run.readAgent()).stepList!.steps[1]!.step;
    const facts = await run.store.callLog.mapFacts(run.planId);

    const returned = await run.submit();

    const { requestId, status } = await run.readPlan();
    expect(returned).toMatchObject({ number: 2, isReturned: true, steps: [{ action: first.action }], skip: [] });
    expect(JSON.stringify(returned)).toContain('These are due.');
    expect((await run.readEvidence())?.changes).toMatchObject(DISPUTED);
    expect(facts.size).toBeGreaterThan(0);
    expect(await run.store.callLog.mapFacts(requestId)).toEqual(facts);
    expect(status).toBe('pending');
    expect(run.bank.paid).toEqual([]);
    await run.vote('lea');
    await run.nextTurn();
    expect(run.bank.paid).toEqual([2]);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it('still has the differences after a question, and after it was sent back', async () => {
    const run = await reachRecheckTurn({}, (await fresh()).location);
    for (const event of [KEEP, QUESTION]) await run.send(event);
    await run.submit();
    await run.vote('lea', { reason: 'Only the third' });

    const turn = await run.nextTurn();
    expect(turn).not.toHaveProperty('rechecksPlan');
    expect(turn?.prompt).toContain('disputed');
    await run.list(3);
    expect((await run.readEvidence())?.changes).toMatchObject(DISPUTED);
    await run.vote('lea', SEND_BACK);
    await run.nextTurn();
    await run.list(4);
    expect((await run.readEvidence())?.changes).toMatchObject(DISPUTED);
    expect(run.bank.paid).toEqual([]);
  });
});

it('fails the stage if the agent lists nothing after its question', async () => {
  const run = await reachRecheckTurn();
  await run.send(QUESTION);
  await run.submit();
  await run.vote('lea', { reason: 'No' });
  await run.nextTurn();

  expect((await run.endTurn()).error).toContain('was withdrawn');
  await expectNothingRan(run);
});

describe('the last plan of a stage', () => {
  async function reachLastTurn() {
    const run = await approveRechecked();
    await run.store.agents.update(run.agentId, (each) => void (each.agent = { ...each.agent, plansMade: MAX_PLANS }));
    run.books.pages.set('acme', 'status: disputed');
    expect(await run.nextTurn()).toMatchObject({ rechecksPlan: true });
    return run;
  }

  it('can be kept', async () => {
    const run = await reachLastTurn();
    await run.send(KEEP);
    await run.endTurn();
    await run.nextTurn();

    expect(run.bank.paid).toEqual([1, 2]);
  });

  it.each([
    ['a bare reply', []],
    ['a clearing', [CLEAR]],
    ['a proposal', [propose(3), KEEP]],
  ])("isn't replaced after %s, which fails the stage", async (_name, events) => {
    const run = await reachLastTurn();
    for (const event of events) await run.send(event);

    expect((await run.endTurn()).error).toContain('this was the last');
    expect(await run.store.agents.listAcceptedProposals(run.agentId)).toEqual([]);
    await expectNothingRan(run);
  });
});
