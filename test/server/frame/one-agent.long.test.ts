import { randomUUID } from 'node:crypto';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { DESK, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findJobJargon } from '../../support/page-jargon.ts';
import { ChatServer } from '../../workflows/model-calls/chat-server.ts';
import { Offboarding } from '../../workflows/plan/offboarding.ts';
import { Run } from '../../workflows/workflow-agent/world.ts';

const JOB = `
name: offboard
title: Can {{inputs.employee}} leave?
inputs:
  employee: { type: string }
stages:
  - kind: agent
    name: work
    agent: { id: clerk, workflow: built-in, objective: 'Offboard {{inputs.employee}}.' }
    plan: { agent: true, exact: true, approval: { approvers: [{ id: ana }] } }
    actions:
      - { kind: revoke_access, approval: none }
`;

const operators = [{ id: 'gus' }];

// Sam starts the job, Ana approves it, and Gus is the operator.
describe.skipIf(inject('chromium') === '')('the pages of a job with one agent', () => {
  const chat = new ChatServer();
  const world = new Offboarding();
  let site: PageInBrowser;
  beforeAll(async () => {
    await chat.listen();
    const pipelines = [{ name: 'offboard', file: 'offboard.yaml', starters: [{ id: 'sam' }], maxOpenRuns: 1 }];
    await world.open({
      config: { model: { url: chat.url, name: 'small' }, operators, pipelines },
      files: { 'offboard.yaml': JOB },
      roles: ['worker', 'executor', 'models'],
    });
    site = await startPageInBrowser(['sam', 'ana', 'gus'], { running: world.mandate });
    await site.restart({ operators });
  });
  afterAll(async () => {
    await site?.stop();
    await world.close();
    chat.close();
  });

  const ids: string[] = [];
  async function expectPlain(page: Page): Promise<void> {
    // A transcript quotes the model's calls as it made them.
    const found = (await findJobJargon(page, ids)).filter((line) => !/^Call \d+: /.test(line));
    expect.soft(found.map((line) => `${new URL(page.url()).pathname}: ${line}`)).toEqual([]);
  }

  async function expectPlainPages(people: readonly Page[], paths: readonly string[]): Promise<void> {
    for (const page of people)
      for (const path of paths) {
        await page.goto(site.url + path);
        await expectPlain(page);
      }
  }

  /** Sends a form as a page would that was opened earlier, and returns its notice. */
  async function sendOutdated(page: Page, action: string, fields: Record<string, string>): Promise<string> {
    await page.goto(`${site.url}/me`);
    const html = Object.entries(fields).map(([name, value]) => `<input name="${name}" value="${value}">`);
    await page.evaluate(`{
      const form = Object.assign(document.createElement('form'), { method: 'post', action: ${JSON.stringify(action)} });
      form.innerHTML = ${JSON.stringify(`${html.join('')}<button id="outdated">Send</button>`)};
      form.append(document.querySelector('[name=form]').cloneNode());
      document.querySelector('main').append(form);
    }`);
    await page.locator('#outdated').click();
    await page.waitForURL(site.url + action);
    await expectPlain(page);
    return (await page.locator('.notice, .empty').allInnerTexts()).join(' ');
  }

  async function submit(sam: Page, button: string): Promise<string> {
    const employee = `Jonas ${randomUUID().slice(0, 4)}`;
    await sam.goto(`${site.url}/pipelines/offboard`);
    await expectPlain(sam);
    await sam.getByLabel('Employee').fill(employee);
    await sam.getByRole('button', { name: button, exact: true }).click();
    return employee;
  }

  async function start(sam: Page, button = 'Start') {
    const employee = await submit(sam, button);
    await sam.waitForURL(/\/runs\/./);
    const run = new Run(world, new URL(sam.url()).pathname.split('/')[2] ?? '');
    ids.push(run.id);
    return { run, ask: () => chat.next(employee) };
  }

  async function plan(sam: Page, system: string) {
    const { run, ask } = await start(sam);
    (await ask()).call('revoke_access', { target: { employee: 'Jonas', system }, payload: {} });
    (await ask()).say('He loses his access.');
    const planId = await run.request();
    ids.push(planId);
    return { run, ask, planId };
  }

  const signIn = () =>
    Promise.all([site.signIn('sam', DESK), site.signIn('ana', DESK), site.signIn('gus', DESK, '/me')]);

  it('are plain from the start form to the ledger, and so are its refusals', async () => {
    const [sam, ana, gus] = await signIn();
    await expectPlainPages([ana], ['/inbox', '/overview', '/agents', '/rules', '/runs']);
    const { run, ask, planId } = await plan(sam, 'Unreachable');
    const [runPage, planPage] = [`/runs/${run.id}`, `/requests/${planId}`];
    await expectPlainPages([ana, gus], ['/inbox?tab=all', '/runs', '/agents', runPage, planPage]);

    await submit(sam, 'Start');
    await sam.getByText('reached its limit of open runs').waitFor();
    await expectPlain(sam);
    expect(await sendOutdated(gus, runPage, { order: 'resume' })).toContain("isn't paused");
    expect(await sendOutdated(ana, `${runPage}/cancel`, {})).toContain('Ask gus');

    await ana.goto(site.url + planPage);
    await ana.getByRole('button', { name: 'Reject…' }).click();
    await expectPlain(ana);
    expect(await ana.locator('#reject').innerText()).not.toContain('outvoted');
    await ana.locator('#reject').getByRole('button', { name: 'Back' }).click();
    await ana.getByRole('button', { name: /^Approve/ }).click();
    await ana.waitForURL(/decided=/);
    await expectPlain(ana);

    const { draftId } = await run.action('needs_reconciliation');
    ids.push(draftId);
    await expectPlainPages([ana, gus], ['/unknown', runPage, planPage, `/requests/${draftId}`]);
    const answer = { outcome: 'happened', reason: 'Seen in Okta' };
    await world.client.reconcile(draftId, { ...answer, outcome: 'happened', by: 'gus' });
    (await ask()).call('finish', { text: 'His access is gone.' });
    await run.result();
    expect(await sendOutdated(gus, `/unknown/${draftId}`, answer)).toContain('already recorded as done');
    await gus.getByRole('link', { name: 'Open the action' }).click();
    expect(await gus.locator('h1').innerText()).toContain("Revoke Jonas's access");
    expect(await sendOutdated(gus, runPage, { order: 'pause' })).toContain('has already ended');

    const ended = [runPage, planPage, `${runPage}/report`, `${runPage}/transcript`, '/inbox?tab=decided'];
    await expectPlainPages([ana, gus], [...ended, '/runs', '/overview', '/agents/clerk', '/ledger', '/rules']);
  });

  it('say why a rejected run ended, and that nothing starts during a global stop', async () => {
    const [sam, ana, gus] = await signIn();
    const { run, planId } = await plan(sam, 'Slack');
    await ana.goto(`${site.url}/requests/${planId}`);
    await ana.getByRole('button', { name: 'Reject…' }).click();
    await ana.getByRole('button', { name: 'Not needed' }).click();
    await run.result();
    await sam.goto(`${site.url}/runs/${run.id}`);
    expect(await sam.locator('main').innerText()).toContain('Not needed');

    const paths = [`/runs/${run.id}`, `/runs/${run.id}/report`, `/requests/${planId}`, '/runs', '/ledger'];
    await expectPlainPages([sam, gus], paths);

    await world.client.pause({ scope: 'everything' }, { by: 'gus', reason: 'A drill' });
    await submit(sam, 'Start');
    await sam.getByRole('link', { name: 'Show what is stopped' }).waitFor();
    await expectPlain(sam);
    for (let step = 0; step < 3; step++) await world.client.resume({ scope: 'everything' }, { by: 'gus' });
  });

  it("give a failed dry run's reason without prefixes", async () => {
    const [sam, , gus] = await signIn();
    const { run, ask } = await start(sam, 'Preview the plan');
    (await ask()).fail(400, 'The model is retired');
    await sam.getByText('There is no plan').waitFor();

    await expectPlainPages([sam, gus], [`/runs/${run.id}`, '/runs', `/runs/${run.id}/plan`]);
    expect(await gus.locator('.notice p').first().innerText()).toMatch(
      /^There is no plan\. The model call failed: 400 The model is retired[^:]*$/,
    );
  });
});
