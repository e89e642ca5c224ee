import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { CallDeps } from '../../../src/integrations/calls/deps.ts';
import { createServerToolEntrance, type McpRules } from '../../../src/integrations/calls/entrances/mcp.ts';
import { createCalls, type Calls } from '../../../src/integrations/calls/gate.ts';
import { createMandate } from '../../../src/client.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { saveWrappedFile } from '../../../src/config/mcp/wrapped.ts';
import { ToolCall } from '../../../src/contract/call/call.ts';
import { Limits } from '../../../src/contract/dispatch/limits.ts';
import type { CallsTarget } from '../../../src/policy/pause.ts';
import { createMcpEntrance } from '../../../src/server/mcp/entrance.ts';
import { startPageServer } from '../../../src/server/server.ts';
import { issueProjectKey } from '../../support/agent-key.ts';
import { castVote } from '../../support/cast-vote.ts';
import { HookWorld } from '../../support/hook-world.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

const BANK = fileURLToPath(new URL('../../integrations/mcp/fixtures/bank.mjs', import.meta.url));

let world: HookWorld;
let deps: CallDeps;
let calls: Calls;
let url: string;
let project: string;
let applied: string | undefined;
const cleanUps: (() => Promise<void>)[] = [];

beforeAll(async () => {
  world = await HookWorld.start();
  const { config, client, store, folder: dataFolder } = world.mandate;
  const load = (text: string): ReturnType<typeof loadRulesText> => loadRulesText('applied.yaml', withVersion(text));
  const cooldown = { seconds: 0, byTool: { 'tool:balance': 3_600 } };
  deps = {
    ...config,
    client,
    store,
    user: 'ana',
    trustNamespace: true,
    limits: { limits: undefined, perAgent: Limits.parse({ cooldown, hourlyCap: null, breaker: null, thermal: null }) },
    loadRules: async () => load(applied ?? ''),
    loadAppliedRules: async () => (applied === undefined ? undefined : load(applied)),
  };
  calls = createCalls(deps);
  mkdirSync(join((project = join(world.project, 'bank')), '.git'), { recursive: true });
  const servers = [{ name: 'bank', launch: { command: process.execPath, args: [BANK], env: {} } }];
  saveWrappedFile(dataFolder, {
    file: 'mcp.json',
    project,
    client: 'claude',
    servers,
    entries: {},
    before: '',
    after: '',
  });
  const mcp = createMcpEntrance({
    store,
    calls,
    limits: undefined,
    log: () => undefined,
    dataFolder,
    env: process.env,
  });
  const server = await startPageServer(
    {
      store,
      calls,
      mcp,
      mandate: createMandate(client),
      cancelStandingApproval: () => Promise.resolve(undefined),
      operators: undefined,
      agentCalls: { hookSecret: randomUUID(), user: 'ana' },
    },
    '127.0.0.1',
    0,
  );
  url = `http://127.0.0.1:${server.port}`;
  cleanUps.push(
    () => mcp.close(),
    () => server.close(),
  );
});
afterAll(async () => {
  for (const cleanUp of cleanUps) await cleanUp();
  await world.stop();
});

const byAna = (): { by: string; reason: string; time: string } => ({
  by: 'ana',
  reason: 'an audit',
  time: new Date().toISOString(),
});
const createKey = (): Promise<string> => issueProjectKey(world.mandate.store, 'laptop', project);
const revoke = (key: string): Promise<unknown> =>
  world.mandate.store.tokens.revokeWithSessions(key.split('_')[1] ?? '', byAna());
const approve = (id: string, by: string): Promise<unknown> => castVote(world.client, id, { by, verdict: 'approve' });
const findRequest = (text: string, except = ''): Promise<string> =>
  until(
    `a request about ${text}`,
    async () =>
      (await world.client.inbox()).find(({ title, requestId }) => title.includes(text) && requestId !== except)
        ?.requestId,
  );

async function whilePaused<Result>(target: CallsTarget, act: () => Promise<Result>): Promise<Result> {
  await world.mandate.store.pauses.pause(target, byAna());
  try {
    return await act();
  } finally {
    await world.mandate.store.pauses.resume(target, byAna());
  }
}

