import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { provideFacts } from '../../../src/activities/dispatch/look-up-facts.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { anInvoice, openPayables, PAYABLES_RULES } from '../../support/payables.ts';

const aMinuteLater = <T>(work: () => Promise<T>) => withClockAhead(61_000, work);

describe('while an action waits', () => {
  it("a change to a shown fact ends it, and the error doesn't quote the fact", async () => {
    const { pay, approve, bank } = await openPayables();
    const request = await pay({ amount: 900 });
    bank.vendor.iban = 'LT99 6666';
    const outcome = await approve(request, 'lea');

    expect(outcome).toMatchObject({
      errorCause: { code: 'facts_outdated' },
      error: expect.stringContaining('vendor.iban'),
    });
    expect(JSON.stringify(outcome)).not.toMatch(/LT99|DE02/);
  });

  it("a repeated opening doesn't replace the facts that approvers see", async () => {
    const { desk, approve, bank } = await openPayables();
    const request = anInvoice({ amount: 900 });
    await desk.propose(request);
    bank.vendor.iban = 'LT99 6666';
    await desk.propose(request);

    expect(await desk.store.callLog.getFacts(request.draftId)).toMatchObject({
      context: { vendor: { iban: 'DE02 1203' } },
    });
    expect(await approve(request, 'lea')).toMatchObject({ errorCause: { code: 'facts_outdated' } });
  });

  it.each([
    ['deny: [{ tool: pay_invoice }]', 'denied'],
    ['ask: [{ tool: pay_invoice, approvers: [fay] }]', 'approval_missing'],
    ['ask: [{ tool: pay_invoice, approvers: [lea, fay], quorum: 2 }]', 'approval_missing'],
  ])('the new rules %j end it, even if its kind was listed since', async (rules, code) => {
    const { pay, approve, writeRules, listKinds } = await openPayables();
    const ruled = await pay({ amount: 900 });
    listKinds([]);
    const unruled = await pay({ amount: 900 }, { approval: { approvers: [{ id: 'lea' }] } });
    listKinds(['pay_invoice']);
    writeRules(rules);

    expect(await approve(ruled, 'lea')).toMatchObject({ errorCause: { code } });
    expect(await approve(unruled, 'lea')).toMatchObject({ errorCause: { code } });
  });

  it('a higher quorum ends it', async () => {
    const { pay, approve, writeRules } = await openPayables({ rules: 'ask: [{ tool: pay_invoice }]' });
    const request = await pay({ amount: 9 }, { approval: { approvers: [{ id: 'ben' }] } });
    writeRules('ask: [{ tool: pay_invoice, approvers: [ben, lea], quorum: 2 }]');

    expect(await approve(request, 'ben')).toMatchObject({ errorCause: { code: 'approval_missing' } });
  });

  it('for a retry, a lowered budget ends it', async () => {
    const { pay, bank, writeRules } = await openPayables({ kind: { retry: { attempts: 2 } } });
    bank.results.push(() => {
      writeRules(PAYABLES_RULES.replace('max: 1000', 'max: 10'));
      return { failed: 'busy', temporary: true };
    });

    expect((await pay({ amount: 400 })).error).toContain('its budget had changed');
  });

  it('for its facts, removing its kind from the list ends it', async () => {
    const { desk, pay, proceed, listKinds } = await openPayables({ kind: { undo: 'yes' } });
    desk.configure({ askForFacts: async () => undefined });
    const request = await pay({ amount: 900, vendor: 'shady' }, { approval: 'none' });
    listKinds([]);

    expect(await proceed(request)).toMatchObject({ status: 'rejected', error: expect.stringContaining('rules.kinds') });
  });

  it('for a slow Temporal server, its verdict expires', async () => {
    const { desk, writeRules } = await openPayables();
    const request = anInvoice({ amount: 400 });
    await desk.propose(request);
    onTestFinished(() => void vi.useRealTimers());
    const report = vi
      .fn<() => Promise<void>>(async () => {})
      .mockImplementationOnce(async () => {
        writeRules('deny: [{ tool: pay_invoice }]');
        vi.setSystemTime(Date.now() + 6_000);
      });
    await desk.carryOut(request.draftId, { report });
    await desk.carryOut(request.draftId);

    expect(await desk.outcome(request.draftId)).toMatchObject({ errorCause: { code: 'denied' } });
  });

  it("a worker and an executor that disagree don't pass it back and forth forever", async () => {
    const { desk, listKinds } = await openPayables({ kind: { undo: 'yes' } });
    const request = anInvoice({ amount: 900 }, { approval: 'none' });
    listKinds([]);
    await desk.propose(request);
    for (let round = 0; round < 3; round += 1) {
      listKinds(['pay_invoice']);
      await desk.carryOut(request.draftId);
      listKinds([]);
      await desk.pass(request.draftId);
    }

    expect((await desk.outcome(request.draftId)).error).toContain("but the worker doesn't");
  });

  it("looser rules don't relax it", async () => {
    const { pay, approve, writeRules } = await openPayables();
    const request = await pay({ amount: 20_000 });
    writeRules('allow: [{ tool: pay_invoice }]');

    expect(await approve(request, 'lea')).toMatchObject({ status: 'pending' });
  });

  it("an executor that doesn't list its kind won't run it", async () => {
    const { pay, approve, listKinds } = await openPayables();
    const request = await pay({ amount: 900 });
    listKinds([]);

    expect(await approve(request, 'lea')).toMatchObject({ status: 'verify_failed' });
  });

  it.each([
    [true, []],
    [false, [9]],
  ])('for a retry, fresh facts decide: blocked %s', async (isBlocked, paid) => {
    const { pay, bank } = await openPayables({ kind: { retry: { attempts: 2, initialSeconds: 0.01 } } });
    bank.results.push(() => {
      bank.vendor.isBlocked = isBlocked;
      return { failed: 'busy', temporary: true };
    });
    await pay({ amount: 9 });

    expect(bank.paid).toEqual(paid);
  });
});

