import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { CallAnswer, ToolCallInput } from '../../../src/contract/call/call.ts';
import { actionWorkflowId } from '../../../src/contract/ids.ts';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { until } from '../../support/until.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: refund, when: input.amount > 5000 }
allow:
  - tool: ping
  - tool: refund
    when: input.amount <= 100
    budget: { sum: input.amount, max: 500, per: 24h }
  - { tool: mail, budget: { max: 1, per: 1h } }
ask:
  - { tool: refund, when: input.amount > 1000, approvers: [ana, ben], quorum: 2 }
  - { tool: refund, editable: [amount], deadline: 4h }
`;

describeOnSharedDatabases('tool calls', (useDatabase) => {
  let world: CallWorld;
  beforeAll(async () => {
    world = await CallWorld.start({ rules: RULES, env: await useDatabase() });
  });
  afterAll(() => world.stop());

  const aCall = (tool: string, input: JsonObject = {}): ToolCallInput => ({ session: randomUUID(), tool, input });
  const idOf = ({ id = '' }: CallAnswer): string => id;
  const approve = (id: string, more: object = {}): Promise<void> =>
    castVote(world.client, id, { by: 'ana', verdict: 'approve', ...more });
  const settle = (id: string, outcome: 'happened' | 'did_not_happen'): Promise<unknown> =>
    until(
      'the settlement',
      async () => (await world.client.reconcile(id, { by: 'ana', outcome })).outcome === 'accepted',
    );
  const recorded = ({ session }: ToolCallInput): Promise<string[]> =>
    world.mandate.recorded(`session/support/${session}`);
  const workflowOf = (id: string) => world.mandate.client.workflow.getHandle(actionWorkflowId(id));

  /** Acts like a client: executes the tool if it may, and reports. Returns the first answer. */
  async function execute(call: ToolCallInput, result: Json = 'ok'): Promise<CallAnswer> {
    const attempt = randomUUID();
    const answer = await world.call({ ...call, attempt });
    if (answer.status === 'run') await world.report(answer.id, { attempt, outcome: 'happened', result });
    return answer;
  }

  it('runs an allowed call without a workflow, and gives a duplicate call its result', async () => {
    const call = { ...aCall('ping', { n: 1 }), callId: 'a' };
    const { id = '', status } = await execute(call, { pong: 1 });

    expect(status).toBe('run');
    expect(await execute(call)).toMatchObject({ status: 'done', id, result: { pong: 1 }, isReplay: true });
    expect(await execute({ ...call, callId: 'b' })).toMatchObject({ status: 'done', id, isReplay: false });
    expect(await recorded(call)).toEqual(['draft.created', 'effect.claimed', 'call.allowed', 'effect.settled']);
    expect(await world.client.draft(id)).toMatchObject({ status: 'completed', receipt: { result: { pong: 1 } } });
    expect(await world.client.agentSession(`support/${call.session}`)).toMatchObject({
      allowed: 1,
      calls: [{ result: 'allowed', call: 'ping(n: 1)', rule: 'ping', draftStatus: 'completed', output: '{"pong":1}' }],
    });
    await expect(workflowOf(id).describe()).rejects.toThrow('not found');
  });

  it('runs twenty duplicate calls once, and gives each the result', async () => {
    const call = { ...aCall('ping'), waitSeconds: 50 };
    const answers = await Promise.all(Array.from({ length: 20 }, () => execute(call)));

    expect(answers.filter(({ status }) => status === 'run')).toHaveLength(1);
    expect(answers.filter((answer) => answer.status === 'done' && answer.result === 'ok')).toHaveLength(19);
  });

  it('runs a repeatable call once for each call id', async () => {
    const call = { ...aCall('ping'), repeatable: true };
    const answers = await Promise.all(['a', 'b'].map((callId) => execute({ ...call, callId }, callId)));

    expect(answers.map(({ status }) => status)).toEqual(['run', 'run']);
    expect(await execute({ ...call, callId: 'a' })).toMatchObject({ status: 'done', result: 'a' });
    expect(await execute(call)).toMatchObject({ status: 'run' });
  });

  it('identifies a call by its key across sessions, and refuses other arguments', async () => {
    const key = randomUUID();
    const { id } = await execute({ ...aCall('ping', { n: 1 }), key });

    expect(await execute({ ...aCall('ping', { n: 1 }), key })).toMatchObject({ status: 'done', id });
    expect(await execute({ ...aCall('ping', { n: 2 }), key })).toMatchObject({ status: 'conflict', id });
  });

  it('lets five of ten refunds of 90 run, and asks about the others', async () => {
    const calls = Array.from({ length: 10 }, (_, order) => aCall('refund', { order, amount: 90 }));
    const answers = await Promise.all(calls.map((call) => execute(call)));
    const asked = answers.filter(({ status }) => status === 'waiting');

    expect(answers.filter(({ status }) => status === 'run')).toHaveLength(5);
    expect(asked).toHaveLength(5);
    const { context } = await until('the request', () =>
      world.client.request(asked[0]?.id ?? '').catch(() => undefined),
    );
    expect(context['because']).toBe('the call exceeds the budget of 500 of input.amount per 24h');
    expect(await execute(aCall('refund', { amount: 50 }))).toMatchObject({ status: 'run' });
    expect(await world.call({ ...aCall('refund', { amount: 1 }), attempt: undefined })).toMatchObject({
      status: 'waiting',
    });
  });

  it('returns the amount of a failed call to its budget, and starts anew only for a new attempt', async () => {
    const [call, attempt] = [{ ...aCall('mail'), callId: 'a' }, randomUUID()];
    const id = idOf(await world.call({ ...call, attempt }));
    await world.report(id, { attempt, outcome: 'failed', error: 'no such address' });

    expect(await world.call({ ...call, attempt })).toMatchObject({
      status: 'failed',
      message: expect.stringContaining('no such address'),
    });
    expect(await execute(call)).toMatchObject({ status: 'run' });
    expect(await execute(aCall('mail'))).toMatchObject({ status: 'waiting' });
  });

  it('denies an amount that is text, and asks about a negative one', async () => {
    const denied = aCall('refund', { amount: '5' });

    expect(await execute(denied)).toMatchObject({ status: 'denied', message: expect.stringContaining('evaluated') });
    expect(await recorded(denied)).toEqual(['call.denied']);
    expect(await execute(aCall('refund', { amount: -5 }))).toMatchObject({ status: 'waiting' });
  });

  it('refuses edits that another line would judge, and runs the call with an allowed edit', async () => {
    const call = aCall('refund', { order: 'A', amount: 200 });
    const id = idOf(await execute(call));

    for (const amount of [2000, 9000])
      expect(await world.client.decide(id, { by: 'ana', verdict: 'approve', edits: { amount } })).toMatchObject({
        outcome: 'Invalid',
      });
    expect(await execute(call)).toMatchObject({ status: 'waiting', id });
    await approve(id, { edits: { amount: 150 } });
    expect(await world.call({ ...call, attempt: undefined })).toEqual({ status: 'ready', id, edits: { amount: 150 } });
    expect(await execute(call)).toMatchObject({ status: 'run', id, edits: { amount: 150 } });
    expect(await execute(call)).toMatchObject({ status: 'done', edits: { amount: 150 } });
    expect(await workflowOf(id).result()).toMatchObject({ status: 'completed' });
  });

  it('waits for the quorum of its line, and runs in the waiting request', async () => {
    const call = aCall('refund', { amount: 2000 });
    const id = idOf(await execute(call));
    await approve(id);
    expect(await execute(call)).toMatchObject({ status: 'waiting' });

    const waiting = execute({ ...call, waitSeconds: 50 });
    await world.mandate.client.workflow.getHandle(actionWorkflowId(id)).signal('approve', { by: 'ben' });
    expect(await waiting).toMatchObject({ status: 'run', id });
  });

  it('tells the reason of a rejection until the person lifts it', async () => {
    const call = aCall('other');
    const id = idOf(await execute(call));
    await castVote(world.client, id, { by: 'ana', verdict: 'reject', reason: 'wrong customer' });

    expect(await execute(call)).toMatchObject({
      status: 'rejected',
      message: expect.stringContaining('wrong customer'),
    });
    await world.client.askAgain(id, { by: 'ana' });
    expect(await execute(call)).toMatchObject({ status: 'waiting', id: expect.not.stringContaining(id) });
  });

  it('claims nothing for a caller that has gone, and keeps the approval', async () => {
    const [call, gone] = [aCall('other'), new AbortController()];
    const id = idOf(await execute(call));
    const waiting = world.call({ ...call, waitSeconds: 50 }, gone.signal).catch(() => 'gone');
    const isWaiting = async (): Promise<boolean> =>
      (await world.client.inbox()).some(({ requestId, waitsUntil }) => requestId === id && waitsUntil !== undefined);
    await until('the wait', isWaiting);
    gone.abort();
    await waiting;
    await until('the end of the wait', async () => !(await isWaiting()));
    await approve(id);

    expect(await world.mandate.store.claims.get(id)).toBeUndefined();
    expect(await execute(call)).toMatchObject({ status: 'run', id });
  });

  it('gives the claim again to its attempt only', async () => {
    const call = { ...aCall('ping'), attempt: randomUUID() };
    const id = idOf(await world.call(call));

    expect(await world.call(call)).toMatchObject({ status: 'run', id });
    expect(await world.call({ ...call, attempt: randomUUID() })).toMatchObject({ status: 'waiting', id });
    for (const outcome of ['happened', 'failed', 'unknown'] as const)
      expect(await world.report(id, { attempt: randomUUID(), outcome })).toMatchObject({ status: 'refused' });
    const key = await issueAgentKey(world.mandate.store, 'stranger');
    const foreign = await world.post(`/calls/${id}/outcome`, { attempt: call.attempt, outcome: 'failed' }, { key });
    expect(await foreign.json()).toMatchObject({ status: 'refused' });
  });

  it('marks a call without a report as unknown, and records a report after its settlement', async () => {
    const call = { ...aCall('ping'), timeoutSeconds: 1, attempt: randomUUID() };
    const id = idOf(await world.call(call));
    await until('the unknown outcome', async () =>
      (await world.client.unknowns()).some(({ draftId }) => draftId === id),
    );
    expect(await execute(call)).toMatchObject({ status: 'unknown', id });

    await settle(id, 'did_not_happen');
    expect(await execute(call)).toMatchObject({ status: 'run', id: expect.not.stringContaining(id) });
    await world.report(id, { attempt: call.attempt, outcome: 'happened', result: 1 });
    expect((await recorded(call)).at(-1)).toBe('effect.late_truth');
  });

  it.each([
    [
      'a late report',
      (id: string, attempt: string) => world.report(id, { attempt, outcome: 'happened', result: 7 }),
      { result: 7 },
    ],
    ['a look-up', (id: string) => world.report(id, { outcome: 'happened', result: 8 }), { result: 8 }],
    [
      'a person',
      (id: string) => settle(id, 'happened'),
      { message: expect.stringContaining('A person (ana) has confirmed that it took effect.') },
    ],
  ])('lets %s settle an unknown outcome', async (_who, report, answer) => {
    const call = { ...aCall('ping'), repeatable: true, callId: 'a', attempt: randomUUID() };
    const id = idOf(await world.call(call));
    await world.report(id, { attempt: call.attempt, outcome: 'unknown', error: 'socket hang up' });
    expect(await execute({ ...call, callId: 'b' })).toMatchObject({ status: 'unknown', id });

    await report(id, call.attempt);
    expect(await execute(call)).toMatchObject(answer);
    expect(await workflowOf(id).result()).toMatchObject({ status: 'completed' });
  });

  it('continues a wait and an effect after a restart', async () => {
    const [asked, running] = [aCall('other'), { ...aCall('ping'), attempt: randomUUID() }];
    const [askedId, runningId] = [idOf(await execute(asked)), idOf(await world.call(running))];
    await Promise.all([world.stopServer(), world.mandate.rest()]);
    await Promise.all([world.startServer(), world.mandate.work(['worker'])]);

    await world.report(runningId, { attempt: running.attempt, outcome: 'happened', result: 'paid' });
    expect(await execute(running)).toMatchObject({ status: 'done', result: 'paid' });
    await approve(askedId);
    expect(await execute(asked)).toMatchObject({ status: 'run', id: askedId });
  });

  it('holds an approved call during a global stop, and runs it once afterwards', async () => {
    const call = aCall('other');
    const id = idOf(await execute(call));
    await approve(id);
    await world.client.orderAll({ by: 'ana', order: 'stop', reason: 'a drill' });

    expect(await execute(call)).toMatchObject({ status: 'stopped', message: expect.stringContaining('a drill') });
    expect(await execute(aCall('ping'))).toMatchObject({ status: 'stopped' });
    for (let step = 0; step < 3; step += 1) await world.client.orderAll({ by: 'ana', order: 'start', reason: 'over' });
    expect((await execute(call)).status).toBe('run');
    expect((await execute(call)).status).toBe('done');
  });

  it('holds an allowed call while its agent is paused', async () => {
    const [call, agent] = [aCall('ping'), { scope: 'agent', agent: 'support' } as const];
    const order = { by: 'ana', reason: 'a drill', time: new Date().toISOString() };
    await world.mandate.store.pauses.pause(agent, order);
    const held = await execute(call);
    await world.mandate.store.pauses.resume(agent, order);

    expect(held).toMatchObject({ status: 'waiting', message: expect.stringContaining('a drill') });
    expect(await execute(call)).toMatchObject({ status: 'run', id: held.id });
  });

  it('stops the calls of a revoked session', async () => {
    const call = aCall('ping');
    await execute(call);
    await world.client.orderAgent({ by: 'ana', agent: `support/${call.session}`, order: 'revoke', reason: 'it loops' });

    expect(await execute({ ...call, input: { n: 2 } })).toMatchObject({ status: 'stopped' });
    expect(await execute(aCall('ping'))).toMatchObject({ status: 'run' });
  });

  it('asks about an unclaimed call whose allow line is gone', async () => {
    const call = aCall('ping');
    const { id, status } = await world.call({ ...call, attempt: undefined });
    world.writeRules('approvers: [ana]');
    const answer = await execute(call);
    world.writeRules(RULES);

    expect(status).toBe('ready');
    expect(answer).toMatchObject({ status: 'waiting', id });
  });

  it('returns a result of 12 MB whole, and keeps it out of the ledger', async () => {
    const [call, result] = [aCall('ping'), 'x'.repeat(12 * 1024 * 1024)];
    const id = idOf(await execute(call, result));
    const again = await execute(call);

    expect(again.status === 'done' && again.result === result).toBe(true);
    expect((await world.client.draft(id)).receipt).toEqual({
      resultDigest: expect.any(String),
      size: result.length + 2,
    });
  });

  it('stores no result with store: false', async () => {
    const call = { ...aCall('ping'), store: false };
    const id = idOf(await execute(call, 'private'));

    expect(await execute(call)).toEqual({
      status: 'done',
      id,
      at: expect.any(String),
      isReplay: false,
      message: expect.any(String),
    });
    expect((await world.client.draft(id)).receipt).toEqual({});
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });
});
