import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { checkWorkflowTurn } from '../../../src/activities/agent/workflow/check-turn.ts';
import { judgeMessages } from '../../../src/activities/approval/judge-messages.ts';
import { openApprovalRequest } from '../../../src/activities/approval/open-request.ts';
import { readRunReport } from '../../../src/activities/run/read-report.ts';
import type { ExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { approvalWorkflowId } from '../../../src/contract/ids.ts';
import { nextAgentStep } from '../../../src/policy/agent/next.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { getDraftOutcome, getRequestOutcome, readRequestOutcome } from '../../../src/server/record/outcome.ts';
import { openGap } from '../../support/gap.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

type Run = Awaited<ReturnType<typeof startReplanning>>;

const ON = { runIfAllowed: true };
const ALLOWED = { status: 'approved', allowedBy: 'rules', votes: [] };
const ASK_ALL = '{ version: 2, ask: [{ tool: pay_invoice, approvers: [ben], editable: [amount] }] }';
const ALLOW_ALL = '{ version: 2, allow: [{ tool: pay_invoice }] }';
const SECRET = `ghp_${'a1B2'.repeat(9)}`;

const listNeeds = ({ steps }: ExactPlan) => steps.map(({ needsPerson }) => needsPerson?.code);

async function expectWaiting(run: Run, paid: readonly number[] = []) {
  const request = await run.readPlan();
  expect(request.status).toBe('pending');
  expect(request.allowedBy).toBeUndefined();
  expect(run.bank.paid).toEqual(paid);
}

/** Returns a run whose allowed plan has paid 1, and has 2 and 3 left. */
async function payFirstStep() {
  const run = await startReplanning(ON);
  await run.list([invoice(1), invoice(2), invoice(3)]);
  await run.proceed((await run.openStep())!);
  expect(run.bank.paid).toEqual([1]);
  return run;
}

describe('a plan whose steps the rules all allow', () => {
  it('runs without a vote, and so does the next', async () => {
    const run = await startReplanning(ON);
    for (const amounts of [[1, 2], [3]]) {
      await run.list(amounts.map((amount) => invoice(amount, { vendor: `v${amount}` })));
      expect(await run.readPlan()).toMatchObject(ALLOWED);
      expect((await run.nextTurn()).prompt).not.toMatch(/was approved|a person approves/);
    }
    expect(run.bank.paid).toEqual([1, 2, 3]);
  });

  it('waits, without marks, unless the pipeline sets runIfAllowed', async () => {
    const run = await startReplanning();
    expect(listNeeds(await run.list([invoice(1), invoice(900)]))).toEqual([undefined, undefined]);
    const other = await run.plan([invoice(1)]);
    expect(await other.readPlan()).toMatchObject({ status: 'pending' });
  });

  it('runs although its explanation is redacted', async () => {
    const run = await startReplanning(ON);
    await run.add(invoice(1));
    await run.asActivity(() => checkWorkflowTurn(run.agentId, 1, { outcome: `I used ${SECRET}` }, run.deps));

    expect(JSON.stringify(await run.submit())).not.toContain(SECRET);
    expect(await run.readPlan()).toMatchObject(ALLOWED);
  });

  it("doesn't cover an action that the agent proposes after it", async () => {
    const { plan, bank } = await openPaymentRuns();
    const run = await plan([invoice(1)], ON);
    await run.apply();

    expect(await run.propose(invoice(2))).toMatchObject({ status: 'pending' });
    expect(bank.paid).toEqual([1]);
  });
});

describe('a plan waits, and marks the cause, if it has', () => {
  it.each([
    ["a step that isn't allowed", [1, 900, 2], [undefined, 'not_allowed', undefined]],
    ['three steps, and a budget for two', [400, 401, 402], [undefined, undefined, 'budget']],
  ])('%s', async (_case, amounts, needs) => {
    const run = await startReplanning(ON);

    expect(listNeeds(await run.list(amounts.map((amount) => invoice(amount))))).toEqual(needs);
    await expectWaiting(run);
    await run.vote('lea');
    await run.apply();
    expect(run.bank.paid).toEqual(amounts);
  });

  it.each([
    ['an invented ID', invoice(2, { invoice: 'INV-20931' }), { seen: [] }, 'warning'],
    ['a possible duplicate', invoice(1, { invoice: 'R-1', memo: 'again' }), {}, 'warning'],
    ['a restricted action', invoice(2), { declared: ['irreversible_capital_commit'] }, 'concern'],
    ['hidden values', invoice(2, { memo: SECRET }), {}, 'concern'],
  ])('%s', async (_case, action, more, code) => {
    const run = await startReplanning(ON);
    await run.add(invoice(1, { invoice: 'R-1' }));
    await run.add(action, more);

    expect(listNeeds(await run.submit())[1]).toBe(code);
    await expectWaiting(run);
  });

  it('a step that the rules deny for now', async () => {
    const run = await startReplanning(ON);
    run.bank.vendor.isBlocked = true;

    expect(listNeeds(await run.list([invoice(1)]))).toEqual(['warning']);
    await expectWaiting(run);
  });

  it('a step that resembles one of an earlier plan', async () => {
    const run = await startReplanning(ON);
    await run.list([invoice(1)]);
    await run.nextTurn();

    expect(listNeeds(await run.list([invoice(2)]))).toEqual(['warning']);
    await expectWaiting(run, [1]);
  });

  it('low confidence', async () => {
    const run = await startReplanning(ON);
    const approvalRules = MinimumApprovalRules.parse({
      pay_invoice: { minConfidence: 0.8, allowNone: true, approvers: [{ id: 'lea' }] },
    });
    run.desk.configure({ approvalRules });
    await run.add(invoice(1));
    await run.send({ type: 'confidence', value: 0.5 });

    expect(listNeeds(await run.submit())).toEqual(['concern']);
    await expectWaiting(run);
  });

  it('a kind for which an administrator requires approval', async () => {
    const run = await startReplanning(ON);
    run.desk.configure({ approvalRules: MinimumApprovalRules.parse({ pay_invoice: { allowNone: false } }) });

    expect(listNeeds(await run.list([invoice(1)]))).toEqual(['not_allowed']);
    await expectWaiting(run);
  });

  it('a step that only "approval: none" covers', async () => {
    const run = await startReplanning({ ...ON, terms: { approval: 'none' } }, { undo: 'yes' });
    run.listKinds([]);

    expect(listNeeds(await run.list([invoice(1)]))).toEqual(['not_allowed']);
    await expectWaiting(run);
  });

  it('a step that only a standing approval covers', async () => {
    const run = await startReplanning(ON, { undo: 'yes' });
    run.writeRules('{ version: 2, ask: [{ tool: pay_invoice, approvers: [ana] }] }');
    const scope = { kinds: ['pay_invoice'], targets: [{ vendor: 'acme' }], agents: ['clerk'] };
    const { id } = await grantIn(run.desk.store, aMandate({}, scope));

    expect(listNeeds(await run.list([invoice(1)]))).toEqual(['not_allowed']);
    await expectWaiting(run);
    await run.vote('lea');
    const step = (await run.openStep())!;
    expect(await run.proceed(step)).toMatchObject({ status: 'completed', mandate: id });
  });

  it('nobody who decides, and then fails its stage', async () => {
    const run = await startReplanning(ON);
    await run.list([invoice(1), invoice(900)]);
    const { requestId, workflowId, deadline } = await run.readPlan();
    const [seen, nowMs] = [(await run.desk.store.requests.get(requestId))!.version, Date.parse(deadline)];
    const call = { workflowId, call: 'deadline', nowMs };
    await judgeMessages({ seen, messages: [], untilMs: nowMs }, call, requestId, run.desk.workerDeps);
    await run.openTurn('PLAN');

    expect(await run.readPlan()).toMatchObject({ status: 'expired' });
    expect((await run.readAgent()).error).toEqual(expect.stringContaining('not accepted'));
    expect(run.bank.paid).toEqual([]);
  });
});

describe('a step of an allowed plan', () => {
  it("needs the plan's approvers as well as its own once the rules ask", async () => {
    const run = await payFirstStep();
    run.writeRules(ASK_ALL);
    const step = (await run.apply())!;

    expect(await run.approve(step, 'ben')).toMatchObject({ status: 'pending' });
    expect(await run.approve(step, 'lea')).toMatchObject({ status: 'completed' });
    expect(run.bank.paid).toEqual([1, 2]);
  });

  it.each(['it is reached', 'its claim'])('asks if another run has spent the budget before %s', async (moment) => {
    const run = await payFirstStep();
    const opened = moment === 'its claim' ? await run.openStep() : undefined;
    for (const amount of [500, 499]) await run.pay({ amount });
    if (opened !== undefined) await run.proceed(opened);

    expect(opened ? await run.readRequest(opened) : await run.apply()).toMatchObject({ status: 'pending' });
    expect(run.bank.paid).toEqual([1, 500, 499]);
  });

  it.each(['it is reached', 'its claim'])('asks if a shown fact has changed before %s', async (moment) => {
    const run = await startReplanning(ON);
    run.writeRules('{ version: 2, allow: [{ tool: pay_invoice, show: { Account: context.vendor.iban } }] }');
    await run.list([invoice(1), invoice(2)]);
    await run.proceed((await run.openStep())!);
    const opened = moment === 'its claim' ? await run.openStep() : undefined;
    run.bank.vendor.iban = 'LT12 1000';
    if (opened !== undefined) await run.proceed(opened);

    expect(opened ? await run.readRequest(opened) : await run.apply()).toMatchObject({ status: 'pending' });
    expect(run.bank.paid).toEqual([1]);
  });

  it("isn't called approved while it waits for an executor", async () => {
    const run = await payFirstStep();
    const { store } = run.desk;
    const { state } = (await store.requests.get((await run.openStep())!.draftId))!;
    const { effects } = await readRunReport(run.runId, store);
    const outcomes = [getRequestOutcome(state), readRequestOutcome(state), getDraftOutcome(effects[1]!)];

    expect(outcomes.map(({ text }) => text)).toEqual(Array(3).fill('Allowed by the rules, not executed yet'));
  });

  it('asks during a gap', async () => {
    const run = await payFirstStep();
    await openGap(run.desk.store);
    const step = await run.apply();

    expect(step).toMatchObject({ status: 'pending' });
    expect(JSON.stringify(step)).toContain('this step can no longer run without approval');
    expect(run.bank.paid).toEqual([1]);
  });

  it('stops the plan once a rule denies it', async () => {
    const run = await payFirstStep();
    run.bank.vendor.isBlocked = true;
    await run.apply();

    expect((await run.readAgent()).planProgress?.stop).toMatchObject({ step: 2, cause: 'refused' });
    expect(run.bank.paid).toEqual([1]);
  });
});

describe('an allowed list needs a person, and so does the one after it,', () => {
  async function askAboutStep(run: Run) {
    await run.list([invoice(1)]);
    run.writeRules(ASK_ALL.replace('ben', 'lea'));
    return (await run.apply())!;
  }
  async function decide(run: Run, vote: Parameters<Run['vote']>[1]) {
    await run.list([invoice(1), invoice(900)]);
    await run.vote('lea', vote);
  }

  it.each<[string, string, (run: Run) => Promise<unknown>]>([
    ['an approval', 'decided', (run) => decide(run, {})],
    ['an untick', 'decided', (run) => decide(run, { edits: { skip: [2] } })],
    ['a plan that was sent back', 'decided', (run) => decide(run, { verdict: 'reject', reason: 'Request changes: x' })],
    ['a failed step', 'stopped', async (run) => run.decline((await run.list([invoice(1)])).steps.length)],
    ['a step that a person approved', 'asked', async (run) => run.approve(await askAboutStep(run), 'lea')],
    ['an edited step', 'edited', async (run) => run.approve(await askAboutStep(run), 'lea', { amount: 7 })],
    [
      'a rejected step',
      'stopped',
      async (run) => {
        const { draftId, digest } = await askAboutStep(run);
        await run.desk.tell(draftId, 'reject', { by: 'lea', digest, reason: 'No' });
      },
    ],
    [
      'a redirect',
      'redirected',
      async (run) => {
        await run.list([invoice(1)]);
        await run.redirect('Pay less');
      },
    ],
    [
      'an answer to a question',
      'answered',
      async (run) => {
        await run.send({ type: 'finding', title: 'May I pay it?', category: 'question' });
        await run.submit();
        await run.vote('lea', { reason: 'Yes, pay everything' });
      },
    ],
    [
      "an operator's correction of a plan that had completed",
      'corrected',
      async (run) => {
        await run.list([invoice(1)]);
        await run.apply();
        const id = (await run.readPlans())[0]!.steps[0]!.action!.draftId;
        const finding = { by: 'olga', reason: 'It bounced', time: new Date().toISOString() };
        await run.desk.store.corrections.correct({ id, run: run.runId }, finding);
      },
    ],
    [
      'a restart',
      'restarted',
      async ({ desk, runId: run }) => {
        const body = { continues: { of: 'earlier', from: 'pay' } };
        const entry = { entryId: randomUUID(), run, agent: null, time: new Date().toISOString(), body };
        await desk.store.ledger.append([{ ...entry, type: 'run.started' }]);
      },
    ],
  ])('after %s', async (_case, code, happen) => {
    const run = await startReplanning(ON);
    await happen(run);
    await run.nextTurn();
    run.writeRules(ALLOW_ALL);
    const paid = [...run.bank.paid];
    const next = await run.list([invoice(20, { vendor: 'other' })]);

    expect(next.needsPerson?.code).toEqual(code);
    expect(listNeeds(next)).toEqual([undefined]);
    await expectWaiting(run, paid);
    await run.vote('lea');
    await run.nextTurn();
    await run.list([invoice(30, { vendor: 'third' })]);
    await expectWaiting(run, [...paid, 20]);
  });
});

describe('without a proof of who started the run', () => {
  async function startUnproven(undo: string) {
    const run = await startReplanning(ON, { undo });
    run.desk.configure({ trustNamespace: false });
    const changer = { by: 'olga', time: new Date().toISOString() };
    await run.desk.store.principals.add({ id: 'lea', kind: 'person', groups: [], email: null }, changer);
    return run;
  }

  it('an allowed list waits', async () => {
    const run = await startUnproven('yes');

    expect((await run.list([invoice(1)])).needsPerson?.code).toBe('unproven');
    await expectWaiting(run);
  });

  it('an irreversible step fails the stage', async () => {
    await expect((await startUnproven('no')).list([invoice(1)])).rejects.toThrow('mandate prove start');
  });
});

describe("a client's imitation of an allowed plan is asked as usual", () => {
  it.each([
    ['under another ID', 1, false, {}],
    ["under the plan's ID, with another list", 1, true, { objective: 'Something else' }],
    ["under the ID of a plan that isn't allowed", 900, true, { allowed: {}, allowedBy: 'rules' }],
  ])('%s', async (_case, amount, hasSameId, more) => {
    const run = await startReplanning(ON);
    await run.add(invoice(amount));
    await run.asActivity(() => checkWorkflowTurn(run.agentId, 1, { outcome: 'It is due.' }, run.deps));
    const agent = await run.readAgent();
    const own = nextAgentStep(agent, agent.stepList) as { requestId: string; request: ApprovalRequestInput };
    const { action } = own.request;
    const request = { ...own.request, action: { ...action, payload: { ...action.payload, ...more } } };
    const id = hasSameId ? own.requestId : randomUUID();
    const call = { workflowId: approvalWorkflowId(id), call: id, execution: id, isNew: true, nowMs: Date.now() };
    await openApprovalRequest(request, call, run.desk.workerDeps);

    const opened = await run.readRequest({ draftId: id });
    expect(opened?.status).toBe('pending');
    expect(opened?.allowedBy).toBeUndefined();
  });
});
