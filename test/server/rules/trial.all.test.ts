import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { getStoreLocation } from '../../../src/config/config.ts';
import { ToolCall, type CallAnswer } from '../../../src/contract/call/call.ts';
import type { TrialAnswer } from '../../../src/contract/call/trial.ts';
import { Limits } from '../../../src/contract/dispatch/limits.ts';
import { createCalls, type Calls } from '../../../src/integrations/calls/gate.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { createSource, readInto } from '../../../src/rules/source-file.ts';
import { createMandate } from '../../../src/client.ts';
import { listShownRules } from '../../../src/server/rules/rule-sets.ts';
import { tryCall } from '../../../src/server/rules/try-call.ts';
import { savePromotions } from '../../../src/store/agent/trust.ts';
import type { Database } from '../../../src/store/database/database.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { createCallDeps } from '../../support/call-deps.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

// An approval rule names `guarded`, and `slow` has a cooldown.
const TOOLS = ['pay', 'guarded', 'slow'] as const;
const APPROVAL_RULES = MinimumApprovalRules.parse({ 'tool:guarded': {} });
const COOLDOWN = { seconds: 0, byTool: { 'tool:slow': 3_600 } };
const PER_AGENT = Limits.parse({ cooldown: COOLDOWN, hourlyCap: null, breaker: null, thermal: null });

const ENDS = ['left open', 'happened', 'failed', 'unknown', 'approved', 'rejected'] as const;
const ORDERS = ['pause tool', 'pause agent', 'stop', 'revoke', 'demote', 'disable', 'grant', 'gap'] as const;

const aLine = fc.record(
  {
    verdict: fc.constantFrom('allow', 'allow', 'allow', 'ask', 'deny'),
    when: fc.constantFrom('input.amount > 50', 'input.amount <= 50', 'context.isKnown'),
    max: fc.constantFrom(50, 100),
    approvers: fc.constantFrom(['ana'], ['ana', 'ben'], ['group:nobody']),
  },
  { requiredKeys: ['verdict'] },
);
type Line = typeof aLine extends fc.Arbitrary<infer Value> ? Value : never;
const aCall = fc.record(
  {
    amount: fc.constantFrom(10, 90),
    session: fc.constantFrom('one', 'one', 'two'),
    reason: fc.constant('as agreed'),
    key: fc.constant('order 7'),
    isKnown: fc.boolean(),
  },
  { requiredKeys: ['amount', 'session'] },
);
// Budgets and limits only show if an earlier call has run and nothing else is in the way, so such cases are frequent.
const someLines = fc.oneof(
  fc.uniqueArray(aLine, { maxLength: 3, selector: ({ when }) => when }),
  fc.array(
    aLine.map(({ max = 100 }): Line => ({ verdict: 'allow', max })),
    { minLength: 1, maxLength: 1 },
  ),
);
const anEnd = fc.oneof(fc.constantFrom(...ENDS), fc.constant('happened' as const));
const aCase = fc.record({
  tool: fc.constantFrom(...TOOLS),
  lines: someLines,
  earlier: fc.array(fc.record({ call: aCall, end: anEnd }), { maxLength: 3 }),
  orders: fc.oneof(
    fc.uniqueArray(fc.constantFrom(...ORDERS), { minLength: 1, maxLength: 2 }),
    fc.array(fc.constantFrom(...ORDERS), { maxLength: 0 }),
  ),
  call: aCall,
});
type Case = typeof aCase extends fc.Arbitrary<infer Value> ? Value : never;

const CALL = { amount: 90, session: 'one' } as const;
const ALLOWED: Case = { tool: 'pay', lines: [{ verdict: 'allow' }], earlier: [], orders: [], call: CALL };
const ASKED: Case = { ...ALLOWED, lines: [] };
const OTHER_SESSION = [{ call: { ...CALL, session: 'two' }, end: 'happened' }] as const;

