import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { createCall } from '../../../src/integrations/calls/call.ts';
import { createFrameworkEntrance } from '../../../src/integrations/calls/entrances/framework.ts';
import { claimCall } from '../../../src/integrations/calls/claim.ts';
import { findCall } from '../../../src/integrations/calls/report.ts';
import { groupUnknowns } from '../../../src/policy/call/unknown-groups.ts';
import { ToolCall, type CallAnswer, type CallOutcome, type ToolCallInput } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { findActionReversibility, mayBeIrreversible } from '../../../src/policy/approval/request-undo.ts';
import { createCallDeps } from '../../support/call-deps.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { until } from '../../support/until.ts';

const RULES = `
approvers: [ana]
allow:
  - { tool: refund, when: input.amount <= 100 }
  - { tool: book }
  - { tool: note, irreversible: false }
ask:
  - { tool: refund, when: input.amount > 1000, irreversible: true }
  - { tool: refund, editable: [amount] }
  - { tool: tag, irreversible: false }
  - { tool: wipe, irreversible: true }
`;

describeOnSharedDatabases('errors and repeats of calls', (useDatabase) => {
  let world: CallWorld;
  beforeAll(async () => {
    world = await CallWorld.start({ env: await useDatabase() });
  });
  beforeEach(() => world.writeRules(RULES));
  afterAll(() => world.stop());

  const aCall = (tool: string, input: JsonObject = {}): ToolCallInput => ({ session: randomUUID(), tool, input });
  const [HIGH, LOW] = [{ amount: 200 }, { amount: 80 }];

  async function execute(call: ToolCallInput, outcome: CallOutcome = { outcome: 'happened' }): Promise<CallAnswer> {
    const attempt = randomUUID();
    const answer = await world.call({ ...call, attempt });
    if (answer.status === 'run') await world.report(answer.id, { result: answer.id, ...outcome, attempt });
    return answer;
  }

  async function lower(call: ToolCallInput): Promise<string> {
    const { id = '' } = await world.call(call);
    await castVote(world.client, id, { by: 'ana', verdict: 'approve', edits: LOW });
    return id;
  }

  const deny = (id: string): Promise<unknown> =>
    until('the settlement', async () => {
      return (await world.client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' })).outcome === 'accepted';
    });

  it('does not run the arguments again that an approver has chosen', async () => {
    const call = aCall('refund', HIGH);
    const id = await lower(call);
    await execute(call);

    const answer = await world.call({ ...call, input: LOW });
    expect(answer).toMatchObject({ status: 'done', id, result: id });
    expect(answer).not.toHaveProperty('edits');
    expect(await world.call({ ...call, input: LOW, repeatable: 'ask' })).toMatchObject({ status: 'waiting' });
  });

  it('does not run an edit into arguments that have run', async () => {
    const call = aCall('refund', HIGH);
    await lower(call);
    const { id } = await execute({ ...call, input: LOW });

    expect(await world.call(call)).toMatchObject({ status: 'done', id, edits: LOW });
  });

  it('refuses the claim of an edit if a duplicate call has claimed since it was checked', async () => {
    const given = ToolCall.parse({ ...aCall('refund', HIGH), attempt: randomUUID() });
    const approved = await findCall('support', await lower(given), world.mandate.store);
    const entrance = createFrameworkEntrance(given, () => world.calls.loadRules('support'));
    const call = createCall({ agent: 'support', given, entrance, connection: {} }, []);
    await execute({ ...given, input: LOW });

    const deps = createCallDeps(world.mandate);
    expect(approved && (await claimCall(call, approved, await entrance.judge(LOW), deps))).toBe('changed');
  });

  it('blocks the edited arguments while their outcome is unknown, and frees them after a failure', async () => {
    const call = aCall('refund', HIGH);
    const id = await lower(call);
    await execute(call, { outcome: 'unknown', error: 'reset' });

    expect(await world.call({ ...call, input: LOW, repeatable: true })).toMatchObject({ status: 'unknown', id });
    await deny(id);
    expect(await world.call({ ...call, input: LOW })).toMatchObject({ status: 'run' });
  });

  it.each([false, true])('runs a reused call id after nothing happened (repeatable: %s)', async (repeatable) => {
    const call = { ...aCall('book'), callId: 'call_0', repeatable };
    await execute(call, { outcome: 'failed', error: 'full' });

    expect(await execute(call)).toMatchObject({ status: 'run' });
    expect(await execute(call)).toMatchObject({ status: 'done', isReplay: true });
  });

  it('tells a reused call id once that its request was cancelled', async () => {
    const call = { ...aCall('other'), callId: 'call_0' };
    const { id = '' } = await world.call(call);
    await world.mandate.client.workflow.getHandle(`action/${id}`).cancel();
    await until('the end', async () => (await world.client.draft(id)).status === 'cancelled');

    expect(await world.call({ ...call, attempt: undefined })).toMatchObject({ status: 'failed', id });
    expect(await world.call(call)).toMatchObject({ status: 'failed', id });
    expect(await world.call(call)).toMatchObject({ status: 'waiting' });
  });

  it('asks whether an action happened once it blocks an agent, and groups the others', async () => {
    const { unknownCalls } = world.mandate.store;
    const call = { ...aCall('book'), callId: 'call_0' };
    const fail = async (error: string, each = aCall('book')): Promise<string> =>
      (await execute(each, { outcome: 'unknown', error })).id ?? '';
    const id = await fail('not enough balance', call);
    const ids = [await fail('order #W100 not found'), await fail('order #W200 not found')];
    await fail('HTTP 400');
    await fail('HTTP 504');
    expect(await unknownCalls.listBlocking()).toEqual([]);

    const message = expect.stringMatching(/not enough balance\. It will not be repeated/);
    expect(await world.call(call)).toEqual({ status: 'unknown', id, error: 'not enough balance', message });
    expect(await unknownCalls.listBlocking()).toMatchObject([{ id, tool: 'book', error: 'not enough balance' }]);
    expect((await world.client.unknowns())[0]).toMatchObject({ draftId: id, blockedAt: expect.any(String) });
    expect(groupUnknowns(await unknownCalls.list())).toMatchObject([
      { error: 'order … not found', advice: expect.stringContaining('nothingHappened') },
      { ids: { length: 1 } },
      { ids: { length: 1 } },
    ]);
    expect(new Set(groupUnknowns(await unknownCalls.list())[0]?.ids)).toEqual(new Set(ids));

    await deny(id);
    expect(await world.call(call)).toMatchObject({ status: 'run' });
    expect(await unknownCalls.listBlocking()).toEqual([]);
  });

  it('asks about each repetition, also after one that failed', async () => {
    const call = { ...aCall('book'), repeatable: 'ask' } as const;
    const first = await execute({ ...call, callId: 'a' });
    expect(first).toMatchObject({ status: 'run' });
    expect(await execute({ ...call, callId: 'a' })).toMatchObject({ status: 'done', id: first.id });

    const { id = '' } = await execute({ ...call, callId: 'b' });
    expect((await world.client.request(id)).context['concern']).toContain('already executed');
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
    expect(await execute({ ...call, callId: 'b' }, { outcome: 'failed' })).toMatchObject({ status: 'run', id });
    expect(await execute({ ...call, callId: 'c' })).toMatchObject({ status: 'waiting' });
  });

  it.each([
    ['wipe', true, 'no', true],
    ['other', false, undefined, true],
    ['tag', false, 'yes', false],
  ])('marks the request of %s as its line says', async (tool, irreversible, undo, needsTrustedPhone) => {
    const item = await world.client.request((await world.call(aCall(tool))).id ?? '');

    expect(item.irreversible).toEqual(irreversible);
    expect(findActionReversibility(item)?.possible).toEqual(undo);
    expect(mayBeIrreversible(item)).toBe(needsTrustedPhone);
  });

  it('tells the caller if a line declares its tool reversible', async () => {
    expect(await execute(aCall('note'))).toMatchObject({ status: 'run', reversible: true });
    expect(await execute(aCall('book'))).not.toHaveProperty('reversible');
  });

  it('asks again about an edit into irreversible arguments', async () => {
    const [call, edits] = [aCall('refund', HIGH), { amount: 5_000 }];
    const { id: first = '' } = await world.call(call);
    await castVote(world.client, first, { by: 'ana', verdict: 'approve', edits });

    const { id = '', status } = await world.call(call);
    expect(status).toBe('waiting');
    expect(await world.client.request(id)).toMatchObject({ irreversible: true, action: { payload: edits } });
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
    expect(await execute(call)).toMatchObject({ status: 'run', id, edits });
  });

  it('asks again if an approved call has become irreversible', async () => {
    const call = aCall('tag');
    const { id = '' } = await world.call(call);
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
    world.writeRules(RULES.replace('tag, irreversible: false', 'tag, irreversible: true'));

    const again = await world.call(call);
    expect(await world.client.request(again.id ?? '')).toMatchObject({ status: 'pending', irreversible: true });
  });
});
