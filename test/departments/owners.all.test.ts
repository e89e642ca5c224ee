import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createMandate, proveDecision, proveSettlement, type Mandate as Client } from '../../src/client.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { castVote } from '../support/cast-vote.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { Run } from '../workflows/workflow-agent/world.ts';
import { Company, type Person } from './company.ts';
import { aKeptRead, preparePlanWithReads } from '../support/plan-reads.ts';
import { openOn } from '../support/requests.ts';
import { issueAgentKey } from '../support/agent-key.ts';

const company = new Company();
beforeAll(() => company.open());
afterAll(() => company.close());

const overTemporal = (person: Person): Client =>
  createMandate(company.mandate.client, { token: company.tokens[person] });

async function startReview(): Promise<Run> {
  const run = await company.startJob('finance', 'finance_review');
  await run.request();
  return run;
}

async function openPage(person: Person, path: string) {
  const cookie = await company.pages.signIn(person);
  const html = await (await company.pages.get(path, cookie)).text();
  const form = /name="form" value="([^"]+)"/.exec(html)?.[1] ?? '';
  return { html, submit: (to: string, fields: object) => company.pages.send(to, { form, ...fields }, cookie) };
}

describe.each([
  ['the API', (person: Person) => company.as(person)],
  ['Temporal', overTemporal],
])("a pipeline's owner, over %s", (_, as) => {
  it('pauses, resumes and cancels its runs', async () => {
    const run = await startReview();
    for (const order of ['pause', 'resume', 'cancel'] as const)
      expect(await as('fred').operate(run.id, { order })).toMatchObject({ outcome: 'accepted' });

    expect((await run.result()).status).toBe('cancelled');
    expect(await run.entries('run.paused')).toMatchObject([{ by: 'fred' }]);
  });

  it("can't revoke its agents, and gives no orders to everyone", async () => {
    const run = await startReview();

    expect(await as('fred').operate(run.id, { order: 'revoke' })).toMatchObject({ outcome: 'NotAnOperator' });
    expect(await as('fred').orderAll({ order: 'stop', reason: 'mine' })).toMatchObject({ outcome: 'NotAnOperator' });
  });

  it('has no vote', async () => {
    const run = await startReview();
    const requestId = await run.request();
    const { digest } = await as('fred').request(requestId);
    const decision = proveDecision(company.tokens.fred, requestId, { verdict: 'approve', digest });

    expect(await as('fred').decide(requestId, decision)).toMatchObject({ outcome: 'NotAnApprover' });
  });

  it('reconciles its unknown outcomes, which its approvers and starters may not', async () => {
    const { run, stepId } = await company.startUnknown('finance');
    const reconcile = (person: Person) =>
      as(person).reconcile(stepId, proveSettlement(company.tokens[person], stepId, { outcome: 'happened' }));

    for (const other of ['fay', 'sam'] as const) expect((await reconcile(other)).outcome).toBe('NotAnOperator');
    expect(await reconcile('fred')).toMatchObject({ outcome: 'accepted', status: 'completed' });
    expect(await run.effects()).toHaveLength(2);
  });

  it('continues a rejected run, which asks its approvers again and stays visible to its starter', async () => {
    const earlier = await company.startRejected('finance');
    const { runId } = await as('fred').start({ of: earlier.id, from: 'ask', requester: 'fred' });
    const requestId = await new Run(company, runId).request();

    expect(await company.client.request(requestId)).toMatchObject({ approvers: ['fay'] });
    expect(await company.as('sam').show(runId)).toMatchObject({ runId });
  });

  it("doesn't repeat a completed run, change enforcement, take another's ID or send a pipeline", async () => {
    const completed = await startReview();
    await castVote(company.as('fay'), await completed.request(), { verdict: 'approve' });
    await completed.result();
    const again = { of: (await company.startRejected('finance')).id, from: 'ask', requester: 'fred' };
    const starts = [
      () => as('fred').start({ ...again, of: completed.id }),
      () => as('fred').start({ ...again, enforcement: 'shadow' }),
      () => as('fred').start(again, { runId: 'staff-17' }),
      () => as('fred').start(again, { runId: 'finance_review-2020-01-01T00:00:00Z' }),
      () => as('fred').start({ ...aRunRequest([aGate()]), requester: 'fred' }),
      () => as('hugo').start({ ...again, requester: 'hugo' }),
      () => as('sam').start({ ...again, requester: 'sam' }),
    ];

    for (const start of starts) await expect(start()).rejects.toMatchObject({ type: 'NotAllowed' });
  });
});

