import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runText } from '../../../src/cli/run/run-text.ts';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { EventAnswer, TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import { runWorkflowId } from '../../../src/contract/ids.ts';
import { listPlanLines } from '../../../src/display/plan/list-text.ts';
import { displayPlan } from '../../../src/display/plan/display-plan.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { tool } from '../workflow-agent/model.ts';
import { Run } from '../workflow-agent/world.ts';
import { Offboarding, payExpenses, REPLAN, revoke, transfer } from './offboarding.ts';

const world = new Offboarding();
let page: PageWorld;
let cookie: string;
beforeAll(async () => {
  await world.open();
  await world.startWorker();
  page = new PageWorld(world.mandate.store);
  await page.people('ana', 'fay');
  cookie = await page.signIn('ana');
});
afterAll(async () => {
  const audit = await world.mandate.verifyLedger();
  await world.close();
  if (!audit.ok) throw new Error(audit.broken.reason);
});

const readPage = async (path: string) => readUnfoldedText(await (await page.get(path, cookie)).text());
const readRequest = async (run: Run, except?: string) => world.client.request(await run.request(except));
const signal = (run: Run, more: object = {}) =>
  world.mandate.client.workflow.getHandle(runWorkflowId(run.id)).signal('approve', { by: 'ana', ...more });

describe.concurrent('a stage with replan', () => {
  it('takes two decisions for five actions that need a result, and shows where it came from', async () => {
    const { run } = await world.plan([transfer()], REPLAN);
    await signal(run);
    const turn = await run.next();
    const planned = await turn.step(...'ABCDE'.split('').map((system) => revoke(system, 'See HD-4711')));
    planned.finish('Each one cites the ticket.');
    const request = await readRequest(run);

    expect(TurnPacket.parse(turn.turn)).toMatchObject({ phase: 'EXECUTE', listsActions: true });
    expect(request.title).toBe('Plan 2: Offboard Jonas, who leaves on Friday.');
    expect(readExactPlan(request.action)?.steps.flatMap(({ warnings }) => warnings)).toEqual([]);
    const ran = "Plan 1, step 1: “Transfer Jonas's files to Mira” ran.";
    expect(await readPage(`/requests/${request.requestId}`)).toMatch(new RegExp(`${ran} Result Ticket: HD-4711`));
    const shown = await displayPlan(request, world.mandate.store, { zone: 'UTC', seesFacts: true });
    expect(listPlanLines(shown!, request)).toContain(`- ${ran} Ticket: HD-4711`);

    await signal(run);
    await signal(run, { requestId: request.requestId, edits: { skip: [5] } });
    (await run.next()).finish('He is offboarded.');
    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'He is offboarded.' });
    expect(await run.effects()).toHaveLength(5);
    expect(await run.entries('approval.requested')).toHaveLength(2);
  });

  it("completes once a failed step is corrected, and its report keeps the first plan's stop", async () => {
    const { run } = await world.plan(
      ['Slack', 'Broken', 'Jira'].map((system) => revoke(system)),
      REPLAN,
    );
    await run.decide('approve');
    (await (await run.next()).step(revoke('Repaired'), revoke('Jira'))).finish();
    await run.decide('approve');
    (await run.next()).finish();
    const report = await world.client.result(run.id);

    expect(report).toMatchObject({ status: 'completed', plans: [{ stop: { step: 2 } }, { number: 2 }] });
    expect(report.warnings).toMatchObject([{ code: 'action_not_run', text: expect.stringContaining('another plan') }]);
    expect(runText(await world.client.show(run.id))).toMatch(/Plan 1: 1 of 3 done.*moved to plan 2.*Plan 2: 2 of 2/s);
    expect(await readPage(`/runs/${run.id}`)).toMatch(/Not done.*Broken.*Plan 2: 2 of 2/);
  });

  it('offers the model a tool that clears its list', async () => {
    const run = await world.start(REPLAN);
    const planning = await run.next();
    const planned = await planning.step(revoke('Slack'), revoke('Payroll'));
    const cleared = await planned.step(tool('clear_plan', {}), revoke('Jira'), revoke('Slack'));
    cleared.finish();

    expect(planning.tools).toContain('clear_plan');
    expect(EventAnswer.parse(cleared.results[0]).removed).toHaveLength(2);
    const { steps } = readExactPlan((await readRequest(run)).action)!;
    expect(steps.map(({ action }) => action.target['system'])).toEqual(['Jira', 'Slack']);
  });

  it('completes without a request if there is nothing to do, and still warns of a refusal', async () => {
    const run = await world.start(REPLAN);
    (await (await run.next()).step(payExpenses('C-1', 'much' as never))).finish('Nothing is due.');
    const { stages, status, warnings } = await world.client.result(run.id);

    expect(status).toBe('completed');
    expect(stages[0]).toMatchObject({ summary: 'Nothing is due.', note: expect.stringContaining('nothing ran') });
    expect(warnings).toMatchObject([{ code: 'action_not_run' }]);
    expect(await run.entries('approval.requested')).toEqual([]);
  });

  it('asks about an empty first list after a restart', async () => {
    const { run } = await world.plan([revoke('Slack')], REPLAN);
    await run.decide('reject');
    await run.result();
    const again = new Run(world, (await world.client.start({ of: run.id, from: 'work', requester: 'gus' })).runId);
    (await again.next()).finish();

    expect(readExactPlan((await readRequest(again)).action)?.steps).toEqual([]);
  });

  it("finds its list after a sub-agent's events and a continue-as-new", async () => {
    const run = await world.start(REPLAN);
    (await run.next()).call(tool('delegate', {}));
    (await (await run.next()).step(revoke('Slack'))).finish();
    (await run.next()).reply({ end: 'continue as new' });
    (await (await run.next()).step(revoke('Jira'))).finish();

    expect(readExactPlan((await readRequest(run)).action)?.steps).toHaveLength(2);
  });
});

describe.concurrent('a redirect while a plan waits', () => {
  const redirect = (run: Run) =>
    world.client.operate(run.id, { order: 'redirect', by: 'olga', adjustments: 'Only Jira.' });

  it.each([
    ['without replan', {}],
    ['with replan', REPLAN],
  ])('withdraws it, and the agent plans again, %s', async (_, setup) => {
    const { run, planId } = await world.plan([revoke('Slack')], setup);
    await redirect(run);
    await signal(run, { requestId: planId });
    const turn = await run.next();
    (await turn.step(revoke('Jira'))).finish();
    await run.decide('approve');
    (await run.next()).finish();

    expect(turn.turn).toMatchObject({ phase: 'PLAN', prompt: expect.stringContaining('Only Jira.') });
    expect(await world.client.request(planId)).toMatchObject({ status: 'cancelled' });
    expect(await readPage(`/requests/${planId}`)).toContain('new instructions, so its plan was withdrawn');
    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(["Revoke Jonas's access to Jira"]);
  });

  it("withdraws a second plan, and the first one's stop still fails the stage", async () => {
    const { run } = await world.plan([revoke('Broken')], REPLAN);
    await run.decide('approve');
    (await (await run.next()).step(revoke('Slack'))).finish();
    await run.request();
    await redirect(run);
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('step 1') });
    expect(await run.effects()).toEqual([]);
  });
});