describe('a hook', () => {
  it('follows the rules while its call waits', async () => {
    world.writeRules('ask: [{ run: make one, approvers: [ana] }]');
    const waiting = world.call('make one');
    const former = await findRequest('make one');
    world.writeRules('ask: [{ run: make one, approvers: [ben] }]');
    const id = await findRequest('make one', former);
    world.writeRules('deny: [{ run: make one }]');

    expect(await waiting).toContain('Denied by rule make one');
    for (const each of [former, id]) expect(await world.client.draft(each)).toMatchObject({ status: 'cancelled' });
  });

  it('withdraws the request about a call that it denies later', async () => {
    world.writeRules('wait: 1s\nask: [{ run: make two }]');
    await world.call('make two');
    const id = await world.decide('make two', 'approve');
    world.writeRules('deny: [{ run: make two }]');

    expect(await world.call('make two')).toContain('Denied by rule');
    expect(await world.call('ls')).toContain(`Request ${id} was withdrawn`);
    expect(await world.client.draft(id)).toMatchObject({ status: 'cancelled' });
  });

  it('loses its request to a new denial, also if it never asks again', async () => {
    world.writeRules('wait: 1s\nask: [{ run: make left }, { run: make kept }]');
    for (const command of ['make left', 'make kept']) await world.call(command);
    const [denied, other] = [await findRequest('make left'), await findRequest('make kept')];
    world.writeRules('deny: [{ run: make left }]\nask: [{ run: make kept }]');

    await until('the withdrawal', async () => {
      await calls.recheck();
      return (await world.client.draft(denied)).status === 'cancelled';
    });
    expect(await world.client.draft(other)).toMatchObject({ status: 'pending' });
  });

  it('asks again about a call that a former approver has allowed for the session', async () => {
    world.writeRules('wait: 1s\nask: [{ run: make three }]');
    await world.call('make three');
    await world.decide('make three', 'approve', { allowed_for: 'claude/s1' });
    expect(await world.call('make three')).toBe('mandate ');
    expect(await world.call('make three')).toBe('mandate ');

    world.writeRules('wait: 1s\nask: [{ run: make three, approvers: [ben] }]');
    expect(await world.call('make three')).toContain('Waiting for approval');
  });

  it.each<[CallsTarget, boolean]>([
    [{ scope: 'tool', tool: 'Bash' }, true],
    [{ scope: 'agent', agent: 'claude' }, true],
    [{ scope: 'tool', tool: 'Bash', agent: 'codex' }, false],
    [{ scope: 'executors' }, false],
  ])('refuses an allowed call during the pause %j: %s', async (target, isHeld) => {
    world.writeRules('extends: built-in');

    expect((await whilePaused(target, () => world.call('ls', { session: 'p' }))).includes('an audit')).toBe(isHeld);
    expect(await world.call('ls', { session: 'p' })).toBe('mandate ');
  });
});

describe('the hook of a team', () => {
  function send(key: string, command: string, more: object = {}, waitSeconds = 0): Promise<Response> {
    const decision = { verdict: 'ask', rule: 'make', because: 'it deploys', ...more };
    const call = { tool: 'Bash', input: { command }, folder: '/shop', repository: 'shop', decision, waitSeconds };
    const body = JSON.stringify({ client: 'claude', session: 's', rulesVersion: '', call });
    return fetch(`${url}/api/hook`, { method: 'POST', headers: { Authorization: `Bearer ${key}` }, body });
  }

  it("is denied by a line of the server's rules, whatever reason it gives", async () => {
    const key = await createKey();
    applied = 'deny: [{ run: make four }]';

    for (const more of [{}, { reason: 'I need it' }])
      expect(await (await send(key, 'make four', more)).text()).toContain(
        "Denied by rule make four: on your team's server",
      );
  });

  it.each(['laptop', 'claude'])('refuses an allowed call while %s is paused', async (agent) => {
    const key = await createKey();
    const answer = await whilePaused({ scope: 'agent', agent }, () => send(key, 'ls', { verdict: 'allow' }));

    expect(await answer.text()).toContain(`has paused agent ${agent}: an audit`);
  });

  it('claims nothing with a key that was revoked during the wait', async () => {
    const key = await createKey();
    applied = undefined;
    const waiting = send(key, 'make five', {}, 50);
    const id = await findRequest('make five');
    await revoke(key);
    await approve(id, 'ana');

    expect((await waiting).status).toBe(401);
    expect(await world.mandate.store.claims.get(id)).toBeUndefined();
  });
});

