import { expect, it } from 'vitest';
import { toActionError } from '../../../src/policy/dispatch/action-error.ts';
import type { Store } from '../../../src/store/open.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { anAgentInput, openedAgent } from '../../support/agent-record.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { executeAction } from '../../support/executed-action.ts';
import { PageWorld } from '../../support/page-world.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { RecordedStage } from '../../support/review.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const ASKED = { approvers: [{ id: 'ana' }] };
const COMMENT = { kind: 'github_comment', target: { repo: 'acme/site', issue: 12 }, payload: { body: 'Hello' } };

const ago = (minutes: number): string => new Date(Date.now() - minutes * 60_000).toISOString();

function textOf(page: string): string {
  return page.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');
}

function listRows(page: string, look: string): string[] {
  return [...page.matchAll(new RegExp(`<li class="row ${look}.*?</li>`, 'gs'))].map(([row]) => textOf(row).trim());
}

function allow(store: Store, sessionId: string, folder: string, time: string, allowed = 1): Promise<void> {
  return store.agentSessions.addAllowedCallCounts([{ sessionId, folder, startedAt: time, lastCallAt: time, allowed }]);
}

function deny(store: Store, sessionId: string, call: string, time: string): Promise<void> {
  const denial = { result: 'denied', rule: 'skip-checks', because: '', folder: '/srv/shop' } as const;
  return store.agentSessions.recordCall({ ...denial, sessionId, id: call, call, time });
}

/** Starts the stage `work` of the agent `worker-1`. */
async function startStage(store: Store): Promise<RunOnStore> {
  const run = new RunOnStore(store, 'run-1');
  await run.open(aRunRequest([anAgentStage()], { name: 'triage' }));
  await store.agents.getOrCreate('agent/run-1/work', { run: 'run-1', agent: 'worker-1' }, () =>
    openedAgent(anAgentInput()),
  );
  return run;
}

