import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { judgeMessages } from '../../../src/activities/approval/judge-messages.ts';
import { buildRequestUpdate } from '../../../src/activities/approval/request-change.ts';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { approvalWorkflowId } from '../../../src/contract/ids.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { showPlan } from '../../../src/display/plan/show-plan.ts';
import { applyDecision } from '../../../src/policy/approval/decide.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';
import { openRechecks, SEND_BACK } from './recheck-run.ts';
import { startReplanning } from './replan-run.ts';

type Runs = Awaited<ReturnType<typeof openPaymentRuns>>;
type Run = Awaited<ReturnType<Runs['start']>>;

const BOTH = { ...by('lea', 'fay'), rule: { quorum: 2 } };
const pay = (amount: number, name = 'R-1', more: JsonObject = {}) => invoice(amount, { invoice: name, ...more });
const correct = (number: number, values: JsonObject) => ({ edits: { corrections: { [number]: values } } });
const readSteps = async (run: Pick<Run, 'readPlan'>) => readExactPlan((await run.readPlan()).action)!.steps;
const readRefusal = async ({ desk }: Pick<Runs, 'desk'>, { planId }: Pick<Run, 'planId'>) =>
  (await desk.store.requests.get(planId))!.state.question!.lastRefusal;

describeOnEachDatabase('a corrected step', (fresh) => {
  it('runs with the new value under one decision, and the record verifies', async () => {
    const { plan, bank, desk } = await openPaymentRuns({ location: (await fresh()).location });
    const run = await plan([pay(900), pay(800, 'R-2')]);
    await run.vote('lea', correct(2, { amount: 700, invoice: 'R-3' }));

    expect(await run.apply()).toBeUndefined();
    expect(bank.paid).toEqual([900, 700]);
    const [, step] = await readSteps(run);
    expect(step).toMatchObject({ title: 'Pay 700.00 EUR to acme', proposed: { amount: 800, invoice: 'R-2' } });
    expect(step?.keyDigest).not.toBe(run.steps[1]?.keyDigest);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true, report: { differingRows: 0 } });
  });
});

it("a retry doesn't check a refused correction again, which could time out for ever", async () => {
  let checks = 0;
  const check = ({ payload }: { payload: JsonObject }) => {
    if (payload['invoice'] !== 'closed') return undefined;
    checks += 1;
    return 'that invoice is closed';
  };
  const runs = await openPaymentRuns({ kind: { check } });
  const run = await runs.plan([pay(900)]);
  const payload = { by: 'lea', digest: (await run.readPlan()).digest, ...correct(1, { invoice: 'closed' }) };
  const seen = (await runs.desk.store.requests.get(run.planId))!.version;
  const input = { seen, messages: [{ kind: 'approve' as const, payload, atMs: Date.now() }], untilMs: Date.now() };
  const call = { workflowId: approvalWorkflowId(run.planId), call: 'judge', nowMs: Date.now() };
  const attempt = () => runs.asActivity(() => judgeMessages(input, call, run.planId, runs.desk.workerDeps));

  const first = await attempt();

  expect(await attempt()).toEqual(first);
  expect(checks).toBe(1);
});

describe('a correction is refused', () => {
  it.each<[string, JsonObject, string]>([
    ['for a field that no rule names', { memo: 'Thanks' }, '"memo" cannot be edited'],
    ['for the target, which keeps it in scope', { vendor: 'other' }, '"vendor" cannot be edited'],
    ['if it breaks the schema', { amount: 'a lot' }, 'amount'],
    ['with a fraction of a cent', { amount: 700.005 }, 'decimals'],
    ['if a rule denies it', { amount: 666 }, 'that amount is unlucky'],
    ['if it needs another approver', { amount: 20_000 }, 'fay'],
    ["if it takes another step's key", { invoice: 'R-2' }, 'Possible duplicate of step 1'],
    ['if it repeats another step', { invoice: 'R-2', amount: 800 }, 'Repeats step 1'],
    ['if it adds a warning', { invoice: 'closed' }, 'that invoice is closed'],
    ['without a change', { amount: 900 }, "the agent's values"],
    ['if it looks like a secret', { invoice: `ghp_${'a1B2'.repeat(9)}` }, 'looks like a secret'],
  ])('%s', async (_, values, reason) => {
    const rules = PAYABLES_RULES.replace('editable: [amount, invoice]', 'editable: [amount, invoice, vendor]').replace(
      'deny:',
      'deny:\n  - { tool: pay_invoice, when: input.amount == 666, because: that amount is unlucky }',
    );
    const check = ({ payload }: { payload: JsonObject }) =>
      payload['invoice'] === 'closed' ? 'that invoice is closed' : undefined;
    const runs = await openPaymentRuns({ rules, kind: { check } });
    const run = await runs.plan([pay(900), pay(800, 'R-2')]);

    expect(await run.vote('lea', correct(1, values))).toMatchObject({ status: 'pending', digests: { length: 1 } });
    expect(await readRefusal(runs, run)).toContain(reason);
    expect(JSON.stringify(await runs.desk.store.ledger.listEntries())).not.toContain('ghp_a1B2');
  });

  it('unless a rule says what is editable', async () => {
    const { plan } = await openPaymentRuns({ rules: 'version: 2\napprovers: [lea]\nask: [{ tool: pay_invoice }]' });
    const run = await plan([pay(900)]);

    expect(await run.vote('lea', correct(1, { amount: 1 }))).toMatchObject({ status: 'pending', editable: ['skip'] });
  });

  it('if the approver supplies the corrected step', async () => {
    const { plan } = await openPaymentRuns();
    const run = await plan([pay(900)]);
    const correctedSteps = { 1: { ...run.steps[0], action: pay(9000) } };

    expect(await run.vote('lea', { edits: { correctedSteps } })).toMatchObject({ status: 'pending' });
  });
});

