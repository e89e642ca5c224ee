import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { actionWorkflowId, approvalWorkflowId, runWorkflowId } from '../../../src/contract/ids.ts';
import { backUp, type Backup } from '../../support/backup.ts';
import { closeGap } from '../../support/gap.ts';
import { until } from '../../support/until.ts';
import { Offboarding, payExpenses, REPLAN, revoke } from '../../workflows/plan/offboarding.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { Run } from '../../workflows/workflow-agent/world.ts';
import { restoreBackup } from './restore-backup.ts';
import { finish, listRows } from './world.ts';

const world = new Offboarding();
const getFile = (): string => path.join(world.mandate.folder, 'mandate.db');

beforeAll(async () => {
  await world.open();
  await world.startWorker();
  const by = { by: 'root', time: new Date().toISOString() };
  for (const id of ['ana', 'ben'])
    await world.mandate.store.principals.add({ id, kind: 'person', groups: ['hr'], email: null }, by);
});
afterEach(async () => {
  await closeGap(world.mandate.store);
  const audit = await world.mandate.verifyLedger();
  if (!audit.ok) throw new Error(audit.broken.reason);
});
afterAll(() => world.close());

const restore = (backup: Backup, hasGap: boolean, ended?: readonly string[]) =>
  restoreBackup(world, backup, hasGap, ended);

/** Runs a plan up to the agent's last turn, with backups on the way. Two of a group untick Payroll. */
async function runWithBackups(lastSystem: string) {
  const backups = new Map([['before the run', backUp(getFile())]]);
  const approval = { approvers: [{ group: 'hr' }], rule: { quorum: 2 } };
  const run = await world.start({ stage: { plan: { agent: true, exact: true, approval } } });
  const planning = await (await run.next()).step(revoke('Slack'), revoke('Payroll'));
  backups.set('during PLAN', backUp(getFile()));
  (await planning.step(revoke('Unreachable'), payExpenses(run.id, 40), revoke(lastSystem))).finish();
  const planId = await run.request();
  backups.set('while the plan waits', backUp(getFile()));
  await run.decide('approve', { edits: { skip: [2] } });
  await run.decide('approve', { by: 'ben', digest: (await world.client.request(planId)).digest });
  const { draftId } = await run.action('needs_reconciliation');
  backups.set('halfway', backUp(getFile()));
  await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });

  const lastTurn = await run.next();
  const steps = await listSteps(run);
  const ended = [approvalWorkflowId(planId), ...Object.keys(steps).map(actionWorkflowId)];
  return { run, backups, lastTurn, steps, ended, effects: await run.effects() };
}

/** Leaves out the times, which Temporal only knows roughly. */
async function listSteps(run: Run) {
  const rows = (await listRows(world, run)).filter(({ tool }) => tool !== 'plan');
  return Object.fromEntries(
    rows.map(({ requestId, title, requester, answer, approvedIn, decisions, outcome }) => [
      requestId,
      { title, requester, answer, approvedIn, decisions, outcome },
    ]),
  );
}

describe('a plan that failed after the backup', () => {
  let failed: Awaited<ReturnType<typeof runWithBackups>>;
  beforeAll(async () => {
    failed = await runWithBackups('Broken');
    failed.lastTurn.finish();
    await failed.run.result();
  });

  it.each([
    { moment: 'before the run', hasGap: false },
    { moment: 'before the run', hasGap: true },
    { moment: 'during PLAN', hasGap: false },
    { moment: 'while the plan waits', hasGap: true },
    { moment: 'halfway', hasGap: false },
  ])('keeps its record and binds a restart: $moment, gap: $hasGap', async ({ moment, hasGap }) => {
    const { run, backups, ended, steps } = failed;
    await restore(backups.get(moment)!, hasGap, [...ended, runWorkflowId(run.id)]);
    expect(await listSteps(run)).toEqual(steps);

    const restart = new Run(world, (await world.client.start({ of: run.id, from: 'work', requester: 'gus' })).runId);
    const planned = await (await restart.next()).step(revoke('Slack'), revoke('Payroll'), payExpenses(run.id, 40));
    planned.finish();
    const plan = readExactPlan((await world.client.request(await restart.request())).action);
    expect(planned.results).toMatchObject([{ outcome: 'planned' }, { outcome: 'refused' }, { outcome: 'refused' }]);
    expect(plan?.steps).toMatchObject([{ asks: { code: 'ran_before' } }]);

    for (const by of ['ana', 'ben']) await restart.decide('approve', { by });
    await restart.decide('reject');
    await finish(restart);
    expect(await restart.effects()).toEqual([]);
  });
});

it.each(['the lost run', 'the run before it'])("a lost continuation's steps bind a restart of %s", async (which) => {
  const restart = async ({ id }: Run) =>
    new Run(world, (await world.client.start({ of: id, from: 'work', requester: 'gus' })).runId);
  const { run: first } = await world.plan([revoke('Slack')]);
  await first.decide('reject');
  await first.result();
  const backup = backUp(getFile());
  const lost = await restart(first);
  (await (await lost.next()).step(revoke('Jira'), revoke('Broken'))).finish();
  const planId = await lost.request();
  await lost.decide('approve');
  await finish(lost);
  const steps = Object.keys(await listSteps(lost));
  await restore(backup, false, [approvalWorkflowId(planId), ...steps.map(actionWorkflowId), runWorkflowId(lost.id)]);

  const again = await restart(which === 'the lost run' ? lost : first);
  const planning = await again.next();
  expect(planning.turn.earlier).toContainEqual(expect.objectContaining({ actionId: steps.at(-1) }));
  (await planning.step(revoke('Jira'))).finish();
  const plan = readExactPlan((await world.client.request(await again.request())).action);
  expect(plan?.steps).toMatchObject([{ asks: { code: 'ran_before' } }]);
  await again.decide('reject');
  await again.result();
  expect(await again.effects()).toEqual([]);
});

