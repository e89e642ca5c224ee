import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { parseWrittenConfig } from '../../../../src/config/file.ts';
import { PINS_FILE, type McpKind } from '../../../../src/contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../../src/contract/json.ts';
import { RunServerPool } from '../../../../src/integrations/mcp/runs/servers.ts';
import { MissingWorker } from '../../../../src/kinds/kind.ts';
import { LostSession, type ToolSession } from '../../../../src/kinds/tool-servers.ts';
import { isGone } from '../../../support/processes.ts';
import { until } from '../../../support/until.ts';
import { CRM_COMMAND, CRM_SETTINGS, pinCrm, readCrmCalls, RemoteCrm, type Refusal } from './crm.ts';

function openPool(settings: object, maxSessions = 10) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'run-connections-'));
  writeFileSync(path.join(folder, PINS_FILE), pinCrm('crm', 'other'));
  const server = { ...CRM_SETTINGS, ...settings };
  const { mcpServers, kinds } = parseWrittenConfig({ mcp: { crm: server, other: server } }, folder);
  const pool = new RunServerPool(mcpServers, {
    executorId: 'one',
    maxSessions,
    credentials: {},
    env: process.env,
    dataFolder: folder,
  });
  onTestFinished(async () => {
    await pool.stop();
    rmSync(folder, { recursive: true });
  });
  const open = (session: unknown, input: JsonObject = {}) =>
    (session as ToolSession).callTool(kinds[0] as McpKind, input, {
      number: 1,
      beginByMs: Date.now() + 60_000,
      timeoutSeconds: 60,
    });
  const join = (plan: string, callId: string, after?: string, name = 'crm') =>
    pool.joinOwn({ server: name, owner: { kind: 'plan', name: plan, agentId: plan }, callId, after, isAction: true });
  return {
    pool,
    folder,
    open,
    join,
    joinShared: async () => (await pool.joinShared('crm', false)) as ToolSession,
    step: async (...call: Parameters<typeof join>) => {
      const session = join(...call) as ToolSession;
      return open(session).finally(() => session.leave());
    },
  };
}

async function openRemote(settings: object = {}) {
  const remote = await new RemoteCrm().listen();
  onTestFinished(() => remote.close());
  return { remote, ...openPool({ url: remote.url, ...settings }) };
}

const onCalls = (refusal: Refusal) => (message: { method: string }) =>
  message.method === 'tools/call' ? refusal : undefined;

const RESTARTS: Refusal[] = [
  { status: 404 },
  { status: 404, text: 'Session expired due to inactivity timeout' },
  { status: 400 },
  { status: 400, error: 'Bad Request: Server not initialized' },
  { status: 400, error: 'Bad Request: No valid session ID provided' },
];

describe('a remote server that has restarted', () => {
  it.each(RESTARTS)('is connected again for a stateless call, if it answers with %j', async (refusal) => {
    const { remote, open, joinShared } = await openRemote({ stateless: true });
    const session = await joinShared();
    await open(session);
    remote.unknownSession = refusal;
    remote.sessions.clear();

    await expect(open(session)).rejects.toThrow(MissingWorker);
    expect(await open(session)).toHaveProperty('happened');
    remote.sessions.clear();
    expect(await session.read('show', {})).toMatchObject({ outcome: 'read' });
    expect(remote.calls).toHaveLength(3);
  });

  it.each(RESTARTS)(
    'gets no step that was already claimed for its old session, if it answers with %j',
    async (refusal) => {
      const { remote, open, join, step } = await openRemote();
      await step('anna', 'first');
      const session = join('anna', 'second', 'first') as ToolSession;
      expect(await session.findObstacle('open', {})).toBeUndefined();
      remote.unknownSession = refusal;
      remote.sessions.clear();

      for (let attempt = 0; attempt < 2; attempt += 1) await expect(open(session)).rejects.toThrow(LostSession);
      expect(remote.calls).toHaveLength(1);
    },
  );

  it("lets a call wait if it isn't ready to say whether it knows the session", async () => {
    const { remote, open, joinShared } = await openRemote({ stateless: true });
    const session = await joinShared();
    await open(session);
    remote.refuse = ({ method }) => ({ status: method === 'tools/call' ? 404 : 503 });

    await expect(open(session)).rejects.toThrow(MissingWorker);
  });

  it("is replaced for a plan's first step", async () => {
    const { remote, open, join } = await openRemote();
    const session = join('anna', 'first') as ToolSession;
    await session.findObstacle('open', {});
    remote.sessions.clear();

    await expect(open(session)).rejects.toThrow(MissingWorker);
    expect(await open(session)).toHaveProperty('happened');
  });

  it("doesn't get a call in the shared session once it has started to issue session IDs", async () => {
    const { remote, open, joinShared } = await openRemote();
    remote.issuesSessions = false;
    const session = await joinShared();
    remote.issuesSessions = true;

    await expect(open(session)).rejects.toThrow(MissingWorker);
    await expect(open(session)).rejects.toThrow(LostSession);
    expect(await joinShared()).toBeUndefined();
    expect(remote.calls).toEqual([]);
  });
});

