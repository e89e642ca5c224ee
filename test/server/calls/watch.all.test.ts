import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WatchAnswer } from '../../../src/contract/call/call.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';

const RULES = `
approvers: [ana]
deny: [{ tool: cancel, when: context.shipped }]
allow:
  - { tool: refund, budget: { sum: input.amount, max: 100, per: 24h } }
  - { tool: note, irreversible: false }
  - { tool: wire, irreversible: false }
  - { tool: cancel }
`;

describeOnSharedDatabases('watched calls', (useDatabase) => {
  let world: CallWorld;
  beforeAll(async () => {
    const approvalRules = MinimumApprovalRules.parse({ 'tool:wire': { approvers: [{ id: 'cfo' }] } });
    world = await CallWorld.start({ rules: RULES, approvalRules, env: await useDatabase() });
  });
  afterAll(() => world.stop());

  async function watch(...calls: object[]): Promise<string[]> {
    const [session, answers] = [randomUUID(), [] as string[]];
    for (const call of calls) {
      const body = { session, input: {}, attempt: randomUUID(), outcome: 'happened', ...call };
      answers.push(WatchAnswer.parse(await (await world.post('/calls/watched', body)).json()).would);
    }
    return answers;
  }

  it('records each call once with its facts and verdict, and asks nobody', async () => {
    const { store } = world.mandate;
    const denied = { tool: 'cancel', context: { shipped: true }, attempt: randomUUID() };
    const calls = [denied, denied, { tool: 'other' }, { tool: 'wire' }, { tool: 'note', contextFailed: true }];

    expect(await watch(...calls)).toEqual(['deny', 'deny', 'ask', 'ask', 'fail']);
    const logged = await store.callLog.list({ from: '', limit: 10 });
    expect(logged.sort((a, b) => a.tool.localeCompare(b.tool))).toMatchObject([
      { tool: 'cancel', context: { shipped: true }, verdict: 'deny', line: 3, isWatched: true },
      { tool: 'other', verdict: 'ask' },
      { tool: 'wire', verdict: 'allow' },
    ]);
    expect(await world.client.inbox()).toEqual([]);
    expect(await world.client.unknowns()).toEqual([]);
    expect((await store.roster.get('support', Date.now())).activity.watched).toEqual({
      lastAt: expect.any(String),
      would: { allow: 0, ask: 2, deny: 1, repeat: 0, fail: 1 },
    });
  });

  it('foresees the repeats that would not have run', async () => {
    const cancel = { tool: 'cancel', context: { shipped: false } };

    expect(await watch({ ...cancel, outcome: 'failed' }, cancel, cancel)).toEqual(['allow', 'allow', 'repeat']);
    expect(await watch({ ...cancel, outcome: 'unknown' }, { ...cancel, repeatable: true })).toEqual([
      'allow',
      'repeat',
    ]);
    expect(await watch(cancel, { ...cancel, repeatable: 'ask' })).toEqual(['allow', 'ask']);
    expect(await watch({ tool: 'note', outcome: 'unknown' }, { tool: 'note' })).toEqual(['allow', 'allow']);
  });

  it('foresees a spent budget, and leaves it and the arguments to governed calls', async () => {
    const session = randomUUID();
    const refund = (amount: number) => ({ session, tool: 'refund', input: { amount } });

    expect(await watch(refund(90), refund(20), refund(10))).toEqual(['allow', 'ask', 'allow']);
    expect(await world.call(refund(90))).toMatchObject({ status: 'run' });
  });

  it.each([
    ['happened', { context: { shipped: false } }, 'conflict'],
    ['happened', { context: { shipped: true } }, 'denied'],
    ['happened', { repeatable: 'ask' }, 'waiting'],
    ['happened', { repeatable: true }, 'run'],
    ['happened', { key: 'another order' }, 'run'],
    ['unknown', {}, 'waiting'],
    ['failed', {}, 'run'],
  ] as const)('counts for its key, even if it would be denied: after %s, %j gets %s', async (outcome, more, status) => {
    const call = { tool: 'cancel', key: randomUUID(), input: {}, context: { shipped: false } };
    expect(await watch({ ...call, outcome, context: { shipped: true } })).toEqual(['deny']);

    expect(await world.call({ ...call, session: randomUUID(), ...more })).toMatchObject({ status });
  });

  it('refuses a report without a key or an outcome', async () => {
    const call = { session: 's', tool: 'note', input: {}, attempt: randomUUID() };

    expect((await world.post('/calls/watched', { ...call, outcome: 'happened' }, { key: '' })).status).toBe(401);
    expect((await world.post('/calls/watched', call)).status).toBe(400);
  });
});
