import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { findColumns, pruneContent } from '../../support/erasure.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { until } from '../../support/until.ts';
import { deleteMailbox, payExpenses, REPLAN, revoke, transfer } from '../../workflows/plan/offboarding.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { Run } from '../../workflows/workflow-agent/world.ts';
import { AuditedOffboarding, finish } from './world.ts';

const IBAN = 'DE02 1203 0000 0000 2020 51';

const redirect = (world: AuditedOffboarding, run: Run) =>
  world.client.operate(run.id, { order: 'redirect', adjustments: 'Leave Zoom alone.' });

describeOnEachDatabase('a signed job with several plans', (fresh) => {
  it('passes verification before and after retention, which empties its plans', async () => {
    const world = new AuditedOffboarding();
    await world.openWithProofs((await fresh()).location);
    try {
      const { mandate } = world;
      const steps = [transfer(), revoke('Payroll'), revoke('Broken'), payExpenses('dentist', 40), deleteMailbox()];
      const { run, planId: first } = await world.plan(steps, REPLAN);
      await world.approve(first, { edits: { skip: [2] } });
      (await (await run.next()).step(revoke('Zoom'), payExpenses('dentist', 40))).finish();
      const withdrawn = await run.request(first);
      await redirect(world, run);

      const turn = await run.next();
      const cleared = await (await turn.step(payExpenses('optician', 5))).step(tool('clear_plan', {}));
      (await cleared.step(payExpenses('dentist', 40), payExpenses('surgeon', 2_000), revoke('Jira'))).finish();
      const second = await run.request(withdrawn);

      const other = await world.plan([payExpenses('dentist', 40)], REPLAN);
      await world.approve(other.planId);
      await finish(other.run);
      await pruneContent(mandate, { days: 0 });

      await world.approve(second);
      const own = await run.request(second);
      await world.approve(own, {}, 'fay');
      if ((await world.client.request(own)).status === 'pending') await world.approve(own);
      (await (await run.next()).step(deleteMailbox())).finish();
      await world.approve(await run.request(own));
      (await (await (await run.next()).step(payExpenses('pharmacy', 7))).step(tool('clear_plan', {}))).finish();
      const report = await world.client.result(run.id);

      expect(report.status).toBe('completed');
      expect(await run.effects()).toEqual([
        "Transfer Jonas's files to Mira",
        'Pay expense claim surgeon',
        "Revoke Jonas's access to Jira",
        "Delete Jonas's mailbox",
      ]);
      expect(report.plans?.map(({ steps: own }) => own.map(({ status, cause }) => cause ?? status))).toEqual([
        ['done', 'skipped', 'failed', 'not_started', 'not_started'],
        ['already_done', 'done', 'done'],
        ['done'],
      ]);
      expect(report.warnings).toMatchObject([{ code: 'action_not_run', text: expect.stringContaining('failed') }]);
      expect(await mandate.verifyLedger()).toMatchObject({ ok: true, report: { unchecked: [] } });

      await pruneContent(mandate);
      const find = async (text: string) =>
        (await findColumns(mandate, text)).filter((column) => !column.startsWith('notices.'));
      expect(await find(IBAN)).toEqual([]);
      // An action's claim keeps its values, and its request keeps its outcome.
      for (const text of ['HD-4711', 'surgeon', 'read-only']) expect(await find(text)).not.toContain('agents.state');
      expect(JSON.stringify(await run.state(second))).not.toMatch(/HD-4711|surgeon|read-only/);
      for (const text of ['pharmacy', 'optician']) expect(await find(text)).toEqual([]);
      expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
    } finally {
      await world.close();
    }
  });
});

describe('a signed job', () => {
  const world = new AuditedOffboarding();
  beforeAll(() => world.openWithProofs());
  afterAll(() => world.close());

  it("isn't failed by another run's sub-agent that reuses a workflow ID", async () => {
    const delegate = () => tool('delegate', { workflowId });
    const workflowId = `look-up-jonas-${randomUUID()}`;
    const first = await world.start(REPLAN);
    (await first.next()).call(delegate());
    (await (await first.next()).step(revoke('Slack'))).finish();
    const planning = await first.next();

    const second = await world.start(REPLAN);
    (await second.next()).call(delegate());
    (await (await second.next()).step(revoke('Jira'))).finish();
    await second.next();
    planning.finish();

    const agent = await until('the end of the turn', async () => {
      const found = await world.mandate.store.agents.get(first.agentId);
      return (found?.error ?? found?.asking) === undefined ? undefined : found;
    });
    expect(agent.error).toBeUndefined();
  });

  it('asks again about a step of a later plan that ran before a restart, and warns if it runs', async () => {
    const { run, planId } = await world.plan([revoke('Slack'), revoke('Broken')], REPLAN);
    await world.approve(planId);
    await finish(run);
    const again = new Run(world, (await world.client.start({ of: run.id, from: 'work', requester: 'gus' })).runId);
    (await (await again.next()).step(revoke('Jira'))).finish();
    const first = await again.request();
    await world.approve(first);
    (await (await again.next()).step(revoke('Slack'))).finish();
    const second = await again.request(first);
    const { steps } = readExactPlan((await world.client.request(second)).action)!;
    await world.approve(second);
    const own = await again.request(second);

    expect(steps[0]?.asks?.code).toBe('ran_before');
    expect(await again.effects()).toHaveLength(1);
    await world.approve(own);
    await finish(again);
    expect((await again.result()).warnings).toContainEqual(expect.objectContaining({ code: 'action_repeated' }));
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it("leaves no facts behind if a redirect kept its plan's request from opening", async () => {
    const run = await world.start(REPLAN);
    const { agents } = world.mandate.store;
    const planned = await (await run.next()).step(payExpenses('florist', 10));
    const { requestId } = (await agents.get(run.agentId))!;
    // The redirect arrives while the turn's end is being stored.
    const { listPastActions } = agents;
    agents.listPastActions = async (ids) => {
      agents.listPastActions = listPastActions;
      await redirect(world, run);
      return listPastActions(ids);
    };
    planned.finish();
    (await (await run.next()).step(revoke('Slack'))).finish();
    await world.approve(await run.request());
    await finish(run);
    await pruneContent(world.mandate);

    expect([...(await world.mandate.store.callLog.mapFacts(requestId)).values()]).toEqual([]);
  });
});