describe("a pipeline's owner", () => {
  it('has no rights over another pipeline, or over one that only has the same name', async () => {
    const named = await startReview();
    const request = { ...aRunRequest([aGate({ approvers: [{ id: 'hana' }] })], { name: 'finance' }), requester: 'gus' };
    const { runId } = await company.as('gus').start(request);
    await new Run(company, runId).request();

    expect((await overTemporal('hugo').operate(named.id, { order: 'cancel' })).outcome).toBe('NotAnOperator');
    expect((await overTemporal('fred').operate(runId, { order: 'cancel' })).outcome).toBe('NotAnOperator');
    await expect(company.as('fred').show(runId)).rejects.toMatchObject({ type: 'UnknownRun' });
  });

  it("sees what a plan's agent read, which its starter doesn't", async () => {
    const { store } = company.mandate;
    const run = await startReview();
    const reads = [aKeptRead('crm/find', {}, 'On legal hold')];
    const plan = await preparePlanWithReads(store, 'with-reads', { reads, changes: [] }, {}, run.id);
    await openOn(store, plan, {}, 'approval/with-reads');
    const read = async (person: Person) => (await company.send(person, '/requests/with-reads/reads')).json();

    expect(await read('fred')).toMatchObject({ access: 'shown', reads: [{ tool: 'crm/find' }] });
    expect(await read('sam')).toMatchObject({ access: 'restricted', reads: [] });
  });

  it("gets the run's buttons in the web UI, and its approver doesn't", async () => {
    const run = await startReview();
    const path = `/runs/${run.id}`;
    const page = await openPage('fred', path);

    expect(page.html).toContain('value="pause"');
    expect(page.html).not.toContain('value="revoke"');
    expect((await openPage('fay', path)).html).not.toContain('value="pause"');
    expect((await page.submit(path, { order: 'cancel', reason: 'Not needed' })).status).toBe(303);
    expect((await run.result()).status).toBe('cancelled');

    const ended = await openPage('fred', path);
    const runId = /name="run" value="([^"]+)"/.exec(ended.html)?.[1];
    const answer = await ended.submit(`${path}/again`, { from: 'ask', run: runId });
    expect(answer.headers.get('location')).toBe(`/runs/${runId}`);
  });

  it('finds an unknown outcome from the inbox, and records it there', async () => {
    const { stepId } = await company.startUnknown('finance');
    const form = `action="/unknown/${stepId}"`;
    const page = await openPage('fred', '/unknown');

    expect((await openPage('fred', '/inbox')).html).toContain('Check 1 action with an unknown outcome');
    expect(page.html).toContain(form);
    expect((await openPage('fay', '/unknown')).html).not.toContain(form);
    expect((await page.submit(`/unknown/${stepId}`, { outcome: 'happened', reason: 'I looked' })).status).toBe(303);
    expect((await company.client.draft(stepId)).status).toBe('completed');
  });

  it('pauses and continues a run with commands', async () => {
    const cli = await openCli({ MANDATE_URL: company.url, MANDATE_TOKEN: company.tokens.fred });
    onTestFinished(() => cli.remove());
    const [open, rejected] = [await startReview(), await company.startRejected('finance')];

    expect(await cli.json(['pause', open.id])).toMatchObject({ outcome: 'accepted' });
    const { runId } = await cli.json<{ runId: string }>(['run', '--of', rejected.id, '--from', 'ask', '--detach']);
    expect(await company.as('fred').show(runId)).toMatchObject({ pipeline: 'finance_review' });
  });
});

