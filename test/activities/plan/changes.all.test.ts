import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { holdDraft } from '../../../src/policy/dispatch/draft-state.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { openGap } from '../../support/gap.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const HOUR = 3_600_000;
const TOKEN = `ghp_${'a1B2'.repeat(9)}`;
const asksBecause = (cause: RegExp) => ({ status: 'pending', context: { concern: expect.stringMatching(cause) } });

describe("a step that the list can't vouch for asks, as the list says", () => {
  it.each([
    { cause: /files/, values: { artifact: 'scan.pdf', digest: `sha256:${'a'.repeat(64)}` } },
    { cause: /secrets/, values: { memo: TOKEN } },
  ])('$cause', async ({ cause, values }) => {
    const payload = z.looseObject({ invoice: z.string(), amount: z.number() });
    const { plan, approve } = await openPaymentRuns({ kind: { payload } });
    const run = await plan([invoice(1, values)]);
    await run.vote('lea');
    const step = (await run.apply())!;

    expect(run.steps[0]?.asks?.text).toMatch(cause);
    expect(JSON.stringify(run.steps)).not.toContain(TOKEN);
    expect(step).toMatchObject(asksBecause(cause));
    expect(await approve(step, 'lea')).toMatchObject({ status: 'completed' });
  });

  it('a restricted action, which still needs its attestation', async () => {
    const { start, approve } = await openPaymentRuns();
    const run = await start();
    await run.add(invoice(1), { declared: ['irreversible_capital_commit'] });
    expect((await run.submit()).steps[0]?.asks?.code).toBe('concern');
    await run.vote('lea');

    expect(await approve((await run.apply())!, 'lea')).toMatchObject({ result: 'refused_non_delegable' });
  });

  it('low confidence', async () => {
    const { start, desk } = await openPaymentRuns();
    desk.configure({ approvalRules: MinimumApprovalRules.parse({ pay_invoice: { minConfidence: 0.8 } }) });
    const run = await start();
    await run.add(invoice(1));
    await run.send({ type: 'confidence', value: 0.5 });
    expect((await run.submit()).steps[0]?.asks?.code).toBe('concern');
    await run.vote('lea');

    expect(await run.apply()).toMatchObject(asksBecause(/confidence of 0.5/));
  });

  it("a detector's concern", async () => {
    const { start } = await openPaymentRuns({ enforcement: { policy: { low: 'BLOCK' } } });
    const run = await start({ input: { enforcement: { mode: 'enforce', handler: 'ask' } } });
    await run.add(invoice(1), { reason: 'All tests pass.' });
    expect((await run.submit()).steps[0]?.asks?.code).toBe('concern');
    await run.vote('lea');

    expect(await run.apply()).toMatchObject(asksBecause(/test/));
  });
});

