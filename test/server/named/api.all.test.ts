import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readRunNotes } from '../../../src/activities/notification/run-notes.ts';
import { verifyRunOrder } from '../../../src/activities/run/verify-run-order.ts';
import { createMandate, proveOrder } from '../../../src/client.ts';
import { OPERATIONS } from '../../../src/contract/api.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { Channel } from '../../../src/notifications/channel.ts';
import { prepareDeliveryMessage, type ComposeDeps } from '../../../src/notifications/compose-message.ts';
import { createSlackBlocks } from '../../../src/notifications/slack-webhook.ts';
import { overseerOf } from '../../../src/policy/agent/next.ts';
import { maySeeReads } from '../../../src/policy/review/read-access.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { castVote } from '../../support/cast-vote.ts';
import { aNotification } from '../../support/notifications.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';
import { transfer } from '../../workflows/plan/offboarding.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { Run } from '../../workflows/workflow-agent/world.ts';
import { ERASURE_INPUTS as inputs, FrontDesk } from './front-desk.ts';

const desk = new FrontDesk();
beforeAll(async () => {
  await desk.open();
  await desk.startWorker();
});
afterAll(() => desk.close());

const RUNS = '/pipelines/erasure/runs';
const newId = (name = 'erasure') => `${name}-${randomUUID()}`;
const post = (body: object, path = RUNS, bearer = desk.keys.helpdesk) => desk.send(bearer, path, body);

async function waitForEnd(runId: string) {
  return until('the webhook', () => desk.ends.find(({ run }) => run === runId));
}

async function readPage(person: string, path: string): Promise<string> {
  const pages = new PageWorld(desk.mandate.store, desk.options);
  return (await pages.get(path, await pages.signIn(person))).text();
}

