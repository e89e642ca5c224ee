import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { takeOverEarlierCalls } from '../../src/server/mcp/earlier-calls.ts';
import { createMandate, proveDecision, proveSettlement, type Mandate as Client } from '../../src/client.ts';
import { signOrder } from '../../src/client/prove-order.ts';
import { getMcpPath, saveJson } from '../../src/config/mcp/files.ts';
import type { CallOutcome, ToolCallInput } from '../../src/contract/call/call.ts';
import { REMOVED } from '../../src/policy/retention.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../support/databases.ts';
import { findColumns, findFiles, pruneContent } from '../support/erasure.ts';
import { McpCalls } from '../support/mcp-calls.ts';
import { startOperator, type Operator } from '../support/operator.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { withVersion } from '../support/with-version.ts';

const HOOK_SECRET = randomUUID();
const RULES = `approvers: [ana]
deny: [change-guardrails, { tool: note }, { run: make denied }, { tool: refund, when: input.to.endsWith("!") }]
allow: [{ tool: pay }]
ask: [{ tool: refund, editable: [to], title: 'Refund to {{ input.to }}' }, { run: make asked }]`;
const RESTRICTION = 'restrictions.restriction';

describeOnSharedDatabases('a search after pruning', (useDatabase) => {
  let world: CallWorld;
  let operator: Operator;
  let project: string;
  // People sign everything, because Mandate saves the answer to each proof.
  let token: string;
  let eveToken: string;
  let ana: Client;
  beforeAll(async () => {
    project = mkdtempSync(join(tmpdir(), 'mandate-erasure-'));
    mkdirSync(join(project, '.git'));
    writeFileSync(join(project, 'mandate.rules.yaml'), withVersion(RULES));
    const routes = 'routes: { effect_unknown: [ops], calls_denied: [ops], decision_refused: [ops] }';
    writeFileSync(join(project, 'config.yaml'), `approvals: { notify: [ops] }\n${routes}`);
    operator = await startOperator();
    world = await CallWorld.start({
      rules: RULES,
      env: { ...(await useDatabase()), ...operator.env, MANDATE_CONFIG: join(project, 'config.yaml') },
      server: { agentCalls: { hookSecret: HOOK_SECRET, user: 'ana' } },
    });
    token = await tokenFor(world.mandate.store, 'ana');
    eveToken = await tokenFor(world.mandate.store, 'eve');
    ana = createMandate(world.mandate.client, { token });
  });
  afterAll(async () => {
    await world.stop();
    await operator.close();
    rmSync(project, { recursive: true });
  });

  const aCall = (tool: string, to: string): ToolCallInput => ({ session: randomUUID(), tool, input: { to } });
  const ask = async (call: ToolCallInput): Promise<string> => (await world.call(call)).id ?? '';
  const findRequest = (): Promise<string> => until('a request', async () => (await world.client.inbox())[0]?.requestId);

  async function execute(call: ToolCallInput, outcome: CallOutcome = { outcome: 'happened' }): Promise<string> {
    const attempt = randomUUID();
    const { id = '', status } = await world.call({ ...call, attempt });
    expect(status).toBe('run');
    await world.report(id, { ...outcome, attempt });
    return id;
  }

  async function accept(answer: Promise<{ readonly outcome: string }>): Promise<void> {
    expect(await answer).toMatchObject({ outcome: 'accepted' });
  }

  type Decision = Parameters<typeof proveDecision>[2];

  async function sign(id: string, decision: Decision, key = token): Promise<Decision> {
    return proveDecision(key, id, { ...decision, digest: (await ana.request(id)).digest });
  }

  const vote = async (id: string, decision: Decision): Promise<void> => castVote(ana, id, await sign(id, decision));

  const settle = (id: string, settlement: Parameters<typeof proveSettlement>[2]): Promise<void> =>
    accept(ana.reconcile(id, proveSettlement(token, id, settlement)));

  async function sendHook(command: string): Promise<void> {
    const response = await fetch(`${world.url}/agent-calls`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${HOOK_SECRET}`, 'X-Agent-Client': 'claude' },
      body: JSON.stringify({ session_id: 's', cwd: project, tool_name: 'Bash', tool_input: { command } }),
    });
    await response.text();
  }

  const askMcp = (mcp: McpCalls, name: string, to: string): ReturnType<McpCalls['ask']> =>
    mcp.ask(name, { to, id: '12345678901234567890' }, { exactInput: `{"to":"${to}","id":12345678901234567890}` });

  /** Each puts its marker into all texts that it has. Pruning removes them all. */
  const ERASED: Readonly<Record<string, (marker: string) => Promise<unknown>>> = {
    'an allowed call': (marker) =>
      execute({ ...aCall('pay', marker), key: marker, context: { marker } }, { outcome: 'happened', result: marker }),
    'a large result': (marker) => execute(aCall('pay', ''), { outcome: 'happened', result: marker.repeat(5_000) }),
    'a failed call': (marker) => execute(aCall('pay', marker), { outcome: 'failed', error: marker }),
    'a claim that was given back': (marker) => execute(aCall('pay', marker), { outcome: 'failed', unstarted: true }),
    'a denied call': (marker) => world.call({ ...aCall('note', marker), context: { marker } }),
    'a watched call': (marker) =>
      world.post('/calls/watched', {
        ...aCall('pay', marker),
        context: { marker },
        attempt: 'w'.repeat(32),
        outcome: 'happened',
      }),
    async 'a settled outcome'(marker) {
      for (const outcome of ['happened', 'did_not_happen'] as const) {
        const id = await execute(aCall('pay', marker), { outcome: 'unknown', error: marker });
        const url = outcome === 'happened' ? { url: `https://bank.example/${marker}` } : {};
        await settle(id, { outcome, reason: marker, ...url });
      }
    },
    async 'an approval with an edit'(marker) {
      const [call, edits] = [{ ...aCall('refund', `${marker} 1`), context: { marker } }, { to: marker }];
      const id = await ask(call);
      const invalid = { verdict: 'approve', reason: marker, edits: { to: `${marker}!` } } as const;
      const denied = await ana.decide(id, await sign(id, invalid));
      const foreign = await ana.decide(id, await sign(id, { verdict: 'approve', reason: marker, edits }, eveToken));
      expect(denied.outcome).toBe('Invalid');
      expect(foreign.outcome).toBe('NotAnApprover');
      await vote(id, { verdict: 'approve', reason: marker, edits });
      await execute({ ...call, edits });
    },
    async 'a rejection that was lifted'(marker) {
      const requestId = await ask(aCall('refund', marker));
      await vote(requestId, { verdict: 'reject', reason: marker });
      const refused = await ana.askAgain(signOrder(eveToken, 'askAgain', { requestId }));
      expect(refused).toMatchObject({ outcome: 'NotAnApprover', message: expect.stringContaining(marker) });
      await accept(ana.askAgain({ requestId, reason: marker }));
    },
    async 'an approval that was taken back'(marker) {
      const requestId = await ask(aCall('refund', marker));
      await vote(requestId, { verdict: 'approve' });
      await accept(ana.takeBack({ requestId, reason: marker }));
    },
    async 'a withdrawn request'(marker) {
      await world.post(`/calls/${await ask(aCall('refund', marker))}/withdraw`, { reason: marker });
      await until('the end of the request', async () => (await world.client.inbox()).length === 0);
    },
    async 'the calls of hooks'(marker) {
      await sendHook(`make denied ${marker}`);
      const asked = sendHook(`make asked ${marker}`);
      await vote(await findRequest(), { verdict: 'approve', reason: marker });
      await asked;
    },
    async 'the calls of MCP clients'(marker) {
      const mcp = new McpCalls(world, RULES);
      await askMcp(mcp, 'note', marker);
      await mcp.end(await askMcp(mcp, 'pay', marker), { outcome: 'happened', result: marker }, false);
      const id = await mcp.end(await askMcp(mcp, 'pay', `${marker} 2`), { outcome: 'unknown', error: marker });
      await settle(id, { outcome: 'happened', reason: marker });
    },
    async 'the file of an MCP call of 0.2.0'(marker) {
      const call = { key: 'old', scope: '["mcp","bank"]', digest: 'old', session: 's', tool: 'bank/pay', message: 'm' };
      const input = { input: { to: marker }, exactInput: JSON.stringify({ to: marker }) };
      saveJson(getMcpPath(world.mandate.folder, 'calls', 'old.json'), { ...call, ...input, changedMs: Date.now() });
      await takeOverEarlierCalls(world.mandate.folder, world.mandate.store);
    },
  };

  /** What people write into orders stays in these columns while the order is in force. */
  const KEPT: Readonly<Record<string, readonly [(reason: string) => Promise<unknown>, ...string[]]>> = {
    'a pause': [(reason) => accept(ana.orderPause({ order: 'pause', tool: 'x', reason })), 'pauses.reason'],
    'a reset of limits': [(reason) => accept(ana.orderLimits({ order: 'reset', reason }))],
    'a revocation': [
      (reason) => accept(ana.orderAgent({ order: 'revoke', agent: 'support', reason })),
      'trust.revoked_because',
    ],
    'applied rules': [
      (reason) => accept(ana.orderRules({ order: 'apply', agent: 'support', file: 'r', text: `# ${reason}`, reason })),
      'rule_versions.text',
      RESTRICTION,
    ],
    'a global stop': [(reason) => accept(ana.orderAll({ order: 'stop', reason })), 'pauses.reason'],
  };

  it('erases the answer to an order with its request, even if the order is recent', async () => {
    const marker = randomUUID();
    const requestId = await ask(aCall('refund', marker));
    await vote(requestId, { verdict: 'reject', reason: marker });
    const before = new Date(Date.now() + 1).toISOString();
    await ana.askAgain(signOrder(eveToken, 'askAgain', { requestId }));
    expect(await findColumns(world.mandate, marker)).toContain('used_proofs.answer');

    await world.mandate.store.pruning.pruneRequests({ from: '', before }, { isDryRun: false, nowMs: Date.now() });

    expect(await findColumns(world.mandate, marker)).not.toContain('used_proofs.answer');
  });

  it('finds the texts of calls, decisions and orders only where the manual says', async () => {
    const { mandate } = world;
    const markers = new Map([...Object.keys(ERASED), ...Object.keys(KEPT)].map((sort) => [sort, randomUUID()]));
    const search = async (): Promise<Record<string, string[]>> => {
      const found: Record<string, string[]> = {};
      for (const [sort, marker] of markers) {
        // A worker may write a kept row again at any time, which puts it into SQLite's log.
        const files = new Set(findFiles(mandate.folder, marker).map((name) => name.replace(/-wal$/, '')));
        found[sort] = [...(await findColumns(mandate, marker)), ...files];
      }
      return found;
    };
    for (const [sort, store] of Object.entries(ERASED)) await store(markers.get(sort) ?? '');
    for (const [sort, [store]] of Object.entries(KEPT)) await store(markers.get(sort) ?? '');
    const due = { before: new Date(Date.now() + 1_000).toISOString(), limit: 1 };
    await until('all deliveries', async () => (await mandate.store.notifications.listDueIds(due)).length === 0);
    expect(Object.entries(await search()).filter(([, places]) => places.length === 0)).toEqual([]);

    await pruneContent(mandate);

    const file = mandate.store.kind === 'sqlite' ? ['mandate.db'] : [];
    expect(await search()).toEqual({
      ...Object.fromEntries(Object.keys(ERASED).map((sort) => [sort, []])),
      ...Object.fromEntries(
        Object.entries(KEPT).map(([sort, [, ...columns]]) => [
          sort,
          columns.length === 0 ? [] : [...columns.toSorted(), ...file],
        ]),
      ),
    });
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('does not apply an order again whose answer was erased', async () => {
    const pause = signOrder(token, 'orderPause', { order: 'pause', tool: 'y', reason: 'a suspicion' });
    await accept(ana.orderPause(pause));
    await accept(ana.orderPause({ order: 'resume', tool: 'y', reason: 'checked' }));

    await pruneContent(world.mandate);

    expect(await ana.orderPause(pause)).toMatchObject({ outcome: 'accepted', message: REMOVED });
    expect(await world.mandate.store.pauses.list()).not.toContainEqual(expect.objectContaining({ tool: 'y' }));
  });
});