describe('a run that is ahead of the backup', () => {
  it.each([
    { moment: 'during PLAN', hasGap: true },
    { moment: 'while the plan waits', hasGap: false },
    { moment: 'halfway', hasGap: true },
  ])('repeats no step, and runs no unticked one: $moment, gap: $hasGap', async ({ moment, hasGap }) => {
    const { run, backups, lastTurn, ended, steps, effects } = await runWithBackups('Jira');
    await restore(backups.get(moment)!, hasGap, ended);
    lastTurn.call(revoke('Payroll'), revoke('Jira'));

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('backup') });
    expect(await run.effects()).toEqual(effects);
    expect(await listSteps(run)).toEqual(steps);
  });
});

describe('with replan', () => {
  const LOST = { status: 'failed', error: expect.stringContaining('backup'), summary: undefined };

  it('a lost first list fails its stage, instead of reading as nothing to do', async () => {
    const run = await world.start(REPLAN);
    const planning = await run.next();
    const backup = backUp(getFile());
    planning.call(tool('delegate', {}));
    (await (await run.next()).step(revoke('Slack'))).finish();
    const planned = await run.next();
    await restore(backup, false);
    planned.finish('This revokes his access.');

    expect(await run.result()).toMatchObject(LOST);
  });

  it('a lost second list fails its stage, instead of reading as the final answer', async () => {
    const { run } = await world.plan([revoke('Slack')], REPLAN);
    await run.decide('approve');
    const planning = await run.next();
    const backup = backUp(getFile());
    (await planning.step(revoke('Jira'))).reply({ end: 'continue as new' });
    const planned = await run.next();
    await restore(backup, false);
    planned.finish('This revokes the rest.');

    expect(await run.result()).toMatchObject(LOST);
    expect(await run.effects()).toHaveLength(1);
  });

  it("a second plan's steps that ran since the backup are found again", async () => {
    const { run } = await world.plan([revoke('Slack')], REPLAN);
    await run.decide('approve');
    (await (await run.next()).step(revoke('Jira'), revoke('Zoom'))).finish();
    const planId = await run.request();
    const backup = backUp(getFile());
    await run.decide('approve');
    const lastTurn = await run.next();
    const steps = await listSteps(run);
    await restore(backup, false, [approvalWorkflowId(planId), ...Object.keys(steps).map(actionWorkflowId)]);
    lastTurn.finish();
    await run.result();

    const names = (await world.mandate.store.agents.listAcceptedProposals(run.agentId)).map(({ name }) => name);
    expect(names.map((name) => name.replace(/\/.*/, '')).toSorted()).toEqual(['plan', 'plan-2', 'plan-2']);
    expect(await listSteps(run)).toEqual(steps);
    expect(await run.effects()).toHaveLength(3);
  });
});

describe('a plan that continues after a restore', () => {
  async function findHeld(run: Run): Promise<string> {
    const { draftId } = await run.action('approved');
    await until('the hold', async () => (await run.state(draftId))?.draft?.errorCause?.code === 'restored');
    return draftId;
  }

  it('holds each step until an operator confirms it', async () => {
    const { run, list } = await world.plan([revoke('Slack'), revoke('Payroll'), revoke('Jira')]);
    await restore(backUp(getFile()), false);
    await run.decide('approve', { edits: { skip: [2] } });
    for (const outcome of ['happened', 'did_not_happen'] as const)
      await world.client.reconcile(await findHeld(run), { by: 'olga', outcome });
    await finish(run);

    expect(await run.effects()).toEqual([list.steps[2]?.title]);
  });

  it('holds its open step, and asks about later ones during a gap', async () => {
    const { run } = await world.plan([revoke('Slack'), revoke('Jira')]);
    await world.client.pause({ scope: 'executors' }, { by: 'olga', reason: 'wait' });
    await run.decide('approve');
    const { draftId } = await run.action('approved');
    await until('the delay', async () => (await run.state(draftId))?.draft?.deferred);
    await world.mandate.rest();
    await restore(backUp(getFile()), true);
    await world.mandate.work(['worker', 'executor']);
    await world.client.resume({ scope: 'executors' }, { by: 'olga', reason: 'go on' });
    await world.client.reconcile(await findHeld(run), { by: 'olga', outcome: 'happened' });

    expect((await run.state(await run.request()))?.question?.gapUntil).toBeDefined();
    await run.decide('reject');
    await finish(run);
    expect(await run.effects()).toEqual([]);
  });

  it.each([false, true])('catches up with the steps that ran since the backup, gap: %s', async (hasGap) => {
    const { run, planId } = await world.plan([
      revoke('Slack'),
      revoke('Payroll'),
      revoke('Jira'),
      revoke('Unreachable'),
    ]);
    const backup = backUp(getFile());
    await run.decide('approve', { edits: { skip: [2] } });
    const { draftId } = await run.action('needs_reconciliation');
    const done = Object.keys(await listSteps(run)).filter((id) => id !== draftId);
    const effects = await run.effects();
    await world.mandate.rest();
    await restore(backup, hasGap, [approvalWorkflowId(planId), ...done.map(actionWorkflowId)]);
    await world.mandate.work(['worker', 'executor']);
    expect((await run.state(draftId))?.draft?.status).toBe('needs_reconciliation');
    await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });
    await finish(run);

    const { plans } = await world.client.report(run.id);
    expect(plans?.[0]?.steps.map(({ status }) => status)).toEqual(['done', 'skipped', 'done', 'done']);
    expect(await run.effects()).toEqual(effects);
  });
});
