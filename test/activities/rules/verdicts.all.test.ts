import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { CHANGER } from '../../decisions/office.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { openGap } from '../../support/gap.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { anInvoice, openPayables, PAYABLES_RULES } from '../../support/payables.ts';

const BEN = { approvers: [{ id: 'ben' }] };
const DAY_MS = 86_400_000;
const refusal = (text: string) => ({ status: 'rejected', error: expect.stringContaining(text) });

describe("a kind that isn't listed", () => {
  it.each(["deny: [{ tool: '*' }]", 'deny: [oops'])('ignores the rules %j', async (rules) => {
    const { pay, approve, listKinds } = await openPayables({ rules });
    listKinds([]);

    expect(await approve(await pay({ amount: 9 }, { approval: BEN }), 'ben')).toMatchObject({ status: 'completed' });
    expect(await pay({ amount: 9 })).toMatchObject(refusal('rules.kinds'));
  });
});

describe('approval: rules', () => {
  it('runs what is allowed although it is irreversible, refuses what is denied, and asks about the rest', async () => {
    const { pay, approve, readRequest, bank } = await openPayables();
    const large = await pay({ amount: 20_000 });

    expect(await pay({ amount: 500 })).toMatchObject({ status: 'completed' });
    expect(await pay({ amount: 1, vendor: 'shady' })).toMatchObject({ errorCause: { code: 'denied' } });
    expect(await readRequest(large)).toMatchObject({ title: expect.stringMatching(/^Pay 20,?000.* to acme$/) });
    expect(await approve(large, 'lea')).toMatchObject({ status: 'pending' });
    await approve(large, 'fay');
    expect(bank.paid).toEqual([500, 20_000]);
  });

  it('asks if no rule matches, and refuses if nobody is named', async () => {
    const { pay, readRequest, writeRules } = await openPayables({ rules: 'approvers: [lea]' });
    expect(await readRequest(await pay({ amount: 9 }))).toMatchObject({ approvers: ['lea'] });

    writeRules('ask: [{ tool: pay_invoice }]');
    expect(await pay({ amount: 9 })).toMatchObject(refusal('name no approvers'));
  });

  it("needs a proven requester for an irreversible kind, whatever the rule's `irreversible` says", async () => {
    const { desk, proceed } = await openPayables({ rules: 'allow: [{ tool: pay_invoice, irreversible: false }]' });
    const request = anInvoice({ amount: 9 });
    await desk.propose(request, { trustNamespace: false });

    expect(await proceed(request)).toMatchObject(refusal('prove'));
  });

  it('keeps the configured approval rules as the minimum', async () => {
    const { desk, pay, approve } = await openPayables();
    desk.configure({ approvalRules: MinimumApprovalRules.parse({ irreversible: { approvers: [{ id: 'olga' }] } }) });
    const allowed = await pay({ amount: 9 });

    expect(await approve(allowed, 'lea')).toMatchObject({ status: 'pending' });
    expect(await approve(allowed, 'olga')).toMatchObject({ status: 'completed' });
  });

  it("doesn't override a detector, a restricted action or a gap", async () => {
    const { desk, pay, bank } = await openPayables();

    expect(await pay({ amount: 9 }, { concern: 'an invented ID' })).toMatchObject({ status: 'pending' });
    expect(await pay({ amount: 9 }, { declared: ['force_push_shared'] })).toMatchObject({
      status: 'terminal_unrecoverable',
    });
    await openGap(desk.store);
    expect(await pay({ amount: 9 })).toMatchObject({ status: 'pending' });
    expect(bank.paid).toEqual([]);
  });

  it("waits for a rule's whole deadline, unless ttlSeconds is shorter", async () => {
    const { pay, approve, readRequest } = await openPayables({
      rules: 'ask: [{ tool: pay_invoice, approvers: [lea], deadline: 7d }]',
    });
    const waiting = await pay({ amount: 9 });
    const { createdAt, deadline } = (await readRequest(await pay({ amount: 9 }, { ttlSeconds: 3_600 })))!;

    expect(Date.parse(deadline) - Date.parse(createdAt)).toBe(3_600_000);
    expect(await withClockAhead(6 * DAY_MS, () => approve(waiting, 'lea'))).toMatchObject({ status: 'completed' });
  });
});

