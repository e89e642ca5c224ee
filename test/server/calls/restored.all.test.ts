import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { getCopyId } from '../../../src/activities/recovery/claim-copies.ts';
import { tryRecordingActionEnd } from '../../../src/activities/recovery/record-action.ts';
import { storeCopy } from '../../../src/integrations/calls/copy.ts';
import { restoreCall } from '../../../src/integrations/calls/restore.ts';
import { createCalls, type Calls } from '../../../src/integrations/calls/gate.ts';
import { acceptLostWorkflows } from '../../../src/worker/accept-lost.ts';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { ToolCall, type ToolCallInput } from '../../../src/contract/call/call.ts';
import { toErred } from '../../../src/integrations/mcp/outcome.ts';
import { openStore, type Store } from '../../../src/store/open.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { backUp, copyPostgresql } from '../../support/backup.ts';
import { createCallDeps } from '../../support/call-deps.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { McpCalls } from '../../support/mcp-calls.ts';
import { until } from '../../support/until.ts';

const RULES = `allow:
  - { tool: ping }
  - { tool: mail, budget: { max: 1, per: 1h } }
  - { tool: credit, budget: { sum: input.amount, max: 100, per: 1h, by: context.customer } }
`;
const NO_LIMITS = { limits: undefined, perAgent: undefined };