describe("if the rules can't judge", () => {
  it('a missing file refuses new actions', async () => {
    const { pay } = await openPayables({ rules: '' });

    expect(await pay({ amount: 9 })).toMatchObject({ status: 'rejected', error: expect.stringContaining('missing') });
  });

  it.each(['is invalid', "couldn't be looked up"])(
    'new actions are refused, and approved ones wait: %s',
    async (cause) => {
      let isDown = false;
      const context = () => (isDown ? Promise.reject(new Error('ERP is down')) : { vendor: { isBlocked: false } });
      const { pay, approve, proceed, writeRules } = await openPayables({ kind: { context } });
      const request = await pay({ amount: 900 });
      if (cause === 'is invalid') writeRules('deny: [oops');
      else isDown = true;

      expect(await pay({ amount: 9 })).toMatchObject({ status: 'rejected', error: expect.stringContaining(cause) });
      expect(await approve(request, 'lea')).toMatchObject({
        status: 'approved',
        deferred: { reason: expect.stringContaining(cause) },
      });
      writeRules(PAYABLES_RULES);
      isDown = false;
      expect(await aMinuteLater(() => proceed(request))).toMatchObject({ status: 'completed' });
    },
  );

  it.each([
    ['took longer', () => new Promise(() => undefined)],
    ['must return an object', () => undefined],
    ['at most 32768 bytes', () => ({ notes: 'x'.repeat(40_000) })],
  ])('a lookup fails with its cause: %s', async (cause, context) => {
    const { pay } = await openPayables({ kind: { context } });

    expect(await pay({ amount: 9 })).toMatchObject({ status: 'rejected', error: expect.stringContaining(cause) });
  });

  it('a new action waits for an executor, for up to a day', async () => {
    const { desk, pay, proceed } = await openPayables();
    desk.configure({ askForFacts: async () => undefined });
    const [small, large, forgotten] = [await pay({ amount: 9 }), await pay({ amount: 900 }), await pay({ amount: 9 })];

    expect((await desk.pass(small.draftId)).next).toMatchObject({
      do: 'wait',
      untilMs: expect.toSatisfy((ms) => ms > Date.now()),
    });
    expect(await withClockAhead(86_401_000, () => proceed(forgotten))).toMatchObject({ status: 'expired' });
    desk.configure({ askForFacts: (draft) => provideFacts(draft, desk.deps) });
    expect(await proceed(small)).toMatchObject({ status: 'completed' });
    expect(await proceed(large)).toMatchObject({ status: 'pending', requestId: large.draftId });
    expect(await proceed(large)).not.toHaveProperty('deferred');
  });
});