describe('the input of the rules', () => {
  it('has the values that will run, after transforms and defaults', async () => {
    const payload = z.object({ invoice: z.string(), amount: z.coerce.number().default(900) });
    const { pay } = await openPayables({ kind: { payload } });

    expect(await pay({ amount: 1, vendor: 'SHADY' })).toMatchObject({ errorCause: { code: 'denied' } });
    expect(await pay({ amount: '40' })).toMatchObject({ status: 'completed' });
    expect(await pay({})).toMatchObject({ status: 'pending' });
  });

  it('refuses a field that is dropped, or is in both target and payload', async () => {
    const target = z.object({ vendor: z.string(), memo: z.string().default('') });
    const { pay } = await openPayables({ kind: { target } });

    expect(await pay({ amount: 1, iban: 'XX' })).toMatchObject(refusal('payload.iban'));
    expect(await pay({ amount: 1, memo: 'May' })).toMatchObject(refusal('"memo" is in both'));
  });
});

describe("a pipeline's own approval", () => {
  it('is needed for an allowed action, which still uses its budget', async () => {
    const { pay, approve, bank } = await openPayables();
    const requests = [];
    for (let count = 0; count < 3; count += 1) requests.push(await pay({ amount: 500 }, { approval: BEN }));
    expect(bank.paid).toEqual([]);

    const outcomes = [];
    for (const request of requests) outcomes.push(await approve(request, 'ben'));
    expect(outcomes).toMatchObject([
      { status: 'completed' },
      { status: 'completed' },
      { errorCause: { code: 'approval_missing' } },
    ]);
  });

  it("gains the rule's approvers, its deadline and a veto, and loses a timeout that approves", async () => {
    const rules = 'ask: [{ tool: pay_invoice, approvers: [lea], deadline: 1h, editable: [amount, memo] }]';
    const { desk, pay, approve } = await openPayables({ rules, kind: { undo: 'yes' } });
    const approval = { ...BEN, onTimeout: 'approve' as const, rule: { veto: false }, editable: ['memo', 'invoice'] };
    const [first, second] = [await pay({ amount: 9 }, { approval }), await pay({ amount: 9 }, { approval })];

    expect((await desk.store.requests.get(first.draftId))?.state.question?.approval.terms).toMatchObject({
      timeoutSeconds: 3_600,
      onTimeout: 'reject',
      editable: ['memo'],
      rule: { veto: true },
    });
    expect(await approve(first, 'ben')).toMatchObject({ status: 'pending' });
    expect(await approve(second, 'lea')).toMatchObject({ status: 'pending' });
    expect(await approve(second, 'ben')).toMatchObject({ status: 'completed' });
  });

  it("can count by group, although the rule's approver is in none", async () => {
    const { pay, approve } = await openPayables();
    const approval = { approvers: [{ id: 'ben', groups: ['buyers'] }], rule: { quorum: { buyers: 1 } } };
    const request = await pay({ amount: 900 }, { approval });

    expect(await approve(request, 'lea')).toMatchObject({ status: 'pending' });
    expect(await approve(request, 'ben')).toMatchObject({ status: 'completed' });
  });

  it("can't extend the rule's deadline with an escalation", async () => {
    const { desk, pay } = await openPayables({ rules: 'ask: [{ tool: pay_invoice, approvers: [lea], deadline: 1h }]' });
    const escalation = [{ afterSeconds: 3_000, to: [{ id: 'olga' }], restartsClock: true }];
    const { draftId } = await pay({ amount: 9 }, { approval: { ...BEN, escalation } });
    await withClockAhead(3_700_000, () => desk.pass(draftId));

    expect(await desk.outcome(draftId)).toMatchObject({ status: 'expired' });
  });

  it("can't be a majority when the rules ask", async () => {
    const { pay } = await openPayables();

    expect(await pay({ amount: 900 }, { approval: { ...BEN, rule: { majority: true } } })).toMatchObject(
      refusal('majority'),
    );
  });

  it.each([
    ['yes', 'completed'],
    ['no', 'rejected'],
  ])('can be none only where it could before: undo %s', async (undo, status) => {
    const { pay, readRequest } = await openPayables({ kind: { undo } });

    expect(await pay({ amount: 9 }, { approval: 'none' })).toMatchObject({ status });
    expect(await readRequest(await pay({ amount: 900 }, { approval: 'none' }))).toMatchObject({ approvers: ['lea'] });
  });
});

