import { describe, expect, it } from 'vitest';
import { readActionTitles } from '../../../src/activities/run/action-titles.ts';
import { recordActionStart } from '../../../src/activities/recovery/record-action.ts';
import { readAppliedPlans } from '../../../src/activities/run/read-plans.ts';
import { DispatchInput } from '../../../src/contract/dispatch/dispatch.ts';
import { ActionCopy } from '../../../src/contract/dispatch/usage.ts';
import {
  createDraft,
  holdDraft,
  toRecoverableOutcome,
  type DraftState,
} from '../../../src/policy/dispatch/draft-state.ts';
import { identifyValues } from '../../../src/policy/dispatch/identical.ts';
import type { Store } from '../../../src/store/open.ts';
import { openGap } from '../../support/gap.ts';
import { anInvoice } from '../../support/payables.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';
import { openItemRuns } from './item-run.ts';

const BACKUP_AT = '2020-01-01T00:00:00.000Z';

function holdStep({ requests }: Store, id: string): Promise<DraftState> {
  return requests.updateRequest({ id, call: 'restore', nowMs: Date.now() }, (stored) => {
    const draft = holdDraft(stored!.state.draft!, BACKUP_AT);
    return { state: { ...stored!.state, draft }, createCallerAnswer: () => draft };
  });
}

it("doesn't call a plan unaccepted if the database lacks the decision that its workflow has ended with", async () => {
  const { plan } = await openPaymentRuns();
  const run = await plan([invoice(1)]);

  await run.openTurn('PLAN');

  const { error } = await run.readAgent();
  expect(error).toMatch(/backup was restored\. Check which actions ran/);
  expect(error).not.toMatch(/not accepted|terminated/);
});

it.each([
  { outcome: undefined, effect: 'needs_reconciliation', status: 'unknown' },
  { outcome: 'happened', effect: 'completed', status: 'done' },
  { outcome: 'did_not_happen', effect: 'completed_with_error', status: 'failed' },
])('a lost step whose claim is recovered agrees with its effect: $effect', async ({ outcome, effect, status }) => {
  const { plan, desk, client } = await openPaymentRuns();
  const { store } = desk;
  const run = await plan([invoice(1)]);
  await run.vote('lea');
  const { draftId } = (await run.openStep())!;
  const draft = await holdStep(store, draftId);
  await desk.tell(draftId, 'cancel');
  await run.openTurn('EXECUTE');

  const action = toRecoverableOutcome({ ...draft, status: 'executing', claimedAt: new Date().toISOString() }, false);
  const deps = { workflows: client.workflow, store, limits: desk.deps.limits };
  await recordActionStart({ action, summary: 'Pay', version: 2 }, undefined, deps);
  if (outcome !== undefined) await desk.reconcile(draftId, { by: 'olga', outcome });

  const [applied] = (await readAppliedPlans(run.runId, store, Infinity))!;
  expect((await desk.outcome(draftId)).status).toBe(effect);
  expect(applied).toMatchObject({ stop: { cause: 'lost' }, steps: [{ status, action: { draftId, status: effect } }] });
});

it('a step that may have run stops the other items too', async () => {
  const { approveList, listCalled, desk } = await openItemRuns();
  const run = await approveList('Ash Birch', {});
  const { draftId } = (await run.openStep())!;
  await holdStep(desk.store, draftId);
  await desk.tell(draftId, 'cancel');

  await run.readPrompt();

  expect(listCalled()).toEqual([]);
  expect((await run.readProgress()).stop).toMatchObject({ step: 1, cause: 'lost' });
});

it('a recovered action is identical to those with its parsed values and its inputs', async () => {
  const { start, desk, client } = await openPaymentRuns();
  const { store } = desk;
  const agent = await (await start()).readAgent();
  const forCustomer = (customer: string) => ({ added: {}, dropped: [], inputs: { customer } });
  const lost: DraftState = {
    ...createDraft(DispatchInput.parse(anInvoice({ amount: 1 })), Date.now()),
    status: 'executing',
    claimedAt: new Date().toISOString(),
    parsedDigest: 'parsed',
    adjustments: forCustomer('ada'),
  };
  const copy = ActionCopy.parse({ action: toRecoverableOutcome(lost, false), summary: 'Pay', version: 2 });

  await recordActionStart(copy, undefined, { workflows: client.workflow, store, limits: desk.deps.limits });

  const others = ['ada', 'bob'].map((customer) => ({
    actionId: customer,
    ...identifyValues('spelt differently', 'parsed', { adjustments: forCustomer(customer) }),
  }));
  const identical = Object.fromEntries(await store.identicalActions.map(others, agent));
  expect(identical).toMatchObject({ ada: [{ run: lost.request.run }], bob: [] });
});

it('names an action of a lost run in its title, and not in the alert that other departments may read', async () => {
  const { desk, client } = await openPaymentRuns();
  const { store } = desk;
  const lost = createDraft(DispatchInput.parse(anInvoice({ amount: 1 })), Date.now());
  const action = toRecoverableOutcome({ ...lost, status: 'executing', claimedAt: new Date().toISOString() }, false);
  const deps = { workflows: client.workflow, store, limits: desk.deps.limits };

  await recordActionStart({ action, summary: 'Pay Quarnstrom', version: 2 }, undefined, deps);

  const alerts = await store.notifications.listAbout(action.draftId);
  expect(alerts).toMatchObject([{ class: 'effect_unknown' }]);
  expect(JSON.stringify(alerts)).not.toContain('Quarnstrom');
  expect((await readActionTitles([action.draftId], store)).get(action.draftId)).toBe('Pay Quarnstrom');
});

describe('a step that a restore has held, and that is then rejected,', () => {
  async function rejectHeldStep(gap?: 'open' | 'closed') {
    const { plan, desk, proceed } = await openPaymentRuns();
    const { store } = desk;
    const run = await plan([invoice(20_000)]);
    await run.vote('lea');
    const step = (await run.apply())!;
    await holdStep(store, step.draftId);
    await desk.tell(step.draftId, 'reject', { by: 'fay', digest: step.digest, reason: 'Too much' });
    await proceed(step);
    if (gap !== undefined) await openGap(store);
    if (gap === 'closed') await store.gaps.close({ by: 'olga', reason: 'checked' });

    const turn = await run.openTurn('EXECUTE');
    const [applied] = (await readAppliedPlans(run.runId, store, Infinity))!;
    return { prompt: 'packet' in turn ? turn.packet.prompt : '', stop: applied?.stop, step: applied?.steps[0] };
  }

  it('is reported as rejected', async () => {
    const { prompt, stop, step } = await rejectHeldStep();

    expect(stop?.cause).toBe('rejected');
    expect(step?.status).toBe('not_run');
    expect(prompt).toContain('This step was rejected');
  });

  it.each(['open', 'closed'] as const)('may still have run during a gap that is %s', async (gap) => {
    const { stop, step } = await rejectHeldStep(gap);

    expect(step?.status).toBe('unknown');
    expect(stop).toMatchObject({ cause: 'lost', reason: expect.stringContaining('It was rejected, but') });
  });
});