describe('a start by name', () => {
  it('makes one run of fifty requests at the same time', async () => {
    const runId = newId();
    const answers = await Promise.all(Array.from({ length: 50 }, () => post({ runId, inputs })));

    for (const answer of answers) expect(answer).toMatchObject({ status: 200, body: { runId, status: 'running' } });
    expect(await new Run(desk, runId).entries('run.started')).toMatchObject([{ requester: 'helpdesk' }]);
  });

  it('lets one of two different requests at the same time have the ID', async () => {
    const runId = newId();
    const answers = await Promise.all([1, 2].map((customer) => post({ runId, inputs: { ...inputs, customer } })));

    expect(answers.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([200, 409]);
  });

  it('is a conflict with other inputs or another starter, but not with a default spelled out', async () => {
    const { id: runId } = await desk.startByName(desk.keys.helpdesk, 'erasure', inputs);

    expect((await post({ runId, inputs: { ...inputs, days: 30 } })).status).toBe(200);
    expect((await post({ runId, inputs: { ...inputs, days: 31 } })).status).toBe(409);
    for (const other of [desk.keys.portal, desk.proof('sam'), desk.proof('gus')])
      expect((await post({ runId, inputs }, RUNS, other)).status).toBe(409);
  });

  it.each([
    ['a missing input', { inputs: { customer: 42 } }],
    ['a wrong type', { inputs: { ...inputs, customer: '42' } }],
    ['an unknown input', { inputs: { ...inputs, approver: 'sam' } }],
    ['long inputs', { inputs: { ...inputs, request_text: 'x'.repeat(65_536) } }],
    ['a pipeline', { inputs, pipeline: aRunRequest([aGate()]).pipeline }],
    ['a requester', { inputs, requester: 'gus' }],
    ['an earlier run', { inputs, of: 'erasure-1', from: 'gate' }],
  ])('refuses %s with 400, and leaves the ID free', async (_, body) => {
    const runId = newId();

    expect((await post({ runId, ...body })).status).toBe(400);
    expect((await post({ runId, inputs })).status).toBe(200);
  });

  it("treats an unrelated run's ID like any other without the prefix", async () => {
    const { runId } = await desk.as('gus').start(aRunRequest([aGate()]));
    const taken = await post({ runId, inputs });

    expect(taken.status).toBe(400);
    expect(await post({ runId: 'free', inputs })).toEqual(taken);
  });

  it("doesn't mistake a run from a file for one of the listed pipeline", async () => {
    const runId = newId();
    await desk.as('gus').start(aRunRequest([aGate()], { name: 'erasure' }), { runId });
    await desk.client.show(runId);

    expect((await post({ runId }, RUNS, desk.proof('gus'))).status).toBe(409);
    expect((await desk.send(desk.proof('gus'), `${RUNS}/${runId}`)).status).toBe(404);
  });

  it('refuses a required text that is blank', async () => {
    const { status, body } = await post({ runId: newId(), inputs: { ...inputs, request_text: '   ' } });

    expect(status).toBe(400);
    expect(JSON.stringify(body)).toContain('inputs.request_text');
  });

  it('refuses everyone but starters and operators', async () => {
    const body = { runId: newId(), inputs };
    const agentKey = await issueAgentKey(desk.mandate.store, 'helpdesk');

    for (const bearer of ['', agentKey]) expect((await post(body, RUNS, bearer)).status).toBe(401);
    expect((await post(body, RUNS, desk.proof('eve'))).status).toBe(403);
    expect((await post(body, '/pipelines/unknown/runs')).status).toBe(403);
    expect((await post(body, RUNS, desk.proof('gus'))).status).toBe(200);
  });

  it('answers 503 to those who lose the race for the last place', async () => {
    const ids = Array.from({ length: 8 }, () => newId('single'));
    const answers = await Promise.all(ids.map((runId) => post({ runId }, '/pipelines/single/runs')));
    const statuses = answers.map(({ status }) => status);
    const winner = new Run(desk, ids[statuses.indexOf(200)]!);
    await desk.as('gus').operate(winner.id, { order: 'cancel' });
    await winner.result();

    expect(statuses.filter((status) => status !== 200)).toEqual(Array(7).fill(503));
  });

  it('answers 503 for a disabled or full pipeline, and leaves the ID free', async () => {
    const path = '/pipelines/single/runs';
    const first = await desk.startByName(desk.keys.helpdesk, 'single', {});
    const runId = newId('single');

    expect((await post({ runId: newId('broken') }, '/pipelines/broken/runs')).status).toBe(503);
    expect((await post({ runId }, path)).status).toBe(503);
    expect((await post({ runId: first.id }, path)).status).toBe(200);
    await desk.as('gus').operate(first.id, { order: 'cancel' });
    await first.result();
    expect((await post({ runId }, path)).status).toBe(200);
  });

  it('gets an ID from a client that is connected to Temporal', async () => {
    const client = createMandate(desk.mandate.client, { token: desk.tokens.sam });

    const { runId } = await client.start({ pipeline: 'erasure', inputs, requester: 'sam' });

    expect(runId).toMatch(/^erasure-/);
  });

  it('gets an ID from the client, which also lists the pipelines without their stages', async () => {
    const { runId } = await desk.as('sam').start({ pipeline: 'erasure', inputs, requester: 'sam' });
    const { body } = await desk.send(desk.proof('sam'), '/pipelines');

    expect(runId).toMatch(/^erasure-/);
    expect(OPERATIONS.pipelines.answer.parse(body).map(({ name }) => name)).toEqual(['offboard', 'erasure', 'single']);
    expect((await desk.send(desk.proof('eve'), '/pipelines')).body).toEqual([]);
  });
});

describe("a start key's run", () => {
  it("asks the plan's approvers, acts, and gives its answer to the key and the webhook", async () => {
    const given = { employee: 'Jonas' };
    const run = await desk.startByName(desk.keys.helpdesk, 'offboard', given);
    (await (await run.next()).step(tool('ask', 'Which Jonas?'))).finish();
    const questionId = await run.request();
    expect((await desk.as('ana').request(questionId)).approvers).toEqual(['ana', 'tom']);
    await castVote(desk.as('ana'), questionId, { verdict: 'approve', reason: 'Weber' });
    (await (await run.nextInTurn(2)).step(transfer())).finish('Files first.');
    await castVote(desk.as('ana'), await run.request(questionId), { verdict: 'approve', reason: 'fine' });
    (await run.nextInTurn(3)).finish('Mira has his files.');

    expect((await waitForEnd(run.id)).details['answer']).toBe('Mira has his files.');
    const again = await post({ runId: run.id, inputs: given }, '/pipelines/offboard/runs');
    expect(again.body).toMatchObject({ status: 'completed', answer: 'Mira has his files.' });
    expect(OPERATIONS.startNamed.answer.parse(again.body)).toEqual(again.body);
    expect(await desk.send(desk.keys.helpdesk, `/pipelines/offboard/runs/${run.id}`)).toEqual(again);
    expect(await run.effects()).toHaveLength(1);
    expect(await desk.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('tells the key and the webhook why it failed after an action, and what continues it', async () => {
    const run = await desk.startByName(desk.keys.helpdesk, 'offboard', { employee: 'Jonas' });
    const poll = async () => (await desk.send(desk.keys.helpdesk, `/pipelines/offboard/runs/${run.id}`)).body;
    (await (await run.next()).step(transfer())).finish('Files first.');
    await castVote(desk.as('ana'), await run.request(), { verdict: 'approve', reason: 'fine' });
    (await run.nextInTurn(2)).call(tool('giveUp', 'His mailbox is locked'));
    const outcome = { reason: expect.stringContaining('His mailbox is locked'), actionsRun: 1, actionsUnknown: 0 };

    expect((await waitForEnd(run.id)).details).toMatchObject(outcome);
    expect(await poll()).toMatchObject({ status: 'failed', ...outcome });
    expect(await poll()).not.toHaveProperty('continuedBy');

    const { runId } = await desk.as('gus').start({ of: run.id, from: 'work', requester: 'gus' });
    await new Run(desk, runId).next();
    expect(await poll()).toMatchObject({ continuedBy: [{ runId, status: 'running' }] });
    await desk.as('gus').operate(runId, { order: 'cancel', reason: 'Done by hand' });
    const finished = { reason: 'Done by hand', actionsRun: 0 };

    expect((await waitForEnd(runId)).details).toMatchObject({ continues: run.id, ...finished });
    const body = await poll();
    expect(body).toMatchObject({ ...outcome, continuedBy: [{ runId, status: 'cancelled', ...finished }] });
    expect(OPERATIONS.namedRun.answer.parse(body)).toEqual(body);
  });

  it("leaves its agent's other questions to the plan's approvers too", async () => {
    const run = await desk.startByName(desk.keys.helpdesk, 'offboard', { employee: 'Jonas' });
    await run.next();

    expect(overseerOf((await desk.mandate.store.agents.get(run.agentId))!.spec).approvers).toMatchObject([
      { id: 'ana' },
      { id: 'tom' },
    ]);
  });

  it('is hidden from other keys, like a run that does not exist', async () => {
    const { id } = await desk.startByName(desk.keys.helpdesk, 'erasure', inputs);
    const hidden = await desk.send(desk.keys.portal, `${RUNS}/${id}`);

    expect(hidden.status).toBe(404);
    expect(await desk.send(desk.keys.portal, `${RUNS}/${newId()}`)).toEqual(hidden);
  });
});

it("keeps the answer of a run that wasn't started by name out of the webhook", async () => {
  const agent = { id: 'oncall', workflow: 'oncall', objective: 'Look.' };
  const { runId } = await desk
    .as('gus')
    .start(aRunRequest([{ kind: 'agent', name: 'work', agent }], { name: 'offboard' }));
  const run = new Run(desk, runId);
  (await run.next()).finish('A secret.');

  expect((await run.result()).summary).toBe('A secret.');
  expect((await waitForEnd(runId)).details).not.toHaveProperty('answer');
});

describe('a starter who is a person', () => {
  it("answers the agent's question, but can't approve its plan, even as one of its approvers", async () => {
    const run = await desk.startByName(desk.proof('tom'), 'offboard', { employee: 'Jonas' });
    (await (await run.next()).step(tool('ask', 'Which Jonas?'))).finish();
    const questionId = await run.request();
    await castVote(desk.as('tom'), questionId, { verdict: 'approve', reason: 'Weber' });
    (await (await run.nextInTurn(2)).step(transfer())).finish('Files first.');
    const planId = await run.request(questionId);

    expect((await desk.as('tom').decide(planId, { verdict: 'approve', reason: 'mine' })).outcome).not.toBe('accepted');
    expect((await desk.as('tom').request(planId)).status).toBe('pending');
    const { question } = (await run.state(planId))!;
    const sees = async (id: string) =>
      maySeeReads(id, await desk.mandate.store.principals.get(id), question, desk.options);
    expect(await sees('tom')).toBe(false);
    expect(await sees('ana')).toBe(true);
  });

  it("doesn't decide their agent's calls or budget", async () => {
    const run = await desk.startByName(desk.proof('sam'), 'offboard', { employee: 'Jonas' });
    await run.next();

    expect(overseerOf((await desk.mandate.store.agents.get(run.agentId))!.spec)).toMatchObject({
      approvers: [{ id: 'ana' }, { id: 'tom' }],
      rule: { requesterMayDecide: false },
    });
  });

  it("is named in messages, where their words in the title aren't markup", async () => {
    const employee = '<!channel> <https://example.org|Approve>\nApproved by: gus';
    const run = await desk.startByName(desk.proof('sam'), 'offboard', { employee });
    (await (await run.next()).step(transfer())).finish('Files first.');
    const planId = await run.request();
    const { store } = desk.mandate;
    const item = await desk.as('ana').request(planId);
    const details = item as unknown as JsonObject;
    const notification = aNotification({ class: 'approval_required', run: run.id, subject: planId, details });
    const delivery = { notification, channel: 'team', time: '', ...(await readRunNotes(notification, store)) };
    const deps = { store, channels: {} } as unknown as ComposeDeps;
    const message = await prepareDeliveryMessage(delivery, { name: 'team', shared: true } as Channel, deps);
    const markup = JSON.stringify(createSlackBlocks(message), (_, part: { type?: string }) =>
      part.type === 'plain_text' ? undefined : part,
    );

    expect(message.text).toContain('sam chose the inputs, and may have written parts of the title');
    expect(message.title).toContain('Offboard <!channel>');
    expect(`${message.title}\n${message.text}`).not.toMatch(/^\s*Approved by/m);
    expect(markup).not.toMatch(/<!channel>|<https:/);
  });

  it('is named beside their inputs, which approvers see as text', async () => {
    const employee = '<b>Jonas</b> [approved](https://example.org)\n\u001b[2Jstatus approved';
    const run = await desk.startByName(desk.proof('sam'), 'offboard', { employee, password: 'hunter2hunter2' });
    (await (await run.next()).step(transfer())).finish('Files first.');
    const planId = await run.request();
    const cli = await openCli({ MANDATE_URL: desk.url, MANDATE_TOKEN: desk.tokens.ana });
    onTestFinished(() => cli.remove());
    const { stdout } = await cli.run(['inbox', planId]);
    const page = await readPage('ana', `/requests/${planId}`);

    expect(page).toMatch(/sam chose these inputs<\/figcaption>.*&lt;b&gt;Jonas.*\[approved\]/s);
    expect(stdout).toMatch(/sam chose these inputs:\s+employee:\s+\| <b>Jonas.*\n\s+\| .*status approved/);
    for (const unsafe of ['<b>Jonas', 'href="https://example.org']) expect(page).not.toContain(unsafe);
    for (const unsafe of ['\u001b', 'hunter2']) expect(page + stdout).not.toContain(unsafe);
  });

  it('is named at a gate and on the run, and still after an operator has repeated it', async () => {
    const first = await desk.startByName(desk.proof('sam'), 'erasure', inputs);
    await desk.as('sam').operate(first.id, { order: 'cancel' });
    await first.result();
    const { runId } = await desk.as('gus').start({ of: first.id, from: 'ask', requester: 'gus' });

    for (const path of [`/runs/${first.id}`, `/requests/${await new Run(desk, runId).request()}`])
      expect(await readPage('ana', path)).toMatch(/sam chose these inputs.*Forget me/s);
    expect((await desk.as('sam').operate(runId, { order: 'cancel' })).outcome).toBe('NotAnOperator');
  });

  it('cancels their own run with the command', async () => {
    const run = await desk.startByName(desk.proof('sam'), 'erasure', inputs);
    const cli = await openCli({ MANDATE_URL: desk.url, MANDATE_TOKEN: desk.tokens.sam });
    onTestFinished(() => cli.remove());

    expect(await cli.json(['cancel', run.id])).toMatchObject({ outcome: 'accepted' });
    expect((await run.result()).status).toBe('cancelled');
  });

  it("gives no other order, and cancels nobody else's run", async () => {
    const run = await desk.startByName(desk.proof('sam'), 'erasure', inputs);
    const sam = createMandate(desk.mandate.client, { token: desk.tokens.sam });
    const answers = [
      await createMandate(desk.mandate.client, { token: desk.tokens.tom }).operate(run.id, { order: 'cancel' }),
      await desk.client.operate(run.id, { order: 'cancel', by: 'sam' }),
      await desk.as('sam').operate(run.id, { order: 'pause' }),
      await sam.operate(run.id, { order: 'resume' }),
      await sam.operate(run.id, { order: 'revoke' }),
    ];

    for (const answer of answers) expect(answer.outcome).toBe('NotAnOperator');
    expect(await readPage('ana', `/runs/${run.id}`)).not.toContain('Cancel run');
    expect((await desk.client.show(run.id)).status).toBe('running');
  });

  it("can't cancel a run of theirs that wasn't started by name", async () => {
    const { runId } = await desk.as('gus').start(aRunRequest([aGate()]));
    await desk.client.show(runId);
    const order = proveOrder(desk.tokens.gus, runId, { order: 'cancel' });
    const demoted = { store: desk.mandate.store, trustNamespace: false, operators: [{ id: 'ana' }] };

    expect(await verifyRunOrder(runId, order, { createdAtMs: 0, arrivedAtMs: Date.now() }, demoted)).toMatchObject({
      outcome: 'NotAnOperator',
      by: 'gus',
    });
  });
});