describe('a standing approval', () => {
  it('covers only what its granter could approve, and nothing that is denied', async () => {
    const { desk, pay } = await openPayables({ rules: PAYABLES_RULES.replaceAll('[lea]', '[ana]') });
    const targets = [{ vendor: 'acme' }, { vendor: 'shady' }];
    const { id } = await grantIn(desk.store, aMandate({}, { kinds: ['pay_invoice'], agents: ['clerk'], targets }));

    expect(await pay({ amount: 900 })).toMatchObject({ status: 'completed', mandate: id });
    expect(await pay({ amount: 20_000 })).toMatchObject({ status: 'pending' });
    expect(await pay({ amount: 900, vendor: 'shady' })).toMatchObject({ status: 'rejected' });
  });

  it("doesn't cover a client's own action that the rules send for approval later", async () => {
    const { desk, proceed, writeRules } = await openPayables({ kind: { undo: 'yes' } });
    await grantIn(
      desk.store,
      aMandate({}, { kinds: ['pay_invoice'], agents: ['clerk'], targets: [{ vendor: 'acme' }] }),
    );
    const request = anInvoice({ amount: 9 });
    await desk.store.requesters.saveRequester({
      workflowId: `action/${request.draftId}`,
      request,
      person: request.requester,
    });
    await desk.propose(request, { trustNamespace: false });
    writeRules('approvers: [ana]');

    expect(await proceed(request)).toMatchObject({ status: 'pending', requestId: request.draftId });
  });
});

describe('a budget', () => {
  it("isn't lifted by a pipeline's approvers if the rules name nobody", async () => {
    const rules = 'allow: [{ tool: pay_invoice, budget: { sum: input.amount, max: 500, per: 24h } }]';
    const { pay, approve, bank } = await openPayables({ rules });
    const requests = [await pay({ amount: 400 }, { approval: BEN }), await pay({ amount: 300 }, { approval: BEN })];
    for (const request of requests) await approve(request, 'ben');

    expect(bank.paid).toEqual([400]);
  });

  it("is shared by all agent IDs, and doesn't count what its approvers approve", async () => {
    const { pay, approve, bank } = await openPayables();
    await pay({ amount: 500 }, { agent: 'one' });
    await pay({ amount: 400 }, { agent: 'two' });
    const over = await pay({ amount: 200 }, { agent: 'three' });
    expect(over.status).toBe('pending');

    await approve(over, 'lea');
    await pay({ amount: 100 });
    expect(bank.paid).toEqual([500, 400, 200, 100]);
  });

  it('sends the loser of a race for approval', async () => {
    const { desk, proceed, readRequest, bank } = await openPayables();
    const requests = [1, 2, 3].map(() => anInvoice({ amount: 500 }));
    for (const request of requests) await desk.propose(request);
    const outcomes = await Promise.all(requests.map(proceed));

    expect(bank.paid).toEqual([500, 500]);
    expect(await readRequest(outcomes.find(({ status }) => status === 'pending')!)).toMatchObject({
      approvers: ['lea'],
    });
  });

  it('gets back a certain failure, but not an unknown outcome', async () => {
    const { pay, bank } = await openPayables();
    bank.results.push(
      () => ({ failed: 'account closed' }),
      () => {
        throw new Error('no answer');
      },
    );
    const statuses = [];
    for (let count = 0; count < 4; count += 1) statuses.push((await pay({ amount: 500 })).status);

    expect(statuses).toEqual(['completed_with_error', 'needs_reconciliation', 'completed', 'pending']);
  });
});