describe('an agent that serves both departments in one session', () => {
  it("shows one department's approver that it has asked the other, without the values", async () => {
    const key = await issueAgentKey(company.mandate.store, 'shared-bot');
    await company.call(key, 'staff_letter', 'Zwiebelin');
    const { id } = await company.call(key, 'finance_letter', 'Quarnstrom');
    const { html } = await openPage('fay', `/requests/${id}`);

    expect(html).toMatch(/Other calls in this session.*Staff letter.*It went to other approvers/s);
    expect(html).not.toContain('Zwiebelin');
    expect((await openPage('gus', `/requests/${id}`)).html).toContain('Zwiebelin');
  });
});

describe.each([
  ['the API', (person: Person) => company.as(person)],
  ['Temporal', overTemporal],
])("a colleague's question, over %s", (_, as) => {
  it('shows its approvers neither the run nor the agent of another department', async () => {
    const run = await startReview();
    const [agent, time] = [`bot-${run.id}`, new Date().toISOString()];
    await company.mandate.store.pauses.pause({ scope: 'agent', agent }, { by: 'gus', reason: 'Quarnstrom', time });
    const action = { kind: 'note', target: {}, payload: {} };
    const ask = async (fields: object) => {
      const question = { title: 'Look', action, approvers: [{ id: 'hana' }], requester: 'tom', ...fields };
      return as('tom').request((await as('tom').ask(question)).requestId);
    };

    await expect(ask({ run: run.id })).rejects.toMatchObject({ type: 'NotAllowed' });
    expect(await ask({ actingAgent: agent })).toMatchObject({ status: 'pending' });
    expect((await openPage('gus', '/stop')).html).toContain('Quarnstrom');
    expect((await openPage('hana', '/stop')).html).not.toContain('Quarnstrom');
  });
});

describe('a request that names the digest of a file', () => {
  it("only gives it to the approvers if it's a run's request", async () => {
    const run = await startReview();
    const digest = await company.saveArtifact(
      '\ndiff --git a/a b/a\n--- a/a\n+++ b/a\n@@ -0,0 +1 @@\n+Quarnstrom\n',
      run.id,
    );
    const action = { kind: 'note', target: {}, payload: { artifact: 'letter.diff', digest } };
    const findFile = async (requester: Person, fields: object) => {
      const question = { title: 'Look', action, approvers: [{ id: 'hana' }], requester, ...fields };
      const { requestId } = await company.as(requester).ask(question);
      await company.as(requester).request(requestId);
      const path = `/requests/${requestId}`;
      const paths = [path, `${path}/files/${digest}`, `${path}/diff/${digest}/1`];
      const pages = [...paths, `/artifacts/${digest}?request=${requestId}`].map((each) => openPage('hana', each));
      return (await Promise.all(pages)).map(({ html }) => html.includes('Quarnstrom'));
    };

    expect(await findFile('tom', {})).toEqual([false, false, false, false]);
    expect(await findFile('gus', { run: 'release-7' })).toEqual([true, true, true, true]);
  });
});

describe("a request's page", () => {
  it('only links to a run that exists', async () => {
    const run = await startReview();
    const action = { kind: 'note', target: {}, payload: {} };
    const question = { title: 'Look', action, approvers: [{ id: 'fay' }], requester: 'gus', run: 'no-such-run' };
    const { requestId } = await company.as('gus').ask(question);
    await company.as('gus').request(requestId);

    expect((await openPage('fay', `/requests/${await run.request()}`)).html).toContain(`href="/runs/${run.id}"`);
    expect((await openPage('fay', `/requests/${requestId}`)).html).not.toContain('href="/runs/');
  });
});

describe('a starter', () => {
  it("only sees their own runs of a pipeline, and not their colleagues'", async () => {
    const other = await startReview();
    const own = await company.startJob('finance', 'finance_review', 'eve');

    expect((await company.as('eve').runs()).map(({ runId }) => runId)).toEqual([own.id]);
    await expect(company.as('eve').show(other.id)).rejects.toMatchObject({ type: 'UnknownRun' });
  });
});