describe('an MCP server over HTTP', () => {
  async function connect(rules: string, key: string): Promise<(name: string, to: string) => Promise<string>> {
    writeFileSync(join(project, 'mandate.rules.yaml'), withVersion(rules));
    const client = new Client({ name: 'claude-code', version: '1' });
    const requestInit = { headers: { Authorization: `Bearer ${key}` } };
    await client.connect(new StreamableHTTPClientTransport(new URL('/mcp/bank', url), { requestInit }));
    cleanUps.unshift(() => client.close());
    return async (name, to) => JSON.stringify(await client.callTool({ name, arguments: { to } }, { timeout: 240_000 }));
  }

  it('is restricted, but never freed, by applied rules', async () => {
    const call = await connect('allow: [{ tool: pay }]\ndeny: [{ tool: note }]', await createKey());
    applied = 'allow: [{ tool: note }]\ndeny: [{ tool: balance }]';
    expect(await call('pay', 'ada')).toContain('pay ada 0 done');
    expect(await call('note', 'ada')).toContain('Denied by rule note');
    expect(await call('balance', 'ada')).toContain('Denied by rule balance');

    applied = 'ask: [{ tool: pay, approvers: [ben] }]';
    const waiting = call('pay', 'bea');
    const former = await findRequest('bea');
    applied = 'ask: [{ tool: pay, approvers: [cy] }]';
    await approve(await findRequest('bea', former), 'cy');
    expect(await waiting).toContain('pay bea 0 done');
    const { timelines, agentSessions } = world.mandate.store;
    expect(await timelines.addNames(await agentSessions.list({ limit: 1 }))).toMatchObject([{ server: 'bank' }]);
  });

  it('holds a reading tool that a cooldown names', async () => {
    applied = undefined;
    const call = await connect('wait: 1s', await issueProjectKey(world.mandate.store, 'reader', project));
    expect(await call('balance', 'dora')).not.toContain('Not done');
    void call('balance', 'emil').catch(() => undefined);

    await until('the deferral', async () =>
      (await world.mandate.store.ledger.listEntries({ type: 'draft.deferred' })).some(
        ({ body }) => body['result'] === 'debounced',
      ),
    );
  });

  it('loses its request to an applied denial, also if it never asks again', async () => {
    applied = undefined;
    writeFileSync(join(project, 'mandate.rules.yaml'), '');
    const session = { folder: project, loadRules: async () => loadRulesText('rules.yaml', '') };
    const tool = { server: 'bank', name: 'pay', isReading: false, folder: project };
    const ask = async (to: string, more: Partial<McpRules>): Promise<string> => {
      const call = ToolCall.parse({ session: 'absent', tool: 'bank/pay', input: { to } });
      await calls.govern('laptop', call, {}, createServerToolEntrance({ ...session, ...more }, tool, { to }));
      return findRequest(to);
    };
    const overHttp = await ask('finn', { loadAppliedRules: () => calls.loadAppliedRules('laptop') });
    const overPipe = await ask('gina', {});
    applied = 'deny: [{ tool: pay }]';
    await until('the withdrawal', async () => {
      await createCalls(deps).recheck();
      return (await world.client.draft(overHttp)).status === 'cancelled';
    });
    expect(await world.client.draft(overPipe)).toMatchObject({ status: 'pending' });
  });

  it('claims nothing with a key that was revoked during the wait', async () => {
    const key = await createKey();
    applied = undefined;
    const waiting = (await connect('wait: 50s', key))('pay', 'cleo');
    const id = await findRequest('cleo');
    await revoke(key);
    await approve(id, 'ana');

    expect(await waiting).toContain('was revoked');
    expect(await world.mandate.store.claims.get(id)).toBeUndefined();
  });
});