/** One case for each cause, so that no seed can miss one. */
const EXAMPLES: readonly (readonly [expected: string, given: Case])[] = [
  ['runs rules', ALLOWED],
  ['asks rules', ASKED],
  ['refused rules', { ...ALLOWED, lines: [{ verdict: 'deny', when: 'context.isKnown' }] }],
  ['asks rules approval_rule', { ...ALLOWED, tool: 'guarded' }],
  ['asks rules over_budget', { ...ALLOWED, lines: [{ verdict: 'allow', max: 100 }], earlier: [...OTHER_SESSION] }],
  [
    'asks rules possible_duplicate',
    { ...ALLOWED, earlier: [{ call: { ...CALL, reason: 'as agreed' }, end: 'happened' }] },
  ],
  ['waits limit', { ...ALLOWED, tool: 'slow', earlier: [...OTHER_SESSION] }],
  ['waits paused', { ...ALLOWED, orders: ['pause tool'] }],
  ['waits paused', { ...ASKED, orders: ['grant', 'pause agent'] }],
  ['waits busy', { ...ALLOWED, earlier: [{ call: CALL, end: 'left open' }] }],
  ['refused stopped', { ...ALLOWED, orders: ['stop'] }],
  ['refused revoked', { ...ALLOWED, orders: ['revoke'] }],
  ['refused out_of_scope', { ...ALLOWED, orders: ['demote'] }],
  ['refused no_key', { ...ALLOWED, orders: ['disable'] }],
  ['runs standing_approval', { ...ASKED, orders: ['grant'] }],
  ['asks gap', { ...ALLOWED, orders: ['gap'] }],
  ['runs approved', { ...ASKED, earlier: [{ call: CALL, end: 'approved' }] }],
  ['asks open_request', { ...ASKED, earlier: [{ call: CALL, end: 'left open' }] }],
  ['refused rejected', { ...ASKED, earlier: [{ call: CALL, end: 'rejected' }] }],
  ['duplicate done', { ...ALLOWED, earlier: [{ call: CALL, end: 'happened' }] }],
  ['duplicate outcome_unknown', { ...ALLOWED, earlier: [{ call: CALL, end: 'unknown' }] }],
  [
    'refused key_taken',
    {
      ...ALLOWED,
      earlier: [{ call: { amount: 10, session: 'two', key: 'order 7' }, end: 'happened' }],
      call: { ...CALL, key: 'order 7' },
    },
  ],
  ['refused cannot_ask', { ...ALLOWED, lines: [{ verdict: 'ask', approvers: ['group:nobody'] }] }],
];

function toRules({ tool, lines }: Case): string {
  const file: Record<string, unknown[]> = { approvers: ['ana'] };
  for (const { verdict, when, max, approvers } of lines) {
    const budget = verdict === 'allow' && max !== undefined ? { sum: 'input.amount', max, per: '1h' } : undefined;
    (file[verdict] ??= []).push({ tool, when, budget, approvers: verdict === 'ask' ? approvers : undefined });
  }
  return withVersion(JSON.stringify(file));
}

function toToolCall(tool: string, { amount, reason, isKnown, session, key }: Case['call']): ToolCall {
  const [input, context] = [{ amount, ...(reason && { reason }) }, isKnown === undefined ? undefined : { isKnown }];
  return ToolCall.parse({ tool, session, key, input, context, attempt: randomUUID() });
}

function toOutcome(answer: CallAnswer): TrialAnswer['outcome'] {
  if (answer.status === 'run') return 'runs';
  if (answer.status === 'waiting') return answer.waitsFor === 'person' ? 'asks' : 'waits';
  return answer.status === 'done' || answer.status === 'unknown' ? 'duplicate' : 'refused';
}

