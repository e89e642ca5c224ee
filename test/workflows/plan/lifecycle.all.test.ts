import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { EventAnswer, TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import { runWorkflowId } from '../../../src/contract/ids.ts';
import { until } from '../../support/until.ts';
import { tool } from '../workflow-agent/model.ts';
import { ANA, Run } from '../workflow-agent/world.ts';
import { archive, deleteMailbox, Offboarding, payExpenses, revoke, transfer } from './offboarding.ts';

const world = new Offboarding();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const revoked = (...systems: string[]) => systems.map((system) => `Revoke Jonas's access to ${system}`);
const signal = (run: Run, more: object = {}) =>
  world.mandate.client.workflow.getHandle(runWorkflowId(run.id)).signal('approve', { by: 'ana', ...more });
const readRequest = async (run: Run) => world.client.request(await run.request());
const readList = async (run: Run) => readExactPlan((await readRequest(run)).action)!;
const readStops = async (run: Run) =>
  (await run.entries('agent.event')).filter(({ event }) => event === 'plan_stopped');

/** Returns once the second of three steps waits for Fay. */
async function stopHalfway(claim: string, setup?: Parameters<Offboarding['plan']>[1]) {
  const { run } = await world.plan([revoke('Slack'), payExpenses(claim, 5_000), revoke('Jira')], setup);
  await run.decide('approve');
  await run.request();
  return run;
}

describe.concurrent('an exact plan', () => {
  it('runs in order and once on a plain signal, which an early or repeated one does not change', async () => {
    const run = await world.start();
    const planning = await run.next();
    await signal(run);
    const planned = await planning.step(transfer(), revoke('Slack'), deleteMailbox());
    planned.finish('');
    const { steps } = await readList(run);
    expect(TurnPacket.parse(planning.turn).exactPlan).toBe(true);
    expect(EventAnswer.parse(planned.results[0]).outcome).toBe('planned');
    expect(await run.effects()).toEqual([]);

    await signal(run);
    await signal(run);
    const closing = await run.next();
    closing.finish();

    expect(closing.turn.prompt).toMatch(/approved and carried out:\n1\. Done: .*\n +Result: .*HD-4711/);
    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(steps.map(({ title }) => title));
    expect(await run.entries('approval.requested')).toHaveLength(1);
  });

  it('lets an earlier step lift the denial of a later one, and misses no unticked step', async () => {
    const { run } = await world.plan([archive('Legal'), revoke('Payroll'), deleteMailbox('Legal')]);
    await run.decide('approve', { edits: { skip: [2] }, reason: 'Payroll stays until May.' });
    const closing = await run.next();
    closing.finish();

    expect(closing.turn.prompt).toMatch(/2 of 3 ran.*2\. Removed.*Payroll stays until May/s);
    expect(await run.effects()).toEqual(["Archive Legal's mailbox", "Delete Legal's mailbox"]);
    const { status, warnings = [] } = await run.result();
    expect({ status, warnings }).toEqual({ status: 'completed', warnings: [] });
  });

  it("returns a repeated step's receipt, refuses an unticked one, and asks about a reworded one", async () => {
    const { run, planId } = await world.plan([revoke('Slack'), revoke('Payroll')]);
    await run.decide('approve', { edits: { skip: [2] } });
    const told = await (await run.next()).step(revoke('Slack'), revoke('Payroll'));
    told.call(revoke('Payroll', 'he has left'));
    const { concern } = (await readRequest(run)).context;

    expect(told.results).toMatchObject([
      { outcome: 'completed', receipt: { ticket: 'HD-4711' } },
      { outcome: 'rejected', reason: expect.stringContaining('removed from the plan') },
    ]);
    expect(concern).not.toContain('Slack');
    expect(concern).toMatch(/approved without .*Payroll/);
    expect(concern).not.toContain('restarted');
    expect(await run.effects()).toEqual(revoked('Slack'));

    await run.decide('reject');
    await world.client.askAgain(planId, { by: 'ana' });
    (await run.next()).call(revoke('Payroll'));
    await run.decide('approve');
    expect((await run.next()).results).toMatchObject([{ outcome: 'completed' }]);
  });

  it('is made again after a request for changes, and then needs its ID in a signal', async () => {
    const { run } = await world.plan([revoke('Slack'), revoke('Payroll')]);
    await run.decide('reject', { reason: 'Request changes: Jira, not Payroll' });
    const revising = await run.next();
    (await revising.step(revoke('Slack'), revoke('Jira'))).finish();
    const { steps, removed } = await readList(run);

    expect(revising.turn.prompt).toMatch(/2\. .*Payroll.*His files go to Mira.*Jira, not Payroll/s);
    expect(steps.map(({ change }) => change)).toEqual([undefined, 'added']);
    expect(removed).toEqual(revoked('Payroll'));
    await signal(run);
    await signal(run, { requestId: await run.request(), edits: { skip: [1] } });
    await run.next();
    expect(await run.effects()).toEqual(revoked('Jira'));
  });

  it('starts empty in a new turn', async () => {
    const run = await world.start({ agent: { budget: { overseer: ANA } } });
    (await (await run.next()).step(revoke('Slack'))).call(tool('finding', { title: 'Which Jonas?' }));
    await run.decide('approve');
    (await run.nextInTurn(2)).call(revoke('Jira'));
    (await run.nextInTurn(2)).finish();

    expect((await readList(run)).steps.map(({ title }) => title)).toEqual(revoked('Jira'));
  });

  it('runs nothing if it is rejected', async () => {
    const { run } = await world.plan([revoke('Slack')]);
    await run.decide('reject');

    expect((await run.result()).error).toContain('was not accepted');
    expect(await run.effects()).toEqual([]);
  });

  it('stops at a failed step, and a restart plans the rest', async () => {
    const { run } = await world.plan(['Slack', 'Payroll', 'Broken', 'Jira'].map((system) => revoke(system)));
    await run.decide('approve', { edits: { skip: [2] } });
    const closing = await run.next();
    closing.finish();
    expect(closing.turn.prompt).toMatch(/stopped at step 3.*read-only.*4\. Not started/s);
    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('step 3') });
    expect(await run.effects()).toEqual(revoked('Slack'));

    const again = new Run(world, (await world.client.start({ of: run.id, from: 'work', requester: 'gus' })).runId);
    const planned = await (await again.next()).step(revoke('Payroll'), revoke('Jira'), revoke('Slack'));
    planned.finish();
    const { steps, earlier } = await readList(again);
    await again.decide('approve');

    expect(planned.results[0]).toMatchObject({ outcome: 'refused' });
    expect(earlier.map(({ title }) => title)).toEqual(revoked('Slack'));
    expect(steps.map(({ asks }) => asks?.code)).toEqual([undefined, 'ran_before']);
    expect(await readRequest(again)).toMatchObject({ warningCode: 'similar_action' });
    expect(await again.effects()).toEqual(revoked('Jira'));
  });

  it('fails its run if a step is refused, although nobody rejected it', async () => {
    const { run } = await world.plan([archive('Legal'), deleteMailbox('Legal')]);
    await run.decide('approve', { edits: { skip: [1] } });
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('archived first') });
  });

  it('stops at a rejected step, and the rest need a new approval', async () => {
    const run = await stopHalfway('rejected');
    await run.decide('reject', { by: 'fay' });
    (await run.next()).call(revoke('Jira'));
    expect((await readRequest(run)).context['concern']).toContain('stopped at step 2');
    await run.decide('approve');
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'rejected' });
  });

  it('cancels its run without another turn if a step times out with cancelRun', async () => {
    const { run } = await world.plan([revoke('Slack'), revoke('Jira')], {
      approval: { approvers: [{ id: 'fay' }], timeoutSeconds: 1, onTimeout: 'cancelRun' },
    });
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'cancelled' });
    expect(await readStops(run)).toMatchObject([{ step: 1, cause: 'undecided' }]);
    expect(await run.effects()).toEqual([]);
  });

  it('waits for an unknown outcome', async () => {
    const { run } = await world.plan([revoke('Unreachable'), revoke('Jira')]);
    await run.decide('approve');
    const { draftId } = await run.action('needs_reconciliation');
    expect(await run.entries('proposal.accepted')).toHaveLength(1);
    await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });
    await run.next();

    expect(await run.effects()).toEqual(revoked('Unreachable', 'Jira'));
  });

  it('is held by a pause', async () => {
    const { run } = await world.plan([revoke('Slack')]);
    await world.client.operate(run.id, { order: 'pause', by: 'olga' });
    await run.decide('approve');
    await until('the delay', async () => (await run.entries('draft.deferred'))[0]);
    expect(await run.effects()).toEqual([]);
    await world.client.operate(run.id, { order: 'resume', by: 'olga' });
    await run.next();

    expect(await run.effects()).toEqual(revoked('Slack'));
  });

  it.each([
    ['cancel', 'cancelled'],
    ['revoke', 'revoked'],
  ] as const)('ends with the order %s', async (order, status) => {
    const run = await stopHalfway(order, { agent: { id: order } });
    await world.client.operate(run.id, { order, by: 'olga' });

    expect(await run.result()).toMatchObject({ status });
    expect(await readStops(run)).toMatchObject([{ step: 2, cause: 'ended' }]);
    expect(await run.effects()).toEqual(revoked('Slack'));
    expect(await world.client.inbox({ run: run.id })).toEqual([]);
  });

  it('stops after the open step on a redirect, and completes if the agent makes up for the rest', async () => {
    const run = await stopHalfway('redirected');
    await world.client.operate(run.id, { order: 'redirect', by: 'olga', adjustments: 'Check Jira first.' });
    await run.decide('approve', { by: 'fay' });
    const closing = await run.next();
    expect(await readStops(run)).toMatchObject([{ step: 3, cause: 'redirected' }]);
    expect(await run.effects()).toHaveLength(2);
    closing.call(revoke('Jira'));
    await run.decide('approve');
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
  });

  it('continues after a reset of its agent, without repeating a step', async () => {
    const run = await stopHalfway('reset');
    await run.reset({ workflowId: run.agentId });
    await run.decide('approve', { by: 'fay' });
    await run.next();

    expect(await run.effects()).toEqual(revoked('Slack', 'Jira').toSpliced(1, 0, 'Pay expense claim reset'));
  });
});