describe("a plan's remote session", () => {
  it('outlasts an outage of the network or a gateway', async () => {
    const { remote, join, step } = await openRemote();
    await step('anna', 'first');
    const check = () => (join('anna', 'second', 'first') as ToolSession).findObstacle('open', {});
    for (const status of [500, 503]) {
      remote.refuse = () => ({ status });
      expect(await check()).toMatchObject({ cause: 'busy' });
    }
    remote.refuse = () => undefined;
    remote.close();
    expect(await check()).toMatchObject({ cause: 'busy' });
    await remote.listen();
    await until('the server', async () => (await check()) === undefined);
    await step('anna', 'second', 'first');

    expect(remote.calls.map(({ session }) => session)).toEqual([...remote.sessions.keys(), ...remote.sessions.keys()]);
  });

  it.each([{}, { error: 'Slow down' }])('waits as long as a 429 asks, with the body %j', async (body) => {
    const { remote, step } = await openRemote();
    remote.refuse = onCalls({ status: 429, headers: { 'Retry-After': '20' }, ...body });

    await expect(step('anna', 'first')).rejects.toMatchObject({ name: 'MissingWorker', holdSeconds: 20 });
  });

  it.each<Refusal>([
    { status: 503, headers: { 'Retry-After': '1' } },
    { status: 500, error: 'Too many requests, try again' },
    { status: 400, text: 'Checkout session: timeout of 30000ms exceeded' },
    { status: 400, text: 'Checkout session cs_1 timed out after 30000ms waiting for the bank' },
    { status: 422, text: 'Session timed out' },
    { status: 200, error: 'HTTP 429: rate limit exceeded, try again' },
  ])('never offers a call again after %j', async (refusal) => {
    const { remote, step } = await openRemote();
    remote.refuse = onCalls(refusal);

    await expect(step('anna', 'first')).rejects.toMatchObject({ name: 'Error' });
  });

  it.each([400, 404])('survives a call that its server refuses with %d, which is final', async (status) => {
    const { remote, step } = await openRemote();
    await step('anna', 'first');
    remote.refuse = onCalls({ status, error: 'No such customer' });
    expect(await step('anna', 'second', 'first')).toEqual({ failed: expect.stringContaining('No such customer') });
    remote.refuse = () => undefined;

    expect(await step('anna', 'third', 'first')).toHaveProperty('happened');
  });
});

describe('a local server that hangs', () => {
  it('is replaced', async () => {
    const { folder, joinShared } = openPool({ command: CRM_COMMAND, stateless: true, timeoutSeconds: 1 });
    const session = await joinShared();
    await session.findObstacle('show', {});

    expect(await session.read('show', { fault: 'hang' })).toMatchObject({ outcome: 'failed' });
    expect(await session.findObstacle('show', {})).toBeUndefined();
    await until("the old process's end", () => isGone(Number(readCrmCalls(folder)[0]?.session)));
  });

  it("isn't ended while an action's answer may still arrive", async () => {
    const { folder, open, joinShared } = openPool({ command: CRM_COMMAND, stateless: true, timeoutSeconds: 1 });
    const session = await joinShared();
    const opening = open(session, { until: 'gate' });
    const pid = Number((await until('the call', () => readCrmCalls(folder)[0])).session);
    process.kill(pid, 'SIGSTOP');
    await session.read('show', {});
    await open(session);
    process.kill(pid, 'SIGCONT');
    writeFileSync(path.join(folder, 'gate'), '');

    expect(await opening).toHaveProperty('happened');
    expect(new Set(readCrmCalls(folder).map((call) => call.session)).size).toBe(2);
    await until("the old process's end", () => isGone(pid));
  });
});