describeOnEachDatabase('agents on the page', (fresh) => {
  async function open() {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    const cookie = await world.signIn('ana');
    const read = async (path: string): Promise<string> => (await world.get(path, cookie)).text();
    return { world, store: world.store, read };
  }

  it('lists all sorts with their work and recent results, the busy ones first', async () => {
    const { store, read } = await open();
    expect(await read('/agents')).toContain('mandate keys create NAME');

    await allow(store, 'claude/old', '/srv/blog', ago(8 * 24 * 60), 500);
    await allow(store, 'claude/new', '/srv/shop', ago(2), 40);
    await deny(store, 'claude/new', 'git commit -n', ago(3));
    await Promise.all(['support', 'support-eu', 'ana-laptop', 'billing'].map((agent) => issueAgentKey(store, agent)));
    await allow(store, 'support/customer/17', '', ago(30), 2);
    await allow(store, 'ana-laptop/s1', '/home/ana/shop', ago(10));
    await allow(store, 'billing/mcp-0c2d8e6f7a10.', '/srv/shop', ago(40));
    await startStage(store);

    expect(listRows(await read('/agents'), 'agent-row')).toEqual([
      expect.stringMatching(/^worker-1 Jobs Working triage /),
      expect.stringMatching(/^Claude Code Coding agent Working in shop Calls 40 allowed 1 denied \d+ min ago$/),
      expect.stringMatching(/^ana-laptop Coding agent Idle Calls 1 allowed/),
      expect.stringMatching(/^support Own agent Idle Calls 2 allowed/),
      expect.stringMatching(/^billing Own agent Idle/),
      'support-eu Own agent No activity yet',
    ]);
  });

  it('does not praise an agent whose call was denied', async () => {
    const { store, read } = await open();
    await startStage(store);
    await deny(store, 'worker-1/s1', 'git commit -n', ago(3));

    const page = textOf(await read('/agents/worker-1'));

    expect(page).toMatch(/1 denied.*Track record It has worked in 1 run\. Technical details By default/);
  });

  it('shows no agent as working during a global stop', async () => {
    const { store, read } = await open();
    await startStage(store);
    await store.globalStops.stopEverything({ orderId: 'stop', by: 'ana', reason: 'drill', time: ago(0) });

    for (const path of ['/agents', '/agents/worker-1', '/overview'])
      expect(textOf(await read(path))).toContain('Stopped triage');
  });

  it('tells work from waiting for people and from an end', async () => {
    const { world, store } = await open();
    const listBusy = async () =>
      (await store.roster.listByActivity({ nowMs: Date.now(), limit: 9, isBusy: true })).rows;
    const run = await startStage(store);
    await allow(store, 'codex/s1', '/srv/shop', ago(1));
    await store.agentSessions.markEnded('codex/s1', ago(0));
    expect(await listBusy()).toMatchObject([{ agent: 'worker-1', activity: { stage: { runId: 'run-1' } } }]);

    const requestId = await world.propose({ agent: 'worker-1', run: 'run-1', action: COMMENT, approval: ASKED });
    const [waiting] = await listBusy();
    expect(waiting?.activity.request).toEqual({ requestId, title: 'Comment on acme/site#12', runId: 'run-1' });
    expect(waiting?.activity.stage).toBeUndefined();

    await run.end({ 'stages[0]': { status: 'completed' } });
    expect((await store.roster.get('worker-1', Date.now())).activity.stage).toBeUndefined();
  });

  it('pages the list without a gap, and keeps a revoked session out of it', async () => {
    const { store } = await open();
    for (const [index, agent] of ['b', 'a', 'c'].entries()) await allow(store, `${agent}/1`, '', ago(10 + index));
    await store.trust.setRevoked({ agent: 'a/1', order: 'revoke', orderId: '1', by: 'ana', reason: 'x', time: ago(0) });
    const list = async (after?: string) => {
      const { rows, hasMore } = await store.roster.listByActivity({ nowMs: Date.now(), limit: 2, after });
      return [...rows.map(({ agent }) => agent), hasMore];
    };

    expect(await list()).toEqual(['b', 'a', true]);
    expect(await list('a')).toEqual(['c', false]);
    expect((await store.roster.listById({ after: 'a', limit: 2 })).map(({ agent }) => agent)).toEqual(['a/1', 'b']);
  });

  it('shows the calls of runs and sessions and the actions of one agent in one timeline', async () => {
    const { store, read } = await open();
    const stage = await new RecordedStage(store, '').start();
    await stage.record('agent.event', { event: 'call', title: 'npm test', verdict: 'allow' });
    await stage.record('agent.event', { event: 'message', message: 'Done' });
    await deny(store, 'claude/s1', 'git commit -n', ago(5));
    await deny(store, 'claude-2/s1', 'of another agent', ago(6));
    const failed = { proposed: ago(30), executed: ago(10), outcome: toActionError('other', '404') };
    await executeAction(store, { agent: 'claude', run: stage.runId }, failed);
    await deny(store, 'claude/s1', 'last month', ago(40 * 24 * 60));

    const page = await read('/agents/claude');

    expect(listRows(page, 'event')).toEqual([
      expect.stringMatching(/^npm test Allowed Run: flaky-cart/),
      expect.stringMatching(/^git commit -n Denied Session in shop Details Rule skip-checks/),
      expect.stringMatching(
        /^Comment on acme\/site#7 Failed No approval needed Run: flaky-cart: Do what the test says\. Details 404/,
      ),
    ]);
    expect(page.match(/(?<=row event is-)\w+/g)).toEqual(['done', 'rejected', 'failed']);
    for (const path of ['/sessions/claude/s1', `/runs/${stage.runId}`]) expect(page).toContain(`href="${path}"`);
  });

  it('pages a timeline with equal times, and keeps its period', async () => {
    const { store, read } = await open();
    const time = '2020-12-24T12:00:00.000Z';
    for (let index = 0; index < 49; index += 1) await deny(store, 'claude/s1', `call-${index}`, time);
    for (const [issue, start] of ['Action', 'zebra', '_1'].entries()) {
      const action = { ...COMMENT, target: { repo: 'acme/site', issue: issue + 1 } };
      await executeAction(store, { agent: 'claude', draftId: start.padEnd(22, '0'), action }, { proposed: time });
    }

    const first = await read('/agents/claude?period=all');
    const next = /href="([^"]*)">Show more/.exec(first)?.[1]?.replaceAll('&amp;', '&') ?? '';
    const second = await read(next);
    const rows = [...listRows(first, 'event'), ...listRows(second, 'event')];

    expect(rows.length).toBe(52);
    expect(new Set(rows).size).toBe(52);
    expect(second).not.toContain('Show more');
  });

  it('loses no call between executed actions that fill several pages', async () => {
    const { store } = await open();
    const minutes = [1, 2, 3, 3, 3, 3, 5, 6];
    const at = (minutesAgo: number): string => `2020-12-24T12:0${9 - minutesAgo}:00.000Z`;
    for (const [index, minute] of minutes.entries()) {
      const action = { ...COMMENT, target: { repo: 'acme/site', issue: index + 1 } };
      await executeAction(
        store,
        { agent: 'claude', action },
        { proposed: at(7), executed: at(minute), outcome: { receipt: {} } },
      );
    }
    for (const minute of [4, 7]) await deny(store, 'claude/s1', `call-${minute}`, at(minute));
    const query = { agent: 'claude', period: { from: '', to: '9999' }, limit: 2 };

    const items = await store.timelines.listOfAgent(query);
    for (let page = 0; page < 5; page += 1)
      items.push(...(await store.timelines.listOfAgent({ ...query, after: items.at(-1) })));

    expect(items.map((item) => item.at)).toEqual([1, 2, 3, 3, 3, 3, 4, 5, 6, 7].map(at));
  });

  it('shows all calls of a session in a run, and links to the run', async () => {
    const { world, store, read } = await open();
    const stage = await new RecordedStage(store, '').start();
    await stage.work();
    await stage.record('agent.event', { event: 'call', title: 'npm publish', verdict: 'ask' });
    await stage.record('agent.event', { event: 'call', title: 'of another stage', verdict: 'allow', stage: 'other' });
    const requestId = await world.propose({ run: stage.runId, stage: 'work', action: COMMENT, approval: ASKED });
    const call = { sessionId: 'claude/s1', folder: '/tmp/tree', call: 'npm publish', rule: 'publish', because: '' };
    await store.agentSessions.recordCall({ ...call, id: requestId, requestId, result: 'asked', time: ago(0) });

    const page = await read('/sessions/claude/s1');

    expect(listRows(page, 'event').sort()).toEqual([
      expect.stringMatching(/^Edit src\/cart.js Allowed/),
      expect.stringMatching(/^git push origin main Denied Mandate pushes after the review/),
      expect.stringMatching(/^npm publish Waiting for a decision/),
      expect.stringMatching(/^npm test Allowed/),
    ]);
    expect(textOf(page)).toContain('2 allowed 1 needed approval 1 denied');
    expect(page).toContain(`<a href="/runs/${stage.runId}">flaky-cart</a>`);
    expect(await read('/sessions')).toContain('Claude Code in flaky-cart');
    expect((await store.roster.get('claude', Date.now())).activity.session).toBeUndefined();

    await stage.run.end({ 'stages[0]': { status: 'completed' } });
    expect(await store.agentSessions.list({ limit: 1 })).toMatchObject([{ endedAt: expect.any(String) }]);
  });
});
