import { afterAll, beforeAll, expect, it } from 'vitest';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { Offboarding, payExpenses, REPLAN, revoke } from '../../workflows/plan/offboarding.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { ANA } from '../../workflows/workflow-agent/world.ts';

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
const read = async (path: string) => readUnfoldedText(await readHtml(path));

it("says on a plan's own page that it has stopped", async () => {
  const { run, planId } = await world.plan([revoke('Slack'), revoke('Broken')]);
  await run.decide('approve');
  await run.next();

  expect(await read(`/requests/${planId}`)).toMatch(/Stopped at step 2.*1 of 2 done.*read-only.*2 actions approved/);
});

it('adds up the amounts of a plan, and only the ticked ones in its confirmation', async () => {
  const claims = [payExpenses('taxi', 20.1), payExpenses('hotel', 1_200), payExpenses('lunch', 9.2)];
  const { planId } = await world.plan([...claims, revoke('Slack')]);
  const html = await readHtml(`/requests/${planId}`);
  const hidden = [...html.matchAll(/type="hidden" name="(form|digest|decision|edit\.skip)" value="(.*?)"/g)];
  const fields: Record<string, string> = Object.fromEntries(hidden.map(([, name, value]) => [name, value]));
  const form = { ...fields, 'step.1': 'on', 'step.3': 'on', verdict: 'approve' };
  const confirmation = await page.send(`/requests/${planId}`, form, cookie);

  expect(readUnfoldedText(html)).toContain('1,229.30 EUR in total');
  expect(readUnfoldedText(await confirmation.text())).toContain(
    'Cannot be undone 2 × Pay expenses Amount: 29.30 EUR in total for 2 steps',
  );
});

it("doesn't open a step's own request with a failure that its plan's approvers have seen", async () => {
  const { run } = await world.plan([revoke('Broken')], REPLAN);
  await run.decide('approve');
  (await (await run.next()).step(payExpenses('flight', 1_500))).finish();
  const planId = await run.request();
  await run.decide('approve');
  const text = await read(`/requests/${await run.request(planId)}`);

  expect(text).not.toContain('An earlier action failed');
  expect(text).toMatch(/Other actions.*Broken.*read-only/);
});

it('shows with a revision what the approver asked for', async () => {
  const { run, planId } = await world.plan([revoke('Payroll')]);
  await run.decide('reject', { reason: 'Request changes: Leave Payroll.' });
  (await (await run.next()).step(revoke('Slack'))).finish();

  expect(await read(`/requests/${await run.request(planId)}`)).toContain('ana asked Leave Payroll.');
});

it("lists an untitled run's plan with its first step, and its long objective only once", async () => {
  await world.plan([revoke('Figma')], { agent: { objective: `You work in HR. ${'Be careful. '.repeat(12)}` } });
  const text = await read('/inbox');

  expect(text).toContain("First step: Revoke Jonas's access to Figma");
  expect(text.match(/You work in HR/g)).toHaveLength(1);
});

it("names a step's run among the decided requests", async () => {
  const { run } = await world.plan([revoke('Zoom')], { agent: { objective: 'Close the Bonn office.' } });
  await run.decide('approve');
  await run.next();

  expect(await read('/inbox?tab=decided')).toMatch(/Zoom.{0,40}Close the Bonn office\. Done/);
});

it('confirms the answer to a finding in the words of its button', async () => {
  const run = await world.start({ stage: { plan: undefined }, agent: { budget: { overseer: ANA } } });
  (await run.next()).call(tool('finding', { title: 'Two people are called Jonas', details: 'Who is leaving?' }));
  const id = await run.request();
  await run.decide('approve');

  expect(await read(`/inbox?decided=${id}`)).toContain('You chose to continue: Two people are called Jonas');
});
