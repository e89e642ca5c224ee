import { describe, expect, it } from 'vitest';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const HOW_TO_SIGN = /nobody was asked.*mandate prove start/;

async function openUnproven(options?: Parameters<typeof openPaymentRuns>[0]) {
  const runs = await openPaymentRuns(options);
  const approvalRules = MinimumApprovalRules.parse({ irreversible: { allowNone: true, veto: false } });
  runs.desk.configure({ trustNamespace: false, approvalRules });
  const changer = { by: 'olga', time: new Date().toISOString() };
  await runs.desk.store.principals.add({ id: 'lea', kind: 'person', groups: [], email: null }, changer);
  return runs;
}

describe('in a run that was started without a proof', () => {
  it.each([
    ['the rules allow', 1, 'rules'],
    ['the rules ask about', 900, 'rules'],
    ['the rules ask about, despite "approval: none"', 900, 'none'],
    ['has approvers', 1, by('lea')],
  ])('an irreversible step that %s fails the stage before anyone is asked', async (_case, amount, approval) => {
    const { start } = await openUnproven();
    const run = await start({ terms: { approval } });
    await run.add(invoice(amount));

    await expect(run.submit()).rejects.toThrow(HOW_TO_SIGN);
    expect((await run.readAgent()).asking).toBeUndefined();
  });

  it('so does one that the rules deny for now, and that would then need the proof', async () => {
    const { plan, bank } = await openUnproven();
    bank.vendor.isBlocked = true;

    await expect(plan([invoice(1)])).rejects.toThrow(HOW_TO_SIGN);
  });

  it('so does a later plan, and the error says what has run', async () => {
    const { plan, desk } = await openUnproven();
    const run = await plan([invoice(1)], { replan: true, terms: { approval: 'none' } });
    // The vote would need a proof too.
    desk.configure({ trustNamespace: true });
    await run.vote('lea');
    desk.configure({ trustNamespace: false });
    await run.apply();
    await run.add(invoice(900));

    await expect(run.submit()).rejects.toThrow(/nobody was asked.* 1 action had already run.*mandate prove start/);
    expect((await run.readAgent()).nextList).toBeUndefined();
  });

  it('a standing approval has to cover every such step', async () => {
    const { plan, desk } = await openUnproven();
    const scope = { kinds: ['pay_invoice'], agents: ['clerk'], targets: [{ vendor: 'acme' }] };
    await grantIn(desk.store, aMandate({}, scope));

    expect((await plan([invoice(1)])).steps).toMatchObject([{ warnings: [] }]);
    await expect(plan([invoice(1), invoice(2, { vendor: 'globex' })])).rejects.toThrow(HOW_TO_SIGN);
  });

  it('a reversible step goes to the approvers', async () => {
    const { plan } = await openUnproven({ kind: { undo: 'yes' } });

    expect((await plan([invoice(900)])).steps).toMatchObject([{ warnings: [] }]);
  });

  it.each(['denied', 'without facts'])(
    'a step that is %s for now, and may need no proof later, does too',
    async (why) => {
      const context = () => {
        if (why === 'without facts') throw new Error('There is no such vendor yet.');
        return { vendor: { iban: 'DE02 1203', isBlocked: true } };
      };
      const { plan } = await openUnproven({ kind: { context } });

      expect((await plan([invoice(1)], { terms: { approval: 'none' } })).steps).toHaveLength(1);
    },
  );

  it("a step that the agent has cleared doesn't count", async () => {
    const { start } = await openUnproven();
    const run = await start({ replan: true, terms: { approval: 'none' } });
    await run.add(invoice(900));
    await run.send({ type: 'clear_plan' });
    await run.add(invoice(1));

    expect((await run.submit()).steps).toHaveLength(1);
  });
});
