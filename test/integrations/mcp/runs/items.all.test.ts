import path from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { advancePlan } from '../../../../src/activities/plan/apply-plan.ts';
import { guardAgainstLoss } from '../../../../src/activities/recovery/compare.ts';
import type { AgentDeps } from '../../../../src/agent-runtime/agent-deps.ts';
import { formatUnknowns } from '../../../../src/cli/approval/unknown-text.ts';
import { readExactPlan } from '../../../../src/contract/agent/exact-plan.ts';
import type { AgentRecord } from '../../../../src/policy/agent/record.ts';
import { groupUnknowns } from '../../../../src/policy/call/unknown-groups.ts';
import { explainItems } from '../../../../src/policy/plan/items.ts';
import { acceptLostWorkflows } from '../../../../src/worker/accept-lost.ts';
import { createActivityEnvironment } from '../../../support/activity-environment.ts';
import { backUp, type Backup } from '../../../support/backup.ts';
import { closeGap, resumeEverything } from '../../../support/gap.ts';
import { PageWorld } from '../../../support/page-world.ts';
import { until } from '../../../support/until.ts';
import { bounce, startShop } from './shop.ts';

// A local server is a process, so it counts as keeping a session.
const LOCAL = `
import { McpServer, fromJsonSchema } from ${JSON.stringify(import.meta.resolve('@modelcontextprotocol/server'))};
import { StdioServerTransport } from ${JSON.stringify(import.meta.resolve('@modelcontextprotocol/server/stdio'))};
const schema = { type: 'object', properties: { customer: { type: 'string' } }, required: ['customer'] };
const server = new McpServer({ name: 'desk', version: '1' });
for (const name of ['email', 'mark'])
  server.registerTool(name, { inputSchema: fromJsonSchema(schema) }, () => Promise.reject(new Error('Mailbox full')));
await server.connect(new StdioServerTransport());`;

const shop = await startShop();
const { world, calls, hooks } = shop;
beforeAll(async () => {
  const desk = { command: [process.execPath, 'desk.mjs'], actions: ['email', 'mark'] };
  await shop.open({ roles: ['worker', 'executor', 'models'] }, { desk }, { 'desk.mjs': LOCAL });
  await new PageWorld(world.mandate.store).people('ana', 'eve');
});
afterAll(() => shop.close());
beforeEach(() => void (calls.length = 0));

const waitForCall = (call: string) => until(call, () => calls.includes(call));

it('an operator answers the items that were set aside on one page, each by itself', async () => {
  hooks.set('email Ash', bounce).set('mark Cedar', bounce);
  const { run, job } = await shop.plan(['Ash', 'Birch', 'Cedar', 'Dogwood']);
  await run.decide('approve');
  await waitForCall('mark Dogwood');
  const { Ash = '', Cedar = '' } = await shop.mapUnknown(run.id);
  const page = new PageWorld(world.mandate.store, { mandate: world.client, operators: [{ id: 'eve' }] });
  const cookie = await page.signIn('eve');

  const html = await (await page.get('/unknown', cookie)).text();
  const [, action = ''] = /action="(\/unknown\/plans\/[^"]+)"/.exec(html) ?? [];
  const fields = { form: /name="form" value="([^"]+)"/.exec(html)?.[1] ?? '', reason: 'Mail log' };
  expect(html).toMatch(/<b>Ash<\/b>.*550 Mailbox &lt;full&gt;.*<b>Cedar<\/b>/s);
  expect(html.match(/type="radio"/g)).toHaveLength(6);
  expect(html).not.toMatch(/<input[^>]* checked/);
  expect(await (await page.get('/unknown', await page.signIn('ana'))).text()).not.toContain('type="radio"');

  const listed = await world.client.unknowns();
  expect(formatUnknowns(listed)).toMatch(/item +Ash \(step 1\).*mandate reconcile .*item +Cedar \(step 6\)/s);
  expect(groupUnknowns(listed)).toEqual([]);

  const empty = await page.send(action, { ...fields, [`outcome.${Ash}`]: 'later' }, cookie);
  expect(empty.status).toBe(400);
  expect(await empty.text()).toMatch(/autofocus.*Answer at least one step.*<b>Cedar<\/b>/s);
  const answers = { [`outcome.${Ash}`]: 'did_not_happen', [`outcome.${Cedar}`]: 'later' };
  expect((await page.send(action, { ...fields, ...answers }, cookie)).status).toBe(303);
  expect(await shop.mapUnknown(run.id)).toEqual({ Cedar });
  expect(job.steps).toHaveLength(1);
  // The form is sent again from another tab, with both answers.
  const again = await page.send(
    action,
    { ...fields, [`outcome.${Ash}`]: 'happened', [`outcome.${Cedar}`]: 'happened' },
    cookie,
  );
  expect(await again.text()).toMatch(/Recorded 1 outcome\..*Your answer for “.*Ash.*” wasn(?:'|&#39;)t recorded/s);

  expect(await run.result()).toMatchObject({
    status: 'failed',
    error: expect.stringMatching(/^3 of 4 items are done\. Not done: “Ash”\./),
  });
  expect(calls).toEqual([
    'email Ash',
    ...['Birch', 'Cedar', 'Dogwood'].flatMap((name) => [`email ${name}`, `mark ${name}`]),
  ]);
});