describe('a corrected step', () => {
  it('gets its own details, and loses a warning that no longer applies', async () => {
    const kind = {
      inspect: ({ payload }: { payload: JsonObject }) => `Settles ${JSON.stringify(payload['invoice'])}`,
      check: ({ payload }: { payload: JsonObject }) => (payload['invoice'] === 'closed' ? 'it is closed' : undefined),
    };
    const { start, bank } = await openPaymentRuns({ kind });
    const run = await start();
    await run.add(pay(900, 'closed'));
    await run.add(pay(800, 'INV-80417'), { seen: ['acme'] });
    const { steps } = await run.submit();
    expect(steps.map(({ warnings }) => warnings.map(({ code }) => code))).toEqual([['checked_later'], ['unseen_id']]);

    await run.vote('lea', { edits: { corrections: { 1: { invoice: 'R-1' }, 2: { invoice: 'R-2' } } } });

    expect(await readSteps(run)).toMatchObject([{ details: 'Settles "R-1"', warnings: [] }, { warnings: [] }]);
    expect(await run.apply()).toBeUndefined();
    expect(bank.paid).toEqual([900, 800]);
  });

  it("asks again if it has facts that its editor hasn't seen", async () => {
    const context = ({ payload }: { payload: { invoice: string } }) => ({
      vendor: { iban: `DE02 ${payload.invoice}`, isBlocked: false },
    });
    const { plan, bank, desk, approve } = await openPaymentRuns({ kind: { context } });
    const run = await plan([pay(900)]);
    const item = await run.vote('lea', correct(1, { invoice: 'R-7' }));

    const shown = await showPlan(item, desk.store, { seesFacts: true, zone: 'UTC' });
    expect(shown?.steps[0]?.facts).toMatchObject([{ value: 'DE02 R-7' }]);
    const waiting = (await run.apply())!;
    expect(bank.paid).toEqual([]);
    await approve(waiting, 'lea');
    expect(bank.paid).toEqual([900]);
  });

  it('keeps a generated default, and recomputes what the schema derives', async () => {
    const executed: JsonObject[] = [];
    const payload = z
      .object({ invoice: z.string(), amount: z.number(), reference: z.string().default(() => randomUUID()) })
      .transform((given) => ({ ...given, tax: given.amount / 10 }));
    const execute = async (call: { payload: JsonObject }) => ({ happened: { count: executed.push(call.payload) } });
    const { plan } = await openPaymentRuns({ kind: { payload, execute } });
    const run = await plan([pay(900)]);
    await run.vote('lea', correct(1, { amount: 700 }));

    expect(await run.apply()).toBeUndefined();
    expect(executed).toMatchObject([{ amount: 700, tax: 70 }]);
    expect(JSON.stringify(run.steps[0]?.adjustments)).toContain(executed[0]?.['reference']);
  });

  it('can have a nested field changed, but not its neighbour', async () => {
    const payload = z.object({ invoice: z.string(), amount: z.number(), terms: z.record(z.string(), z.int()) });
    const rules = 'version: 2\napprovers: [lea]\nask: [{ tool: pay_invoice, editable: [terms.days] }]';
    const { plan } = await openPaymentRuns({ rules, kind: { payload } });
    const run = await plan([pay(900, 'R-1', { terms: { days: 14, discount: 2 } })]);

    for (const values of [{ 'terms.discount': 9 }, { terms: { days: 30, discount: 9 } }])
      expect(await run.vote('lea', correct(1, values))).toMatchObject({ status: 'pending' });
    await run.vote('lea', correct(1, { 'terms.days': 30 }));
    expect((await readSteps(run))[0]?.action.payload['terms']).toEqual({ days: 30, discount: 2 });
  });

  it("is the agent's again once its correction is removed", async () => {
    const { plan } = await openPaymentRuns();
    const run = await plan([pay(900)], { plan: BOTH });
    await run.vote('lea', correct(1, { amount: 700 }));

    await run.vote('fay', { edits: { corrections: {} } });

    expect(await readSteps(run)).toEqual(run.steps);
  });
});