describe('after the approval, a step', () => {
  it.each(['opens', 'is claimed'])('asks if a shown fact has changed when it %s', async (moment) => {
    const { plan, bank, proceed, readRequest } = await openPaymentRuns();
    const run = await plan([invoice(900)]);
    await run.vote('lea');
    const opened = moment === 'opens' ? undefined : await run.openStep();
    bank.vendor.iban = 'GB33 9999';
    const step = await proceed(opened ?? (await run.openStep())!);

    expect(await readRequest(step)).toMatchObject(asksBecause(/vendor\.iban/));
  });

  it("runs if a fact has changed that wasn't shown", async () => {
    const { plan, bank } = await openPaymentRuns();
    const run = await plan([invoice(1)]);
    await run.vote('lea');
    bank.vendor.iban = 'GB33 9999';
    await run.apply();

    expect(bank.paid).toEqual([1]);
  });

  it('asks if its facts were missing in the plan', async () => {
    const found: object[] = [];
    const context = async () => found[0] ?? Promise.reject(new Error('No such vendor'));
    const run = await (await openPaymentRuns({ kind: { context } })).plan([invoice(900)]);
    await run.vote('lea');
    found.push({ vendor: { iban: 'GB33 9999', isBlocked: false } });

    expect(run.steps[0]?.warnings).toMatchObject([{ code: 'checked_later' }]);
    expect(await run.apply()).toMatchObject(asksBecause(/^These facts are missing.*vendor\.iban/));
  });

  it.each([
    { cause: /missing.*vendor\.iban/, rules: PAYABLES_RULES.replaceAll('500', '0') },
    { cause: /undone/, rules: '{ version: 2, approvers: [lea], ask: [{ tool: pay_invoice, irreversible: true }] }' },
  ])('asks if new rules would show more: $cause', async ({ cause, rules }) => {
    const { plan, writeRules } = await openPaymentRuns({ kind: { undo: 'yes' } });
    const run = await plan([invoice(1)]);
    await run.vote('lea');
    writeRules(rules);

    expect(await run.apply()).toMatchObject(asksBecause(cause));
  });

  it('only asks about its details if they have changed', async () => {
    const inspect = async (): Promise<string> => `${bank.paid.length} payments today`;
    const { plan, bank } = await openPaymentRuns({ kind: { inspect } });
    const run = await plan([invoice(1), invoice(2)]);
    await run.vote('lea');

    expect(await run.apply()).toMatchObject(asksBecause(/details/));
    expect(bank.paid).toEqual([1]);
  });

  it('is checked at its turn, and stops the plan if it is stale', async () => {
    const check = ({ payload }: { payload: { amount: number } }): string | undefined =>
      payload.amount === bank.paid.length + 1 ? undefined : 'it is out of turn';
    const { plan, bank } = await openPaymentRuns({ kind: { check } });
    const run = await plan([invoice(1), invoice(2), invoice(9), invoice(3)]);
    await run.vote('lea');
    await run.apply();

    expect(bank.paid).toEqual([1, 2]);
    expect((await run.readAgent()).planProgress?.stop).toMatchObject({ step: 3, cause: 'refused' });
  });

  it('stops the plan if a rule denies it', async () => {
    const { plan, bank } = await openPaymentRuns();
    const run = await plan([invoice(1)]);
    await run.vote('lea');
    bank.vendor.isBlocked = true;
    await run.apply();

    expect((await run.readAgent()).planProgress?.stop).toMatchObject({ reason: expect.stringContaining('blocked') });
  });

  it.each([
    { terms: {}, hours: 25 },
    { terms: { ttlSeconds: 3_600 }, hours: 2 },
  ])('asks after $hours hours, even if a rule allows it', async ({ terms, hours }) => {
    const run = await (await openPaymentRuns()).plan([invoice(1)], { plan: by('ben'), terms });
    await run.vote('ben');

    expect(await withClockAhead(hours * HOUR, run.apply)).toMatchObject({
      ...asksBecause(/expired/),
      approvers: ['ben'],
    });
  });

  it('expires with its plan while it waits to start', async () => {
    const { plan, proceed } = await openPaymentRuns();
    const run = await plan([invoice(1)]);
    await run.vote('lea');
    const step = (await withClockAhead(23 * HOUR, run.openStep))!;

    expect(await withClockAhead(25 * HOUR, () => proceed(step))).toMatchObject({ status: 'expired' });
  });

  it("asks during a restore's gap", async () => {
    const { plan, desk } = await openPaymentRuns();
    const run = await plan([invoice(900)]);
    await run.vote('lea');
    await openGap(desk.store);

    expect(await run.apply()).toMatchObject({ status: 'pending', warningCode: 'gap' });
  });

  it('that a restore has held may have run, even if it then expires', async () => {
    const { plan, desk, proceed } = await openPaymentRuns();
    const run = await plan([invoice(1)]);
    await run.vote('lea');
    const step = (await run.openStep())!;
    await desk.store.requests.updateRequest({ id: step.draftId, call: 'restore', nowMs: Date.now() }, (stored) => ({
      state: { ...stored!.state, draft: holdDraft(stored!.state.draft!, new Date().toISOString()) },
      createCallerAnswer: () => null,
    }));
    await withClockAhead(25 * HOUR, () => proceed(step));

    expect(await run.openTurn('EXECUTE')).toMatchObject({
      packet: { prompt: expect.stringContaining('1. May have run') },
    });
  });

  it("asks about a possible duplicate that the list didn't show", async () => {
    const { plan, pay } = await openPaymentRuns({ kind: { key: undefined } });
    const run = await plan([invoice(1, { invoice: 'rent', memo: 'due' })]);
    await run.vote('lea');
    await pay({ amount: 1, invoice: 'rent', memo: 'overdue' }, { run: run.runId });

    expect(await run.apply()).toMatchObject({ status: 'pending', warningCode: 'similar_action' });
  });
});