it('a pause holds the other items, and an outcome can be answered after the run is cancelled', async () => {
  const { run } = await shop.plan(['Elm', 'Fir']);
  hooks.set('email Elm', async () => {
    await world.client.operate(run.id, { order: 'pause', by: 'ana', reason: 'Checking' });
    bounce();
  });
  await run.decide('approve');
  const isHeld = async () =>
    (await world.mandate.store.requests.listStates({ run: run.id, limit: 9 })).some(({ draft }) => draft?.deferred);
  await until('the next item to wait', isHeld);

  await world.client.operate(run.id, { order: 'cancel', by: 'ana', reason: 'Wrong list' });
  await run.action('cancelled');
  const { Elm = '' } = await shop.mapUnknown(run.id);
  const answer = await world.client.reconcile(Elm, { by: 'ana', outcome: 'happened' });

  expect(answer.outcome).toBe('accepted');
  expect(await run.result()).toMatchObject({ status: 'cancelled' });
  expect(calls).toEqual(['email Elm']);
  const { plans } = await world.client.report(run.id);
  expect(plans?.[0]?.steps.map(({ status }) => status)).toEqual(['done', 'not_started', 'not_run', 'not_started']);
});

it('on a server with a session, an error holds the whole plan and a failure stops it, as approvers are told', async () => {
  const { run } = await shop.plan(['Gum', 'Hazel'], 'desk');
  const request = await world.client.request(await run.request());
  await run.decide('approve');
  const { draftId } = await run.action('needs_reconciliation');
  expect(await shop.mapUnknown(run.id)).toEqual({ '': draftId });

  await world.client.reconcile(draftId, { by: 'ana', outcome: 'did_not_happen' });

  expect(explainItems(readExactPlan(request.action)!.steps)).toEqual([
    expect.stringContaining('“desk” keeps a session'),
  ]);
  expect((await run.result()).error).toContain('stopped at step 1');
  expect(await run.entries('effect.claimed')).toHaveLength(1);
});

it('after a restore, the plan finds what it had done, and still waits for the item that it had set aside', async () => {
  const { mandate, client } = world;
  const { store } = mandate;
  let backup: Backup | undefined;
  hooks.set('email Ivy', bounce).set('email Juniper', () => (backup = backUp(path.join(mandate.folder, 'mandate.db'))));
  const { run } = await shop.plan(['Ivy', 'Juniper', 'Kapok']);
  await run.decide('approve');
  await until('the last step', async () => (await store.agents.get(run.agentId))?.planProgress?.lastDone === 6);

  backup!.restore();
  const deps = { workflows: mandate.client.workflow, store, limits: { limits: undefined, perAgent: undefined } };
  await until('the lost results', async () => {
    await guardAgainstLoss(deps);
    return (await store.recovery.listUnacceptedLostWorkflows()).filter(({ type }) => type === 'action').length >= 4;
  });
  await acceptLostWorkflows(deps);
  await closeGap(store);
  await resumeEverything(store);
  await client.reconcile((await shop.mapUnknown(run.id))['Ivy'] ?? '', { by: 'ana', outcome: 'happened' });

  expect((await run.result()).error).toMatch(/^2 of 3 items are done\. Not done: “Ivy”\./);
  expect(calls).toEqual(['email Ivy', 'email Juniper', 'mark Juniper', 'email Kapok', 'mark Kapok']);
});

it('waits for an outcome without any activity or timer, until its run is cancelled', async () => {
  hooks.set('email Juniper', bounce);
  const { run } = await shop.plan(['Juniper', 'Larch']);
  const workflow = world.mandate.client.workflow.getHandle(run.agentId);
  await run.decide('approve');
  await waitForCall('mark Larch');

  await until('the wait', async () => {
    const { currentDetails } = await workflow.query<{ currentDetails: string }>('__temporal_workflow_metadata');
    return currentDetails.includes('unknown outcome');
  });
  const last = (await workflow.fetchHistory()).events?.at(-1);
  await world.client.operate(run.id, { order: 'cancel', by: 'ana', reason: 'Enough' });

  expect(last?.workflowTaskCompletedEventAttributes).toBeTruthy();
  expect(await run.result()).toMatchObject({ status: 'cancelled' });
  expect(calls).toEqual(['email Juniper', 'email Larch', 'mark Larch']);
});

it("doesn't run the rest of a confirmed step's item if only Temporal knows that it was set aside", async () => {
  const { store, client } = world.mandate;
  const { run } = await shop.plan(['Maple']);
  let before!: AgentRecord;
  hooks.set('email Maple', async () => {
    before = (await store.agents.get(run.agentId))!;
    bounce();
  });
  await run.decide('approve');
  const id = await until('the error', async () => (await shop.mapUnknown(run.id))['Maple']);
  await world.client.reconcile(id, { by: 'ana', outcome: 'happened' });
  await run.result();

  await store.agents.update(run.agentId, (changing) => void (changing.agent = before));
  const deps = {
    store: { ...store, requests: { ...store.requests, get: async () => undefined } },
  } as unknown as AgentDeps;
  const after = await createActivityEnvironment({}, { client }).run(() => advancePlan(run.agentId, before, [], deps));

  expect(after).toMatchObject({ planProgress: { stop: { step: 1, cause: 'lost' } } });
});
