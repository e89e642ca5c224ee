import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runText } from '../../../src/cli/run/run-text.ts';
import { buildCallDisplay } from '../../../src/activities/call-display.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { until } from '../../support/until.ts';
import { deleteMailbox, Offboarding, payExpenses, REPLAN, revoke } from '../../workflows/plan/offboarding.ts';
import type { Run } from '../../workflows/workflow-agent/world.ts';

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
afterAll(() => world.close());

const readHtml = async (path: string) => (await page.get(path, cookie)).text();
const readPlan = (id: string) => readHtml(`/requests/${id}`);
const anOrder = (reason = 'audit') => ({ orderId: newId(), by: 'gus', reason, time: new Date().toISOString() });

async function readTerminal(request: string): Promise<string> {
  const { planStanding = [] } = await buildCallDisplay({ request }, world.mandate.store, {
    zone: 'UTC',
    seesFacts: true,
  });
  return planStanding.join('\n');
}

/** Waits until the plan's page has this state, and expects it in Decided and in the terminal too. */
async function expectState(id: string, label: string): Promise<string> {
  const findLabel = (html = '') => /<b class="verdict [^>]*>([^<]*)/.exec(html)?.[1];
  const html = await until(`the plan to read ${label}`, async () => {
    const shown = await readPlan(id);
    return findLabel(shown) === label && shown;
  });
  const row = (await readHtml('/inbox?tab=decided')).split('<li').find((each) => each.includes(`/requests/${id}"`));
  expect(findLabel(row)).toBe(label);
  expect(readUnfoldedText(html)).toContain(`Result ${label}`);
  expect(await readTerminal(id)).toMatch(new RegExp(`^${label}`));
  return html;
}

async function expectOnRun({ id }: Run, text: string): Promise<void> {
  expect(readUnfoldedText(await readHtml(`/runs/${id}`))).toContain(text);
  expect(runText(await world.client.show(id))).toContain(text);
}

async function cancel(run: Run): Promise<void> {
  await world.client.operate(run.id, { order: 'cancel', by: 'gus', reason: 'he stays' });
  await run.result();
}

describe('a plan that was sent back', () => {
  const sendBack = (run: Run) => run.decide('reject', { reason: 'Request changes: Keep Jira.' });

  it('says that it is being revised, and then links to its revision', async () => {
    const { run, planId } = await world.plan([revoke('Slack'), revoke('Jira')]);
    await sendBack(run);
    const revising = await run.next();
    expect(await expectState(planId, 'Changes requested')).toMatch(/by ana: Keep Jira\..*is revising the plan/);

    (await revising.step(revoke('Slack'))).finish();
    const nextId = await run.request(planId);
    const html = await readPlan(planId);
    expect(html).toContain(`<a href="/requests/${nextId}">See the revised plan`);
    expect(html).not.toContain('ask again');
    expect(await readTerminal(planId)).toContain(nextId);
  });

  it('says so if its run has ended without a revision', async () => {
    const { run, planId } = await world.plan([revoke('Slack')]);
    await sendBack(run);
    await run.next();
    await cancel(run);

    const html = await expectState(planId, 'Changes requested');
    expect(html).toContain('ended without a revised plan');
    expect(html).not.toMatch(/ask again|is revising/);
  });
});