describeOnSharedDatabases('tool calls after a restore', (useDatabase) => {
  let world: CallWorld;
  const stores: Store[] = [];
  beforeAll(async () => {
    world = await CallWorld.start({ rules: RULES, env: await useDatabase(), roles: [] });
    // As each process does when it starts.
    await guardAgainstLoss({ workflows: world.mandate.client.workflow, store: world.mandate.store });
    await issueAgentKey(world.mandate.store, 'other');
  });
  afterAll(async () => {
    for (const store of stores) await store.close();
    await world.stop();
  });

  const aCall = (tool = 'ping'): ToolCallInput => ({ session: randomUUID(), tool, input: {} });
  const toAttempt = (call: ToolCallInput): ToolCall => ToolCall.parse({ ...call, attempt: randomUUID() });
  const locate = (): { url: string } | { file: string } => {
    const { config, folder } = world.mandate;
    return config.databaseUrl === undefined ? { file: join(folder, 'mandate.db') } : { url: config.databaseUrl };
  };
  const copyDatabase = async (): Promise<{ restore(): void | Promise<void> }> => {
    const location = locate();
    return 'url' in location ? copyPostgresql(location.url) : backUp(location.file);
  };

  /** Acts as a process that started after the restore, and so has never seen the lost ledger entries. */
  async function restart(client = world.mandate.client): Promise<{ store: Store; calls: Calls }> {
    const store = await openStore(locate());
    stores.push(store);
    const deps = createCallDeps({ ...world.mandate, client, store }, join(world.mandate.folder, 'mandate.rules.yaml'));
    // No worker runs that would open a request.
    return { store, calls: createCalls({ ...deps, openWithinMs: 0 }) };
  }

  async function execute(call: ToolCallInput): Promise<string> {
    const attempt = randomUUID();
    const { id = '', status } = await world.call({ ...call, attempt });
    expect(status).toBe('run');
    await world.report(id, { attempt, outcome: 'happened' });
    const copy = world.mandate.client.activity.getHandle(await getCopyId(id, world.mandate.store));
    await until('the end of the copy', async () => (await copy.describe()).status === 'TERMINATED');
    return id;
  }

  /** Waits until the comparison has found the lost calls, accepts them, and lifts the global stop. */
  async function recover(store: Store, ids: readonly string[]): Promise<void> {
    const workflows = world.mandate.client.workflow;
    await until('the lost calls', async () => {
      await guardAgainstLoss({ workflows, store });
      const lost = await store.recovery.listUnacceptedLostWorkflows();
      return ids.every((id) => lost.some((each) => each.type === 'toolCall' && each.id.endsWith(id)));
    });
    expect(await store.globalStops.getGlobalStop()).toMatchObject({ by: 'mandate' });
    // The first store notices the restore too, and must not stop everything again later.
    await world.mandate.store.recovery.guardLedger();
    await acceptLostWorkflows({ workflows, store, limits: NO_LIMITS });
    const order = { by: 'ana', reason: 'checked' };
    while ((await store.globalStops.getGlobalStop()) !== undefined)
      await store.globalStops.resumeNextStep({ ...order, orderId: randomUUID(), time: new Date().toISOString() });
  }

  it('gives its codes to a claim that 0.5.0 has copied', async () => {
    const { client, store } = world.mandate;
    const { id = '' } = await world.call(aCall());
    const { state, version } = (await store.toolCalls.get(id))!;
    const lostId = randomUUID();
    const { grounds, ...call } = { ...state.draft.call, identity: lostId };
    const draft = { ...state.draft, call, request: { ...state.draft.request, draftId: lostId } };
    const old = { ...state, requestId: lostId, workflowId: `action/${lostId}`, draft };
    await storeCopy({ state: old, version }, createCallDeps(world.mandate));

    await restoreCall(await getCopyId(lostId, store), { workflows: client.workflow, store, limits: NO_LIMITS });

    expect(grounds).toEqual({ code: 'rule_allows' });
    expect((await store.toolCalls.get(lostId))?.state.draft.call.grounds?.code).toBe(grounds?.code);
  });

  it('gives its cause and its votes to a rejection in a result of 0.5.0', async () => {
    const { client, store } = world.mandate;
    const draftId = randomUUID();
    const action = { draftId, requestId: draftId, kind: 'webhook', target: {}, run: 'order', agent: 'packer' };
    const result = { ...action, digest: 'a'.repeat(64), status: 'rejected', error: 'Rejected by ana: too much' };
    const times = { startedMs: Date.now(), endedMs: Date.now() };
    const workflow = { workflowId: `action/${draftId}`, execution: 'lost', input: undefined, result, ...times };

    await tryRecordingActionEnd(workflow, { workflows: client.workflow, store, limits: NO_LIMITS });

    const rejections = [{ by: 'ana', reason: 'too much' }];
    expect((await store.requests.get(draftId))?.state).toMatchObject({
      draft: { errorCause: { code: 'rejected', rejections } },
      question: { approval: { rejections } },
    });
  });

  it('finds lost calls, and restores their outcomes and their budget', async () => {
    const [done, running] = [aCall('mail'), aCall()];
    const backup = await copyDatabase();
    const ids = [await execute(done), (await world.call(running)).id ?? ''];
    await backup.restore();
    const { store } = await restart();
    await recover(store, ids);

    expect(await world.call(done)).toMatchObject({ status: 'done', id: ids[0] });
    expect(await world.call(running)).toMatchObject({ status: 'unknown', id: ids[1] });
    const budget = { name: 'tool mail: calls', amount: 1e6, max: 1e6, seconds: 3_600, text: '' };
    expect(await store.budgets.findExceeded('support', [budget])).toEqual(budget);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it("restores a relayed tool's error without work for an operator, and its retry needs approval", async () => {
    const rules = 'approvers: [ana]\nallow: [{ tool: bank/pay }]';
    const [mcp, input] = [new McpCalls(world, rules), { to: randomUUID() }];
    const backup = await copyDatabase();
    const id = await mcp.end(await mcp.ask('pay', input), toErred('Declined', false), true);
    const copy = world.mandate.client.activity.getHandle(await getCopyId(id, world.mandate.store));
    await until('the end of the copy', async () => (await copy.describe()).status === 'TERMINATED');
    await backup.restore();
    const { store, calls } = await restart();
    await recover(store, [id]);

    const retry = await new McpCalls({ mandate: world.mandate, calls }, rules).ask('pay', input);

    expect(JSON.stringify(retry)).toContain('Waiting');
    expect((await store.unknownCalls.list()).map(({ draftId }) => draftId)).not.toContain(id);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it("restores a relayed tool's error from the result of its workflow", async () => {
    const { client, store } = world.mandate;
    const draftId = randomUUID();
    const action = { draftId, kind: 'tool_call', target: { tool: 'bank/pay' }, run: 'session/one', agent: 'mcp' };
    const result = { ...action, digest: 'a'.repeat(64), status: 'needs_reconciliation', error: 'No', hasErred: true };
    const times = { startedMs: Date.now(), endedMs: Date.now() };
    const workflow = { workflowId: `action/${draftId}`, execution: 'lost', input: undefined, result, ...times };

    expect(await tryRecordingActionEnd(workflow, { workflows: client.workflow, store, limits: NO_LIMITS })).toBe(true);
    expect((await store.unknownCalls.list()).map((each) => each.draftId)).not.toContain(draftId);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('does not run a lost call again before any comparison', async () => {
    const call = aCall();
    const backup = await copyDatabase();
    const id = await execute(call);
    await backup.restore();
    const { store, calls } = await restart();

    expect(await calls.govern('support', toAttempt(call))).toMatchObject({ status: 'unknown', id });
    expect(await calls.govern('support', toAttempt(aCall()))).toMatchObject({ status: 'stopped' });
    await recover(store, [id]);
    expect(await world.call(call)).toMatchObject({ status: 'done' });
  });

  it('does not run again any of several calls that were claimed together and lost', async () => {
    const lost = Array.from({ length: 6 }, () => aCall());
    const backup = await copyDatabase();
    const before = await restart();
    const answers = await Promise.all(lost.map((call) => before.calls.govern('support', toAttempt(call))));
    expect(answers.map(({ status }) => status)).toEqual(lost.map(() => 'run'));
    await backup.restore();
    const { store, calls } = await restart();

    expect(await calls.govern('support', toAttempt(lost[5]!))).toMatchObject({ status: 'unknown' });
    await recover(
      store,
      answers.map(({ id = '' }) => id),
    );
  });

  it('does not use a restored approval again', async () => {
    const call = aCall('other');
    await world.mandate.work(['worker']);
    await castVote(world.client, (await world.call(call)).id ?? '', { by: 'ana', verdict: 'approve' });
    await world.mandate.rest();
    const backup = await copyDatabase();
    const id = await execute(call);
    await backup.restore();
    const { store, calls } = await restart();

    expect(await calls.govern('support', toAttempt(call))).toMatchObject({ status: 'unknown', id });
    await recover(store, [id]);
    expect(await world.call(call)).toMatchObject({ status: 'done' });
  });

  it('starts no call while Temporal is away, and still notices afterwards that one had run', async () => {
    const [lost, fresh] = [aCall(), aCall()];
    const backup = await copyDatabase();
    const id = await execute(lost);
    await backup.restore();
    const connection = Connection.lazy({ address: world.mandate.address });
    const away = await restart(new Client({ connection, namespace: world.mandate.namespace }));
    await connection.close();
    for (const call of [lost, fresh])
      await expect(away.calls.govern('support', toAttempt(call))).rejects.toBeInstanceOf(Error);
    const { store, calls } = await restart();

    expect(await calls.govern('support', toAttempt(fresh))).toMatchObject({ status: 'run' });
    expect(await calls.govern('support', toAttempt(lost))).toMatchObject({ status: 'stopped' });
    await recover(store, [id]);
    expect(await world.call(lost)).toMatchObject({ status: 'done' });
  });

  it("restores the total of each customer's budget", async () => {
    const aCredit = (customer: string, amount: number): ToolCallInput => ({
      ...aCall('credit'),
      input: { amount },
      context: { customer },
    });
    await execute(aCredit('ada', 30));
    const backup = await copyDatabase();
    const ids = [await execute(aCredit('ada', 50)), await execute(aCredit('bob', 10))];
    await backup.restore();
    const { store, calls } = await restart();
    await recover(store, ids);
    const credit = async (customer: string, amount: number): Promise<string> =>
      (await calls.govern('support', toAttempt(aCredit(customer, amount)))).status;

    expect(await credit('ada', 21)).toBe('waiting');
    expect(await credit('bob', 91)).toBe('waiting');
    expect(await credit('ada', 20)).toBe('run');
    expect(await credit('bob', 90)).toBe('run');
  });
});
