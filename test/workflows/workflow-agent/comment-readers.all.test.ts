import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RejectSheet } from '../../../src/server/approval/reject-sheets.tsx';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { Puppet } from '../../support/puppet.ts';
import { until } from '../../support/until.ts';
import { ANA, World, type Run } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open({ roles: ['worker', 'executor', 'agents'] });
  await world.startWorker();
});
afterAll(() => world.close());

const SECRET = `ghp_${'aB3dE6'.repeat(6)}`;

async function awaitPlan(approval: typeof ANA): Promise<Run> {
  const run = await world.start({ stage: { plan: { agent: true, approval } } });
  (await run.next()).finish('Add two servers.');
  await run.request();
  return run;
}

async function readRejectionNote(requestId: string): Promise<string | undefined> {
  const item = await world.client.request(requestId);
  const { state } = (await world.mandate.store.requests.get(requestId))!;
  const sheet = RejectSheet({ item, state, viewer: {} } as Parameters<typeof RejectSheet>[0]);
  return /[^>]*(?:see|read) your reason[^<]*/.exec(String(await sheet))?.[0];
}

describe.concurrent("a rejection's reason", () => {
  it("loses its secrets in the feedback of a command agent's round", async ({ onTestFinished }) => {
    const puppet = new Puppet();
    onTestFinished(() => puppet.close());
    const stage = anAgentStage([], {
      agent: { id: 'puppet', objective: 'Close an item.', command: await puppet.listen(), budget: { maxRounds: 2 } },
      actions: [{ kind: 'ledger_done', approval: ANA }],
    });
    const run = await world.start({ request: aRunRequest([stage], { items: ['one'] }) });
    await puppet.started();
    puppet.propose('1', { kind: 'ledger_done', target: { item: 'one' }, payload: {} });
    await run.decide('reject', { reason: `Request changes: log in with ${SECRET}` });
    await puppet.started();
    const { feedback } = await until('the second round', () => puppet.packets[1]);
    puppet.say({ type: 'done' });

    expect(JSON.stringify(feedback)).not.toContain(SECRET);
  });

  it('only reaches the agent of an approved plan if the form said so', async () => {
    const approval = { approvers: [{ id: 'ana' }, { id: 'ben' }], rule: { veto: false } };
    const [decided, open] = [await awaitPlan(approval), await awaitPlan(approval)];
    await decided.decide('reject', { by: 'ben', reason: 'We close this team next week.' });
    await decided.decide('approve');
    const { prompt } = (await decided.next()).turn;
    const note = await readRejectionNote(await open.request());

    expect(note).toBeDefined();
    expect(prompt.includes('We close this team'), `${note}\n${prompt}`).toBe(note?.includes('agent'));
  });
});