describe('an approved plan', () => {
  it('marks the step that needs a decision, and is done once that has run', async () => {
    const { run, planId } = await world.plan([revoke('Slack'), revoke('Jira'), payExpenses('C-1', 2_000)]);
    await run.decide('approve', { edits: { skip: [2] } });
    const stepId = await run.request(planId);

    const waiting = await expectState(planId, 'Needs a decision');
    expect(waiting).toContain(`<a href="/requests/${stepId}">Open the request for step 3`);
    expect(readUnfoldedText(waiting)).toMatch(/Slack Done.*Jira Skipped.*Waiting for a decision from fay/s);
    expect(waiting).toContain('Let the agent ask again');
    await expectOnRun(run, '1 skipped, needs a decision');

    await run.decide('approve', { by: 'fay' });
    (await run.next()).finish();
    await run.result();
    expect(await expectState(planId, 'Done')).not.toContain('Let the agent ask again');
    expect(readUnfoldedText(await readHtml(`/inbox?decided=${planId}`))).toMatch(/You approved 2 of 3 .*\. Done ?\./);
  });

  it('marks the step whose outcome is unknown, and links to where it is resolved', async () => {
    const { run, planId } = await world.plan([revoke('Unreachable'), revoke('Jira')]);
    await run.decide('approve');
    await run.action('needs_reconciliation');

    const html = await expectState(planId, 'Needs an operator');
    expect(html).toContain('<a href="/unknown">Record the outcome of step 1');
    expect(readUnfoldedText(html)).toMatch(/Unreachable Unknown outcome.*Jira Not started/s);
    await expectOnRun(run, 'needs an operator');
  });

  it('says where and why it stopped, and links to the next plan', async () => {
    const { run, planId } = await world.plan([revoke('Broken'), revoke('Jira')], REPLAN);
    await run.decide('approve');
    (await (await run.next()).step(revoke('Jira'))).finish();
    const nextId = await run.request(planId);

    const html = await expectState(planId, 'Stopped');
    expect(readUnfoldedText(html)).toMatch(/Stopped at step 1 .*The system is read-only/);
    expect(html).toContain(`<a href="/requests/${nextId}">See the next plan`);
  });
});

describe('what holds the steps of a plan', () => {
  it('is named before the decision, on the confirmation and after it, until the pause ends', async () => {
    const { run, planId } = await world.plan([deleteMailbox(), revoke('Jira')]);
    await world.client.operate(run.id, { order: 'pause', by: 'gus', reason: 'payroll is checking' });
    const held = /until an operator resumes its run\. Paused by gus: payroll is checking/;
    const { digest } = await world.client.request(planId);

    for (const path of [`/requests/${planId}`, `/requests/${planId}/confirm?digest=${digest}`])
      expect(await readHtml(path)).toMatch(new RegExp(`${held.source}\\. <a href="/runs/${run.id}">`));
    expect(await readTerminal(planId)).toMatch(held);

    await run.decide('approve');
    expect(await expectState(planId, 'On hold')).toMatch(held);
    expect(await readHtml(`/inbox?decided=${planId}`)).toMatch(held);
    await world.client.operate(run.id, { order: 'resume', by: 'gus' });
    expect(await expectState(planId, 'Done')).not.toMatch(held);
  });

  it('is only the pause of a tool that one of its ticked steps uses', async () => {
    const { pauses } = world.mandate.store;
    const target = { scope: 'tool', tool: 'delete_mailbox' } as const;
    await pauses.pause(target, anOrder());
    const { run, planId } = await world.plan([revoke('Slack'), deleteMailbox()]);
    const other = await world.plan([revoke('Slack')]);

    expect(await readPlan(planId)).toMatch(/Step 2 and .* resumes “Delete mailbox”.*<a href="\/stop">/);
    expect(await readPlan(other.planId)).not.toContain('until an operator resumes');
    await run.decide('approve');
    await until('the first step', async () => (await world.client.show(run.id)).plans?.[0]?.position?.due === 2);
    expect(readUnfoldedText(await expectState(planId, 'On hold'))).toMatch(/Slack Done.*Waiting for a pause to end/s);
    await expectOnRun(run, '1 of 2 done, on hold');
    expect(await readPlan((await run.action('approved')).draftId)).toMatch(/Waiting for a pause to end.*Paused by gus/);
    await pauses.resume(target, anOrder());
  });

  it('is a global stop, until approved actions are resumed', async () => {
    const { globalStops } = world.mandate.store;
    const { planId } = await world.plan([revoke('Slack')]);
    const isHeld = async () => /gus stopped everything: breach\. <a href="\/stop">/.test(await readPlan(planId));
    await globalStops.stopEverything(anOrder('breach'));

    const held = [];
    for (let step = 0; step < 3; step += 1) {
      held.push(await isHeld());
      await globalStops.resumeNextStep(anOrder());
    }
    expect(held).toEqual([true, true, false]);
  });
});