describe('the old value never runs', () => {
  it("on a second approver's plain approval, whether it came before the correction or was overtaken", async () => {
    const { plan, bank } = await openPaymentRuns();
    const run = await plan([pay(900)], { plan: BOTH });
    const { digest: first } = await run.vote('fay', { digest: undefined });
    await run.vote('lea', correct(1, { amount: 700 }));

    for (const digest of [undefined, first])
      expect(await run.vote('fay', { digest, decisionId: randomUUID() })).toMatchObject({ status: 'pending' });
    await run.vote('fay');
    await run.apply();
    expect(bank.paid).toEqual([700]);
  });

  it('if a worker that knows no corrections has accepted them', async () => {
    const { plan, desk, bank } = await openPaymentRuns();
    const run = await plan([pay(900)]);
    // Such a worker takes them for any other editable value.
    await desk.store.requests.updateRequest({ id: run.planId, call: 'earlier', nowMs: Date.now() }, (stored) => {
      const { state } = stored!;
      const { approval } = state.question!;
      const decision = { by: 'lea', verdict: 'approve', decisionId: 'd', digest: approval.digest };
      const edited = applyDecision(approval, { ...decision, ...correct(1, { amount: 700 }) }, Date.now()).state;
      return buildRequestUpdate(
        { ...state, question: { ...state.question!, approval: edited } },
        createEmptyChanges(),
        Date.now(),
      );
    });
    await run.apply();

    expect(await run.readPlan()).toMatchObject({ status: 'approved' });
    expect(bank.paid).toEqual([]);
    expect((await run.readAgent()).error).toContain('corrections');
  });

  it('after a request for changes, whose prompt has the correction', async () => {
    const run = await startReplanning({ plan: BOTH });
    await run.list([pay(900)]);
    await run.vote('lea', correct(1, { amount: 700 }));
    await run.vote('fay', SEND_BACK);
    const turn = await run.openTurn('PLAN');

    expect('packet' in turn && turn.packet.prompt).toMatch(/Corrected by an approver: .*"amount":700/);
    expect(await run.add(pay(900))).toMatchObject({ outcome: 'refused', reason: expect.stringContaining('700') });
    expect((await run.list([pay(650)])).steps).toMatchObject([{ change: 'changed', was: { amount: 700 } }]);
  });

  it('in a later plan, after the corrected step has failed', async () => {
    const run = await startReplanning();
    run.decline(1);
    const { prompt } = await run.carryOut([pay(900)], correct(1, { amount: 700 }));

    expect(prompt).toMatch(/as changed by an approver: .*"amount":700/);
    expect(await run.add(pay(900))).toMatchObject({ outcome: 'refused' });
    await run.carryOut([pay(700)]);
    expect(run.bank.paid).toEqual([700]);
  });

  it("when the agent proposes it again, which returns the corrected step's receipt", async () => {
    const run = await startReplanning();
    await run.carryOut([pay(900)], correct(1, { amount: 700 }));

    expect(await run.add(pay(900))).toMatchObject({
      outcome: 'completed',
      receipt: { transfer: 'T-77' },
      edited: pay(700),
    });
    expect(run.bank.paid).toEqual([700]);
  });

  it('after a recheck has returned the list', async () => {
    const { start, books, bank, store } = await openRechecks();
    const run = await start();
    await run.read('acme');
    await run.add(pay(900));
    await run.submit();
    await run.vote('lea', correct(1, { amount: 700 }));
    books.pages.set('acme', 'status: disputed');

    expect((await run.nextTurn())?.prompt).toMatch(/Corrected by an approver: .*"amount":700/);
    expect(await run.submit()).toMatchObject({ isReturned: true, steps: [{ title: 'Pay 700.00 EUR to acme' }] });
    await run.vote('lea', correct(1, { amount: 600 }));
    await run.nextTurn();
    expect(bank.paid).toEqual([600]);
    expect(await run.add(pay(900))).toMatchObject({ outcome: 'completed', edited: pay(600) });
    expect(await auditDatabase(store)).toMatchObject({ ok: true });
  });
});