describeOnSharedDatabases('a trial', (useDatabase) => {
  let mandate: Mandate;
  let calls: Calls;
  let database: Database;

  beforeAll(async () => {
    mandate = await startMandate({ roles: ['worker'], approvalRules: APPROVAL_RULES, env: await useDatabase() });
    calls = createCalls({ ...createCallDeps(mandate), limits: { limits: undefined, perAgent: PER_AGENT } });
    database = await openDatabase(getStoreLocation(mandate.config));
  });
  afterAll(async () => {
    await database.close();
    await mandate.stop();
  });

  /** Calls again after `ready`, as the libraries do. They would also wait for the tool's turn. */
  async function send(agent: string, call: ToolCall): Promise<CallAnswer> {
    await database.write((tx) => tx.deleteFrom('tool_turns').execute());
    const answer = await calls.govern(agent, call);
    return answer.status === 'ready' ? send(agent, call) : answer;
  }

  async function makeEarlierCall(agent: string, call: ToolCall, end: (typeof ENDS)[number]): Promise<void> {
    const answer = await send(agent, call);
    const { id = '' } = answer;
    if (answer.status === 'run' && (end === 'happened' || end === 'failed' || end === 'unknown'))
      await calls.report(agent, id, { attempt: call.attempt, outcome: end });
    if (toOutcome(answer) !== 'asks' || (end !== 'approved' && end !== 'rejected')) return;
    await castVote(createMandate(mandate.client), id, {
      by: 'ana',
      reason: 'checked',
      verdict: end === 'approved' ? 'approve' : 'reject',
    });
    await until('the decision', async () => (await mandate.store.requests.get(id))?.state.draft?.status !== 'pending');
  }

  function giveOrder(order: (typeof ORDERS)[number], agent: string, tool: string): Promise<unknown> {
    const { store } = mandate;
    const signed = { orderId: randomUUID(), by: 'ana', reason: 'an audit', time: new Date().toISOString() };
    switch (order) {
      case 'pause tool':
        return store.pauses.pause({ scope: 'tool', tool, agent }, signed);
      case 'pause agent':
        return store.pauses.pause({ scope: 'agent', agent }, signed);
      case 'stop':
        return store.globalStops.stopEverything(signed);
      case 'revoke':
        return store.trust.setRevoked({ ...signed, agent, order: 'revoke' });
      case 'demote':
        return database.write((tx) =>
          savePromotions(tx, [{ agent, tier: 'T0', since: signed.time, by: ['ana'], reason: '' }]),
        );
      case 'disable':
        return store.principals.update(agent, { active: false }, signed);
      case 'grant':
        return grantIn(store, aMandate({}, { kinds: ['tool_call'], targets: [{ tool }], agents: [agent] }));
      case 'gap': {
        const gap = { id: randomUUID(), since: signed.time, until: signed.time, status: 'open' } as const;
        return database.write((tx) => tx.insertInto('gaps').values(gap).execute());
      }
    }
  }

  async function liftGlobalOrders(): Promise<void> {
    const { gaps, globalStops } = mandate.store;
    const signed = { by: 'ana', reason: 'done', time: new Date().toISOString() };
    await gaps.close(signed);
    while ((await globalStops.getGlobalStop()) !== undefined)
      await globalStops.resumeNextStep({ ...signed, orderId: randomUUID() });
  }

  async function addAgent(given: Case) {
    const { store, folder } = mandate;
    const agent = `agent-${randomUUID()}`;
    const file = join(folder, `${agent}.yaml`);
    await issueAgentKey(store, agent);
    writeFileSync(file, toRules(given));
    await store.rules.save(readInto(createSource(agent, 'applied', file), file), { by: 'ana' });
    return { agent, shown: (await listShownRules({ store })).find(({ id }) => id === agent)! };
  }

  /** Sets a case up for a new agent, tries its call, and expects the same of the real one. */
  async function compare(given: Case): Promise<TrialAnswer> {
    const [{ store }, { tool }] = [mandate, given];
    const { agent, shown } = await addAgent(given);
    for (const { call, end } of given.earlier) await makeEarlierCall(agent, toToolCall(tool, call), end);
    try {
      for (const order of given.orders) await giveOrder(order, agent, tool);
      const call = toToolCall(tool, given.call);
      const { session, key = '', input, context } = call;
      const typed = { tool, session, key, input: JSON.stringify(input), facts: JSON.stringify(context) ?? '' };

      const tried = await tryCall(shown, typed, { calls, store }, false);

      const answer = ('answer' in tried ? tried.answer : undefined)!;
      // The API refuses the key of a disabled agent before the gate sees its call.
      const real = given.orders.includes('disable') ? undefined : await send(agent, call);
      const { question } = (await store.requests.get(real?.id ?? ''))?.state ?? {};
      const outcome = real === undefined ? 'refused' : toOutcome(real);
      const approvers = outcome === 'asks' ? question?.approval.approvers.map(({ id }) => id) : undefined;
      expect({ outcome: answer.outcome, approvers: answer.approvers }).toEqual({ outcome, approvers });
      return answer;
    } finally {
      await liftGlobalOrders();
    }
  }

  it.each(EXAMPLES)('agrees with the real call: %s', async (expected, given) => {
    const { outcome, cause, grounds } = await compare(given);

    expect(`${outcome} ${cause} ${grounds?.code}`).toMatch(new RegExp(`^${expected}`));
  });

  it('takes nothing from real calls that arrive at the same time, not even from identical ones', async () => {
    const { agent, shown } = await addAgent({ ...ALLOWED, lines: [{ verdict: 'allow', max: 50 }] });
    const sessions = Array.from({ length: 8 }, (_, index) => `chat-${index}`);
    const tryIn = (session: string) =>
      tryCall(
        shown,
        { tool: 'pay', session, input: '{"amount": 10}', facts: '' },
        { calls, store: mandate.store },
        false,
      );
    const payIn = (session: string) => calls.govern(agent, { ...toToolCall('pay', { ...CALL, amount: 10 }), session });

    const pairs = await Promise.all(sessions.map((session) => Promise.all([tryIn(session), payIn(session)])));

    const outcomes = pairs.map(([, real]) => toOutcome(real));
    expect(outcomes.toSorted()).toEqual([...Array(3).fill('asks'), ...Array(5).fill('runs')]);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('gives the answer of the real call for any rules, state and call', async () => {
    const outcomes = new Set<string>();
    const property = fc.asyncProperty(aCase, async (given) => void outcomes.add((await compare(given)).outcome));

    await fc.assert(property, { numRuns: 50, endOnFailure: true });

    expect([...outcomes]).toEqual(expect.arrayContaining(['runs', 'asks', 'refused']));
  });
});
