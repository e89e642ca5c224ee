import { expect, it } from 'vitest';
import type { AgentOrderRequest, Mandate } from '../../../src/client.ts';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';

const SESSION = 'claude/3f2a1b9c-7d4e';
const PATH = `/sessions/${SESSION}`;

function textOf(page: string): string {
  return page.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');
}

describeOnEachDatabase('sessions of coding agents on the page', (fresh) => {
  /** Opens the page with a session that has a denied call and a request. */
  async function openSession() {
    const orders: AgentOrderRequest[] = [];
    const mandate = {
      orderAgent: (order: AgentOrderRequest) => {
        orders.push(order);
        return Promise.resolve({ outcome: 'accepted', message: 'Done.' });
      },
    } as unknown as Mandate;
    const store = await openFresh(fresh);
    const page = new PageWorld(store, { operators: [{ id: 'ana' }], mandate });
    await page.people('ana', 'ben');
    const requestId = await page.ask(anAgentCall());
    const call = { sessionId: SESSION, folder: '/srv/shop', time: new Date().toISOString() };
    const because = 'it skips the checks';
    await store.agentSessions.recordCall({
      ...call,
      id: 'one',
      result: 'denied',
      call: 'git commit --no-verify',
      rule: 'skip-checks',
      because,
    });
    await store.agentSessions.recordCall({
      ...call,
      id: 'two',
      result: 'asked',
      call: 'npm publish',
      rule: 'publish',
      because: 'it becomes public',
      requestId,
    });
    const cookies = { ana: await page.signIn('ana'), ben: await page.signIn('ben') };
    return { page, store, requestId, orders, cookies };
  }

  it('lists them beside the agents', async () => {
    const { page, cookies } = await openSession();

    const agents = await (await page.get('/agents', cookies.ana)).text();
    const sessions = await (await page.get('/sessions', cookies.ana)).text();

    expect(agents).toContain('href="/sessions"');
    expect(textOf(sessions)).toContain('Claude Code in shop');
    expect(sessions).toContain(`href="${PATH}"`);
  });

  it('shows each denied call and request with its rule and result', async () => {
    const { page, requestId, cookies } = await openSession();

    const shown = await (await page.get(PATH, cookies.ana)).text();

    expect(textOf(shown)).toMatch(/git commit --no-verify Denied it skips the checks Details Rule skip-checks/);
    expect(textOf(shown)).toMatch(/npm publish --access public Waiting for a decision it becomes public/);
    expect(shown).toContain(`href="/requests/${requestId}"`);
    const ledger = await (await page.get('/ledger?run=session%2Fclaude%2F3f2a1b9c-7d4e', cookies.ana)).text();
    expect(textOf(ledger)).toContain('git commit --no-verify');
  });

  it('names the session of an MCP client by its project, and keeps the marks of a shortened call', async () => {
    const { page, store, cookies } = await openSession();
    const call = { sessionId: 'mcp/mcp-7850dd9b27b9', folder: '/srv/büro', time: new Date().toISOString() };
    const denial = { id: 'one', result: 'denied', call: 'db/query(rows: […])', rule: '', because: '' } as const;
    await store.agentSessions.recordCall({ ...call, ...denial });
    const read = async (path: string): Promise<string> => textOf(await (await page.get(path, cookies.ana)).text());

    for (const path of ['/sessions', '/agents', '/agents/mcp', '/overview', '/ledger']) {
      expect(await read(path)).toContain('MCP client');
      expect(await read(path)).not.toMatch(/mcp-7850|U\+/);
    }
    expect(await read('/sessions/mcp/mcp-7850dd9b27b9')).toMatch(/MCP client in büro.*\[…\]/);
  });

  it('says that allowed calls of hooks are only counted', async () => {
    const { page, store, cookies } = await openSession();
    const read = async (): Promise<string> => textOf(await (await page.get(PATH, cookies.ana)).text());
    expect(await read()).not.toContain('counted but not listed');

    const now = new Date().toISOString();
    const calls = { sessionId: SESSION, folder: '/srv/shop', startedAt: now, lastCallAt: now, allowed: 41 };
    await store.agentSessions.addAllowedCallCounts([calls]);

    expect(await read()).toMatch(/41 allowed 1 needed approval 1 denied.*counted but not listed/);
  });

  it('revokes the session or all of its agent, for operators', async () => {
    const { page, orders, cookies } = await openSession();
    const [, form = ''] = /name="form" value="([^"]*)"/.exec(await (await page.get(PATH, cookies.ana)).text()) ?? [];

    const answers = [
      await page.send(PATH, { form, order: 'revoke session', reason: 'it went astray' }, cookies.ana),
      await page.send(PATH, { form, order: 'revoke client', reason: 'it went astray' }, cookies.ana),
    ];

    expect(answers.map(({ status }) => status)).toEqual([303, 303]);
    expect(orders).toMatchObject([
      { agent: SESSION, order: 'revoke', reason: 'it went astray' },
      { agent: 'claude', order: 'revoke' },
    ]);
    expect(await (await page.get(PATH, cookies.ben)).text()).not.toContain('revoke session');
  });

  it('says on a request that its session has ended, and no longer offers to allow the call for it', async () => {
    const { page, store, requestId, cookies } = await openSession();
    await store.agentSessions.markEnded(SESSION, new Date().toISOString());

    const request = await (await page.get(`/requests/${requestId}`, cookies.ana)).text();

    expect(textOf(request)).toMatch(/Claude Code in shop , ended (\w+ )?\d\d:\d\d/);
    expect(request).not.toContain('rest of this session');
  });
});
