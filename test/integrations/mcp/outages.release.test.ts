import { join } from 'node:path';
import { afterEach, beforeEach, expect, inject, it, onTestFinished } from 'vitest';
import { saveWrappedFile } from '../../../src/config/mcp/wrapped.ts';
import { GATEWAY_CHECK } from '../../../src/contract/mcp.ts';
import type { CallRequest } from '../../../src/policy/call/call-request.ts';
import { getCallStatus, type CallStatus } from '../../../src/policy/call/call-status.ts';
import { issueProjectKey } from '../../support/agent-key.ts';
import { startCutProxy, type CutProxy } from '../../support/cut-proxy.ts';
import { describeOnPostgresql } from '../../support/databases.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { OutageProxy } from '../../support/outage-proxy.ts';
import { until } from '../../support/until.ts';
import { BANK, McpWorld, type Project, type Session } from './support/mcp-world.ts';

// The bank answers such a call once the file exists.
const SLOW = { until: 'go' };

describeOnPostgresql('MCP calls during an outage', (fresh) => {
  let world: McpWorld;
  let worker: Mandate;
  let key: string;
  let project: Project;
  let proxies: Record<'database' | 'Temporal', CutProxy>;
  let sessions: Record<'pipe' | 'http', Session>;
  let listCalls: () => Promise<CallRequest[]>;

  beforeEach(async () => {
    const database = await fresh();
    if (!('url' in database.location)) throw new Error('PostgreSQL has a URL.');
    const store = await database.open();
    listCalls = async () => {
      const rows = (await database.query('select id from tool_calls')) as { id: string }[];
      const calls = await Promise.all(rows.map(({ id }) => store.toolCalls.get(id)));
      return calls.flatMap((call) => call?.state ?? []);
    };
    const url = new URL(database.location.url);
    proxies = {
      database: await startCutProxy(`${url.hostname}:${url.port || '5432'}`),
      Temporal: await startCutProxy(inject('temporalAddress')),
    };
    url.host = proxies.database.address;
    worker = await startMandate({ roles: ['worker'], env: { DATABASE_URL: database.location.url } });
    world = await McpWorld.open({
      DATABASE_URL: url.href,
      TEMPORAL_ADDRESS: proxies.Temporal.address,
      TEMPORAL_NAMESPACE: worker.namespace,
      MANDATE_TRUST_NAMESPACE: 'yes',
    });
    await world.serve();

    project = world.addProject('allow:\n  - tool: bank/note\n');
    const servers = [{ name: 'bank', launch: { command: process.execPath, args: [BANK], env: {} } }];
    const wrapped = { file: join(project.folder, '.mcp.json'), project: project.folder, client: 'claude' } as const;
    saveWrappedFile(world.cli.folder, { ...wrapped, servers, entries: {}, before: '', after: '' });
    key = await issueProjectKey(store, 'clerk', project.folder);
    sessions = { pipe: await project.connect(), http: await project.connectOverHttp('/mcp/bank', key) };
    // Mandate checks for a restore at its first call, which needs Temporal.
    await sessions.pipe.call('note', { error: 'Nothing to note' });
  });

  afterEach(async () => {
    for (const proxy of Object.values(proxies)) proxy.mend();
    await world.stop('SIGKILL');
    await world.remove();
    await worker.stop();
    for (const proxy of Object.values(proxies)) await proxy.close();
  });

  /** Calls a tool through the relay and over HTTP. Returns what each client is told. */
  function callBoth(name: string, input = {}, signal?: AbortSignal): Promise<string[]> {
    const calls = Object.entries(sessions).map(([to, { call }]) => call(name, { to, ...input }, signal && { signal }));
    return Promise.all(calls.map((call) => call.then(({ text }) => text, String)));
  }

  function untilStatus(status: CallStatus, recipients = ['pipe', 'http']): Promise<unknown> {
    return until(`calls that are ${status}`, async () => {
      const found = (await listCalls()).filter((call) => getCallStatus(call) === status);
      return recipients.every((to) => found.some(({ draft }) => draft.request.action.payload['to'] === to));
    });
  }

  const untilSent = (count: number): Promise<unknown> => until('the bank', () => project.calls().length === count);

  it.each(['database', 'Temporal'] as const)('runs no new or waiting call with no %s', async (part) => {
    const left = new AbortController();
    const waiting = callBoth('pay', {}, left.signal);
    await Promise.all([world.findRequest('pipe'), world.findRequest('http')]);
    proxies[part].cut();
    const refused = await callBoth('note');
    for (const text of refused) expect(text).toMatch(/^Not done|executed nothing/);
    proxies[part].mend();
    left.abort();
    await waiting;
    await until('Mandate', async () => (await fetch(new URL('/ready', world.page))).ok);
    await world.decide('pipe');
    await world.decide('http');
    await untilStatus('approved');
    expect(project.calls()).toEqual([]);

    expect(await callBoth('pay')).toEqual(['pay pipe 0 done', 'pay http 0 done']);
    expect(await callBoth('note')).toEqual(['note pipe 0 done', 'note http 0 done']);
    expect(project.calls()).toHaveLength(4);
  });

  it('keeps a new request with no Temporal, and runs its call once after the approval', async () => {
    proxies.Temporal.cut();
    const waiting = callBoth('pay');
    for (const text of await callBoth('note')) expect(text).toContain("can't reach its Temporal server");
    proxies.Temporal.mend();
    await until('Mandate', async () => (await fetch(new URL('/ready', world.page))).ok);
    await world.decide('pipe');
    await world.decide('http');

    expect(await waiting).toEqual(['pay pipe 0 done', 'pay http 0 done']);
    expect(project.calls()).toHaveLength(2);
  });

  it.each(['database', 'Temporal'] as const)('records a result that arrives with no %s', async (part) => {
    const running = callBoth('note', SLOW);
    await untilSent(2);
    proxies[part].cut();
    project.write('go', '');
    expect(await running).toEqual(['note pipe 0 done', 'note http 0 done']);
    await sessions.pipe.client.close();
    proxies[part].mend();

    await untilStatus('done');
  });

  it('reports to the next Mandate if this one stops without its database', async () => {
    const running = sessions.pipe.call('note', { to: 'pipe', ...SLOW });
    await untilSent(1);
    proxies.database.cut();
    project.write('go', '');
    expect((await running).text).toBe('note pipe 0 done');
    await world.stop();
    proxies.database.mend();
    await world.serve();

    await untilStatus('done', ['pipe']);
  });

  it('gives back a claim if the database fails before the tool starts', async () => {
    proxies.Temporal.hold();
    const claimed = callBoth('note');
    await untilStatus('running');
    for (const proxy of Object.values(proxies)) proxy.cut();
    for (const text of await claimed) expect(text).toMatch(/^Not done/);
    for (const proxy of Object.values(proxies)) proxy.mend();

    await untilStatus('interrupted');
    expect(project.calls()).toEqual([]);
  });

  it('gives back a claim if Mandate is killed before the tool starts', async () => {
    proxies.Temporal.hold();
    const claimed = sessions.pipe.call('note', { to: 'pipe' });
    await untilStatus('running', ['pipe']);
    await world.stop('SIGKILL');
    expect((await claimed).text).toMatch(/^Not done/);
    await world.serve();

    await untilStatus('interrupted', ['pipe']);
    expect((await sessions.pipe.call('note', { to: 'pipe' })).text).toBe('note pipe 0 done');
    expect(project.calls()).toHaveLength(1);
  });

  it('gives back a claim whose client gives up on a hanging Mandate', async () => {
    const release = proxies.Temporal.hold();
    const left = new AbortController();
    const claimed = sessions.pipe.call('note', { to: 'pipe' }, { signal: left.signal }).catch(String);
    await untilStatus('running', ['pipe']);
    const thaw = world.freeze();
    left.abort();
    await claimed;
    await sessions.pipe.client.close();
    thaw();

    await untilStatus('interrupted', ['pipe']);
    // If Temporal answered first, Mandate could write the permit to the closed pipe, and the outcome would be unknown.
    release();
    expect(project.calls()).toEqual([]);
  });

  it.each(['resumes', 'is restarted'])(
    'does not repeat a call whose client gave up during the report, after a hanging Mandate %s',
    async (ending) => {
      const { call, client } = sessions.pipe;
      const input = { to: 'pipe', until: 'go' };
      const left = new AbortController();
      const running = call('note', input, { signal: left.signal }).catch(String);
      await untilSent(1);
      const thaw = world.freeze();
      project.write('go', '');
      await until('the answer of the bank', () => project.read('go.seen') !== undefined);
      // The relay handles messages in order, so each round trip shows that it has the one before.
      await client.listResources();
      left.abort();
      await running;
      await client.listResources();
      if (ending === 'resumes') thaw();
      else await world.stop('SIGKILL').then(() => world.serve());
      await untilStatus('done', ['pipe']);

      expect((await call('note', input)).text).toContain('Already ran');
    },
  );

  it('does not repeat a call whose connection a proxy has closed', async () => {
    const proxy = await OutageProxy.start(world.page.replace(/\/$/, ''));
    onTestFinished(() => proxy.close());
    const { call } = await project.connectOverHttp(`${proxy.url}/mcp/bank`, key);
    const input = { to: 'http', ...SLOW };
    void call('note', input).catch(String);
    await untilSent(1);
    await proxy.close();
    await proxy.mend();
    await sessions.http.client.listResources();
    project.write('go', '');
    await untilStatus('done', ['http']);

    expect((await call('note', input)).text).toContain('Already ran');
  });

  it('does not run a call that its cancellation has overtaken', async () => {
    const { sessionId = '' } = sessions.http.client.transport ?? {};
    const headers = { Authorization: `Bearer ${key}`, 'Mcp-Session-Id': sessionId, 'Content-Type': 'application/json' };
    const post = (message: object): Promise<Response> =>
      fetch(new URL('/mcp/bank', world.page), {
        method: 'POST',
        headers,
        body: JSON.stringify({ jsonrpc: '2.0', ...message }),
      });
    await post({ method: 'notifications/cancelled', params: { requestId: 77 } });
    const response = await post({ id: 77, method: 'tools/call', params: { name: 'note', arguments: { to: 'http' } } });

    expect(await response.text()).toContain('has cancelled this request');
    expect(project.calls()).not.toContain('note http 0');
  });

  it('does not say "Not done" about a request that it cannot look up', async () => {
    const check = async (): Promise<string> =>
      (await sessions.pipe.call(GATEWAY_CHECK.name, { request_id: 'any' })).text;
    proxies.database.cut();
    expect(await check()).toMatch(/^Status unavailable/);
    await world.stop('SIGKILL');
    sessions.pipe = await project.connect();
    expect(await check()).toMatch(/^Status unavailable/);
  });
});
