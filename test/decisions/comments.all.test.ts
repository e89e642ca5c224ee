import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { aGate, anAgentStage, aRunRequest } from '../support/pipelines.ts';
import { Puppet } from '../support/puppet.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { startOffice, type Office } from './office.ts';
import { WAYS } from './ways.ts';

let office: Office;
beforeAll(async () => {
  office = await startOffice();
  await office.addPerson('lea');
  await office.world.mandate.work(['executor', 'agents']);
});
afterAll(() => office.stop());

// Slack only asks for a comment if one is required.
const approval = { approvers: [{ id: 'lea' }], rule: { needsReason: true } };
const SECRET = `ghp_${'aB3dE6'.repeat(6)}`;
const closeItem = (item: string) => ({ kind: 'ledger_done', target: { item }, payload: {} });

// A phone's buttons take no text.
describe.each(['web', 'terminal', 'email', 'slack', 'signal'] as const)('an approver who decides by %s', (way) => {
  it('is told who reads a comment, and the agent hears each comment and request for changes', async () => {
    const puppet = new Puppet();
    onTestFinished(() => puppet.close());
    const stage = anAgentStage([], {
      agent: { id: way, objective: 'Close an item.', command: await puppet.listen() },
      plan: { agent: true, approval },
      actions: [{ kind: 'ledger_done', approval }],
    });
    const library = createMandate(office.world.mandate.client, { token: await tokenFor(office.store, 'tom') });
    const request = aRunRequest([aGate(approval), stage], { items: ['one', 'two'] });
    const { runId: run } = await library.start({ ...request, requester: 'tom' });

    /** Returns what the form said. */
    async function decide(verdict: 'approve' | 'reject', reason: string): Promise<string> {
      const { requestId } = await until('a request', async () => (await library.inbox({ run }))[0]);
      const view = await WAYS[way](office, 'lea', await library.request(requestId));
      expect(await view.decide({ verdict, reason })).toBe('accepted');
      return way === 'slack' ? JSON.stringify(office.slack.dialogs.at(-1)) : view.text.replaceAll(/\s+/g, ' ');
    }
    async function plan(text: string): Promise<void> {
      await puppet.started();
      puppet.say({ type: 'plan', plan: { text } });
      puppet.say({ type: 'done' });
    }
    const shared = way === 'signal' ? /"sharesComments":true/ : /The agent will read your comment.*change what you/;

    expect(await decide('approve', 'between us')).not.toMatch(shared);
    await plan('Close everything.');
    await decide('reject', `Request changes: Only one. ${SECRET}`);
    await plan('Close one.');
    expect(await decide('approve', 'Leave Payroll.')).toMatch(shared);
    expect(puppet.packets[1]?.feedback).toMatchObject({
      message: expect.stringMatching(/^Only one/),
      plan: { text: 'Close everything.' },
    });

    await puppet.started();
    puppet.propose('1', closeItem('one'));
    await decide('reject', `Request changes: The other one. ${SECRET}`);
    expect(await puppet.decision('1')).toMatchObject({ requestedChanges: expect.stringMatching(/^The other one/) });
    puppet.propose('2', closeItem('two'));
    expect(await decide('approve', 'Thanks.')).toMatch(shared);
    expect(await puppet.decision('2')).toMatchObject({ outcome: 'completed', comments: [{ text: 'Thanks.' }] });
    puppet.say({ type: 'done' });

    expect(puppet.packets[2]?.comments).toMatchObject([{ verdict: 'reject' }, { by: 'lea', text: 'Leave Payroll.' }]);
    expect(JSON.stringify([puppet.packets, [...puppet.decisions]])).not.toContain(SECRET);
    expect(await library.result(run)).toMatchObject({ status: 'completed' });
  });
});