describe("an executor's sessions", () => {
  it('send no read into a new process if theirs has ended since its check', async () => {
    const { folder, join, step } = openPool({ command: CRM_COMMAND });
    await step('anna', 'first');
    const session = join('anna', 'second', 'first') as ToolSession;
    await session.findObstacle('show', {});
    process.kill(Number(readCrmCalls(folder)[0]?.session), 'SIGKILL');
    await until('the loss', () => session.isLost());

    expect(await session.read('show', {})).toMatchObject({ cause: 'lost' });
  });

  it("only start an agent's next process once its last one has ended, which may hold a lock", async () => {
    const { pool, folder, open, step } = openPool({ command: CRM_COMMAND });
    await step('anna', 'first');
    const pid = Number(readCrmCalls(folder)[0]?.session);
    process.kill(pid, 'SIGSTOP');
    const owner = { kind: 'turn', name: 'turn', agentId: 'anna' } as const;
    await open(pool.joinOwn({ server: 'crm', owner, callId: 'second', isAction: true }));

    expect(isGone(pid)).toBe(true);
  });

  it("aren't closed if a call has joined while the agent's record was read", async () => {
    const { pool, join, step } = await openRemote();
    await step('anna', 'first');
    await pool.closeUnneeded(() => step('anna', 'second', 'first').then(() => false));

    expect(join('anna', 'third', 'second')).not.toHaveProperty('cause');
  });

  it("don't include one for a plan whose earlier step ran before the upgrade, or before a restore", async () => {
    const { join, step } = await openRemote();
    expect(join('anna', 'second', 'first')).toMatchObject({ cause: 'lost' });
    await step('anna', 'first');

    expect(join('anna', 'third', 'second')).toMatchObject({ cause: 'lost' });
  });

  it('are limited, but only for a plan that holds none', async () => {
    const remote = await new RemoteCrm().listen();
    onTestFinished(() => remote.close());
    const { pool, join, step } = openPool({ url: remote.url }, 1);
    await pool.joinShared('crm', false);
    await step('anna', 'first');

    expect(join('bert', 'first')).toMatchObject({ cause: 'busy', isFull: true });
    expect(await step('anna', 'second', undefined, 'other')).toHaveProperty('happened');
    await pool.closeUnneeded(async () => false);
    expect(await step('bert', 'first')).toHaveProperty('happened');
  });

  it("don't include one for a plan whose first step has to wait", async () => {
    const { remote, join } = await openRemote();
    const session = join('anna', 'first') as ToolSession;
    await session.findObstacle('open', {});
    expect(remote.sessions.size).toBe(1);
    session.leave();

    await until("the session's end", () => remote.sessions.size === 0);
  });

  it('are closed after an hour without a call', async () => {
    const { pool, join, step } = await openRemote();
    await step('anna', 'first');
    const startMs = Date.now();
    onTestFinished(() => void vi.useRealTimers());
    const joinAfter = async (minutes: number) => {
      vi.useFakeTimers({ toFake: ['Date'], now: startMs + minutes * 60_000 });
      await pool.closeUnneeded(async () => true);
      const joined = join('anna', 'second', 'first');
      if ('leave' in joined) joined.leave();
      return 'cause' in joined ? joined.cause : 'open';
    };

    expect(await joinAfter(59)).toBe('open');
    expect(await joinAfter(61)).toBe('lost');
  });
});

describe('a fetch', () => {
  const fetchFor = (pool: RunServerPool, owner: string, limitMs = 60_000) =>
    pool.fetchFact({ server: 'crm', tool: 'show', input: { by: owner }, owner, endMs: Date.now() + limitMs });

  it("keeps the session of a server that is still starting, so that agents don't end each other's starts", async () => {
    const command = ['sh', '-c', 'until [ -e ready ]; do sleep 0.05; done; exec "$@"', 'sh', ...CRM_COMMAND];
    const { pool, folder } = openPool({ command }, 1);
    expect(await fetchFor(pool, 'ana', 50)).toMatchObject({ cause: 'busy' });
    const second = await fetchFor(pool, 'ben', 50);
    writeFileSync(path.join(folder, 'ready'), '');

    expect(second).toMatchObject({ reason: expect.stringContaining('no free session') });
    expect(await fetchFor(pool, 'ana')).toEqual({ value: 'show default' });
    expect(await fetchFor(pool, 'ben')).toEqual({ value: 'show default' });
  });

  it('has its session closed once that has been idle', async () => {
    const { pool, folder } = openPool({ command: CRM_COMMAND });
    const closeIdle = () => pool.closeUnneeded(() => Promise.resolve(true));
    await fetchFor(pool, 'ana');
    await closeIdle();
    await fetchFor(pool, 'ana');
    const later = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 90_000);
    await closeIdle().finally(() => later.mockRestore());

    const [first, second] = readCrmCalls(folder);
    expect(second?.session).toBe(first?.session);
    await until("the session's end", () => isGone(Number(first?.session)));
  });

  it("says that its server can't be reached", async () => {
    const { remote, pool } = await openRemote({ stateless: true });
    remote.close();

    expect(await fetchFor(pool, 'ana')).toMatchObject({
      cause: 'busy',
      reason: expect.stringContaining('cannot be reached'),
    });
  });

  it("says that its server turned it away, without the server's words", async () => {
    const { remote, pool } = await openRemote({ stateless: true });
    remote.refuse = onCalls({ status: 429, error: 'Too many requests for Kestrel' });

    expect(await fetchFor(pool, 'ana')).toEqual({
      cause: 'busy',
      reason: 'the MCP server crm is too busy or unreachable',
      isRateLimit: true,
    });
  });

  it('says that its server ended without an answer', async () => {
    const { pool } = openPool({ command: CRM_COMMAND });
    const fetch = { server: 'crm', tool: 'show', input: { fault: 'die' }, owner: 'ana', endMs: Date.now() + 60_000 };

    expect(await pool.fetchFact(fetch)).toEqual({ cause: 'busy', reason: 'the MCP server crm gave no answer' });
  });
});