describe('a reversible action that a rule declares irreversible', () => {
  const kind = { undo: 'yes' };
  const approvalRules = MinimumApprovalRules.parse({ irreversible: { approvers: [{ id: 'olga' }] } });
  const declare = (verdict: string) => `${verdict}: [{ tool: pay_invoice, irreversible: true }]`;

  it.each(['allow', 'ask'])('is subject to the approval rule for irreversible actions: %s', async (verdict) => {
    const { desk, pay, approve } = await openPayables({ kind, rules: declare(verdict) });
    desk.configure({ approvalRules });
    const request = await pay({ amount: 9 });

    expect(request.status).toBe('pending');
    expect(await approve(request, 'olga')).toMatchObject({ status: 'completed' });
    expect(await pay({ amount: 9 }, { approval: BEN })).toMatchObject(refusal('irreversible'));
  });

  it('ends if the rule came after the wrong approvers were asked', async () => {
    const { desk, pay, approve, writeRules } = await openPayables({ kind, rules: 'allow: [{ tool: pay_invoice }]' });
    desk.configure({ approvalRules });
    const request = await pay({ amount: 9 }, { approval: BEN });
    writeRules(declare('allow'));

    expect(await approve(request, 'ben')).toMatchObject({ errorCause: { code: 'approval_missing' } });
  });

  it("can't skip approval through `none` or low confidence", async () => {
    const { desk, pay } = await openPayables({ kind, rules: declare('allow') });
    expect(await pay({ amount: 9 }, { approval: 'none' })).toMatchObject(refusal('irreversible'));
    expect(await pay({ amount: 9 }, { approval: { ...BEN, rule: { veto: false } } })).toMatchObject({
      status: 'pending',
    });

    const irreversible = { ...BEN, allowNone: true, minConfidence: 0.8 };
    desk.configure({ approvalRules: MinimumApprovalRules.parse({ irreversible }) });
    expect(await pay({ amount: 9 }, { confidence: 0.1 })).toMatchObject({ status: 'pending' });
    expect(await pay({ amount: 9 }, { confidence: 0.9 })).toMatchObject({ status: 'completed' });
  });

  it('has no standing approval', async () => {
    const { desk, pay } = await openPayables({ kind, rules: `approvers: [ana]\n${declare('ask')}` });
    await grantIn(desk.store, aMandate({}, { kinds: ['*'], agents: ['clerk'], targets: [{ vendor: 'acme' }] }));

    expect(await pay({ amount: 9 })).toMatchObject({ status: 'pending' });
  });
});

describe("the requester, in a namespace that isn't trusted", () => {
  it.each(['rules' as const, { ...BEN, rule: { requesterMayDecide: true } }])("can't decide: %j", async (approval) => {
    const { desk, readRequest } = await openPayables({ kind: { undo: 'yes' }, rules: 'approvers: [lea, gus]' });
    for (const id of ['lea', 'gus', 'ben'])
      await desk.store.principals.add({ id, kind: 'person', groups: [], email: null }, CHANGER);
    const request = anInvoice({ amount: 9 }, { approval });
    await desk.propose(request, { trustNamespace: false });

    expect(await readRequest(request)).toMatchObject({ barred: expect.arrayContaining(['gus']) });
  });

  it("doesn't count at the claim", async () => {
    const { desk, pay } = await openPayables({ kind: { undo: 'yes' }, rules: 'approvers: [gus]' });
    const { draftId } = await pay({ amount: 9 });
    await desk.tell(draftId, 'approve', { by: 'gus' });
    await desk.carryOut(draftId, { deps: { trustNamespace: false } });

    expect(await desk.outcome(draftId)).toMatchObject({ errorCause: { code: 'approval_missing' } });
  });
});
