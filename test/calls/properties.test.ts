import { randomUUID } from 'node:crypto';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createCall } from '../../src/calls/call.ts';
import type { Call, Entrance } from '../../src/calls/call.ts';
import type { CallDeps } from '../../src/calls/deps.ts';
import { createFrameworkEntrance } from '../../src/calls/entrances/framework.ts';
import { createHookEntrance } from '../../src/calls/entrances/hook.ts';
import { createServerToolEntrance } from '../../src/calls/entrances/mcp.ts';
import { readFacts } from '../../src/calls/facts.ts';
import { remember, takeStep } from '../../src/calls/gate.ts';
import { nextCallStep } from '../../src/calls/next.ts';
import type { CallStep, Progress } from '../../src/calls/next.ts';
import { reportOutcome } from '../../src/calls/report.ts';
import { raiseRuling } from '../../src/calls/ruling.ts';
import type { Ruling } from '../../src/calls/ruling.ts';
import { Wait } from '../../src/calls/wait.ts';
import { loadRulesText } from '../../src/config/agent-rules.ts';
import { ToolCall } from '../../src/contract/call/call.ts';
import type { CallAnswer, ToolCallInput } from '../../src/contract/call/call.ts';
import { Limits } from '../../src/contract/dispatch/limits.ts';
import { decideCall } from '../../src/judge/hook/decide.ts';
import { satisfies } from '../../src/judge/tool-rules.ts';
import type { LoadedRules } from '../../src/judge/rule-set.ts';
import { MinimumApprovalRules } from '../../src/policy/approval/approval-rules.ts';
import { adoptDecision } from '../../src/server/agent-calls/team-call.ts';
import { startMandate } from '../support/mandate.ts';
import type { Mandate } from '../support/mandate.ts';

const seed = 40_417;
const ENTRANCES = ['framework', 'mcp', 'mcp with applied rules', 'hook', 'team hook'] as const;
type EntranceName = (typeof ENTRANCES)[number];
const CONTEXT = { project: '/home/dev/shop', home: '/home/dev', branch: 'cart', isDirty: false };

let mandate: Mandate;
let deps: CallDeps;
beforeAll(async () => {
  mandate = await startMandate({ roles: [], approvalRules: {} });
  const { config, client, store } = mandate;
  deps = { ...config, client, store, trustNamespace: true, limits: { limits: undefined, perAgent: undefined } };
});
afterAll(() => mandate.stop());

// Each of these names the tool `pay` of the server `bank`.
const NAMES = ['pay', 'bank/pay', 'bank/*', 'mcp__bank__pay'];
const aLine = fc.record(
  {
    verdict: fc.constantFrom('allow', 'allow', 'ask', 'deny'),
    tool: fc.constantFrom(...NAMES, '*', 'note'),
    when: fc.constantFrom('input.amount > 50', 'input.amount <= 50', 'input.missing > 0'),
    max: fc.integer({ min: 2, max: 4 }),
    approvers: fc.constantFrom(['ana'], ['ben'], ['ana', 'ben']),
  },
  { requiredKeys: ['verdict', 'tool'] },
);
type Line = typeof aLine extends fc.Arbitrary<infer Value> ? Value : never;
const someLines = fc.uniqueArray(aLine, { maxLength: 4, selector: ({ tool, when }) => `${tool} ${when}` });
const anAmount = fc.constantFrom(10, 90);

/** Returns the rules of a file whose sections are in the order of their first lines. */
function toRules(lines: readonly Line[]): LoadedRules {
  const file: Record<string, object[]> = {};
  for (const { verdict, tool, when, max, approvers } of lines) {
    const budget = verdict === 'allow' && max !== undefined ? { max, per: '1h' } : undefined;
    (file[verdict] ??= []).push({ tool, when, budget, approvers: verdict === 'ask' ? approvers : undefined });
  }
  const loaded = loadRulesText('rules.yaml', JSON.stringify(file));
  expect(loaded.faults).toBeUndefined();
  return loaded;
}

function denyFirst(lines: readonly Line[], line: Line): LoadedRules {
  return toRules([{ ...line, verdict: 'deny' }, ...lines]);
}

function enter(name: EntranceName, agent: string, call: Partial<ToolCallInput>, load: () => LoadedRules): Call {
  const tool = name.endsWith('hook') ? 'mcp__bank__pay' : 'bank/pay';
  const given = ToolCall.parse({ session: 's', tool, input: {}, attempt: randomUUID(), ...call });
  return createCall({ agent, given, entrance: createEntrance(name, agent, given, load), connection: {} }, 'ana');
}

function createEntrance(name: EntranceName, agent: string, given: ToolCall, load: () => LoadedRules): Entrance {
  const { tool, input } = given;
  const loadRules = async (): Promise<LoadedRules> => load();
  const serverTool = { server: 'bank', name: 'pay', isReading: false, folder: mandate.folder };
  const hookCall = { agent, client: 'claude', session: 's', folder: '/shop', repository: 'shop', tool, input } as const;
  const budget = { name: 'laptop', amount: 1, max: 100, seconds: 60, text: '100 calls' };
  const decision = { verdict: 'ask', rule: 'pay', because: 'the laptop has a budget', budget } as const;
  const decide = (): ReturnType<typeof decideCall> =>
    name === 'hook'
      ? decideCall(hookCall, CONTEXT, load().rules)
      : adoptDecision({ ...hookCall, decision, waitSeconds: 0 }, load());
  switch (name) {
    case 'framework':
      return createFrameworkEntrance(given, loadRules);
    case 'mcp':
      return createServerToolEntrance({ folder: mandate.folder, loadRules }, serverTool, input);
    case 'mcp with applied rules': {
      const own = async (): Promise<LoadedRules> => toRules([{ verdict: 'allow', tool: 'pay' }]);
      const session = { folder: mandate.folder, loadRules: own, loadAppliedRules: loadRules };
      return createServerToolEntrance(session, serverTool, input);
    }
    default:
      return createHookEntrance(hookCall, decide(), {}, async () => decide());
  }
}

/** Returns how much a ruling lets run: nothing, with people, within a budget, or everything. */
function rate({ verdict, budget }: Ruling): number {
  return verdict === 'allow' ? (budget === undefined ? 3 : 2) : verdict === 'ask' ? 1 : 0;
}

/** A caller that takes one step at a time, so that others can act between its facts and its step. */
class Caller {
  answer: CallAnswer['status'] | undefined;
  id = '';
  readonly call: Call;
  private readonly deps: CallDeps;
  private progress: Progress = {};
  private step: CallStep | undefined;

  constructor(call: Call, its: CallDeps) {
    this.call = call;
    this.deps = its;
  }

  async advance(nowMs = Date.now()): Promise<void> {
    const { call, step, deps: its } = this;
    this.answer = undefined;
    this.step = step === undefined ? nextCallStep(call, await readFacts(call, this.progress, its), nowMs) : undefined;
    if (step === undefined) return;
    const result =
      step.do === 'wait' ? { status: 'waiting' as const } : await takeStep(step, call, new Wait(call, its), its);
    if (result === 'changed' || !('status' in result)) this.progress = remember(this.progress, step, result);
    else Object.assign(this, { answer: result.status, id: 'id' in result ? result.id : '', progress: {} });
  }

  async finish(): Promise<CallAnswer['status']> {
    while (this.answer === undefined) await this.advance();
    return this.answer;
  }

  async report(outcome: 'happened' | 'failed' | 'unknown'): Promise<void> {
    const { agent, given } = this.call;
    await reportOutcome({ agent, id: this.id, connection: {} }, { attempt: given.attempt, outcome }, this.deps);
  }
}

it.each(ENTRANCES)('%s: a deny line at the top or an approval rule never makes a ruling milder', async (name) => {
  const property = fc.asyncProperty(someLines, aLine, anAmount, async (lines, added, amount) => {
    const judge = async (loaded: LoadedRules, approvalRules = {}): Promise<number> => {
      const { entrance, action } = enter(name, 'support', { input: { amount } }, () => loaded);
      return rate(raiseRuling(await entrance.judge({ amount }), action, MinimumApprovalRules.parse(approvalRules)));
    };
    const rules = toRules(lines);
    const before = await judge(rules);
    const isNamed = added.tool !== 'note';
    const isDenied = isNamed && added.when !== (amount > 50 ? 'input.amount <= 50' : 'input.amount > 50');

    expect(await judge(denyFirst(lines, added))).toBeLessThanOrEqual(isDenied ? 0 : before);
    expect(await judge(rules, { [`tool:${added.tool}`]: {} })).toBe(isNamed ? Math.min(before, 1) : before);
  });
  await fc.assert(property, { seed, numRuns: 100 });
});

it('applied rules keep each restriction of both files', async () => {
  const property = fc.asyncProperty(someLines, someLines, anAmount, async (own, applied, amount) => {
    const judge = (lines: readonly Line[], more?: readonly Line[]): Promise<Ruling> => {
      const { folder } = mandate;
      const session = {
        folder,
        loadRules: async () => toRules(lines),
        loadAppliedRules: async () => more && toRules(more),
      };
      const tool = { server: 'bank', name: 'pay', isReading: false, folder };
      return createServerToolEntrance(session, tool, { amount }).judge({ amount });
    };
    const both = await judge(own, applied);
    const byApplied = await judge(applied);

    for (const alone of [await judge(own), ...(byApplied.line === undefined ? [] : [byApplied])]) {
      const keepsPeople = both.verdict === 'deny' || !alone.terms.approvers || rate(alone) === 3;
      expect(rate(both)).toBeLessThanOrEqual(rate(alone));
      expect(keepsPeople || satisfies(both.terms, alone.terms)).toBe(true);
      expect(both.budget?.max ?? 0).toBeLessThanOrEqual(alone.budget?.max ?? Infinity);
    }
  });
  await fc.assert(property, { seed, numRuns: 250 });
});

const RESTRICTIONS = ['deny line', 'pause of the tool', 'pause of the agent', 'limit', 'approval rule'] as const;

it.each(ENTRANCES)('%s: a restriction holds a call that would run, also after it was approved', async (name) => {
  const cases = fc.record({
    lines: fc.array(
      aLine.filter(({ verdict }) => verdict === 'allow'),
      { maxLength: 1 },
    ),
    restriction: fc.constantFrom(...RESTRICTIONS),
    tool: fc.constantFrom(...NAMES),
    amount: anAmount,
    isApproved: fc.boolean(),
  });
  const property = fc.asyncProperty(cases, async ({ lines: before, restriction, tool, amount, isApproved }) => {
    const agent = `agent-${randomUUID()}`;
    const lines: Line[] = [...before, { verdict: 'allow', tool: '*/pay' }];
    let rules = toRules(lines);
    const cooldown = { seconds: 0, byTool: { [`tool:${tool}`]: 3_600 } };
    const perAgent = Limits.parse({ cooldown, hourlyCap: null, breaker: null, thermal: null });
    let its = restriction === 'limit' ? { ...deps, limits: { limits: undefined, perAgent } } : deps;
    const send = (order: string, more = {}): Caller =>
      new Caller(
        enter(name, agent, { input: { amount, order }, ...more }, () => rules),
        its,
      );
    const first = send('first');
    expect(await first.finish()).toBe('run');
    if (isApproved) expect(await send('second', { attempt: undefined }).finish()).toBe('ready');

    const order = { by: 'ana', reason: 'audit', time: new Date().toISOString() };
    if (restriction === 'deny line') rules = denyFirst(lines, { verdict: 'deny', tool });
    if (restriction === 'pause of the tool') await deps.store.pauses.pause({ scope: 'tool', tool, agent }, order);
    if (restriction === 'pause of the agent') await deps.store.pauses.pause({ scope: 'agent', agent }, order);
    if (restriction === 'limit') await first.report('happened');
    if (restriction === 'approval rule')
      its = { ...deps, approvalRules: MinimumApprovalRules.parse({ [`tool:${tool}`]: {} }) };
    expect(await send('second').finish()).toBe(restriction === 'deny line' ? 'denied' : 'waiting');
  });
  const examples = RESTRICTIONS.map((restriction): [typeof cases extends fc.Arbitrary<infer Case> ? Case : never] => [
    { lines: [], restriction, tool: 'pay', amount: 10, isApproved: true },
  ]);
  await fc.assert(property, { seed, examples, numRuns: 10 });
});

const anEvent = fc.oneof(
  { weight: 14, arbitrary: fc.record({ do: fc.constant('step' as const), caller: fc.nat(2) }) },
  fc.record({ do: fc.constant('step late' as const), caller: fc.nat(2) }),
  fc.record({ do: fc.constantFrom('happened', 'failed', 'unknown'), caller: fc.nat(2) }),
  fc.record({ do: fc.constantFrom('deny', 'allow', 'allow', 'pause', 'resume', 'resume'), caller: fc.constant(0) }),
);

it('no sequence of steps claims an action twice, or repeats a call that may have happened', async () => {
  const events = fc.array(anEvent, { minLength: 30, maxLength: 60 });
  let claims = 0;
  const property = fc.asyncProperty(fc.constantFrom('framework', 'mcp', 'hook'), events, async (name, sequence) => {
    const agent = `agent-${randomUUID()}`;
    let rules = toRules([{ verdict: 'allow', tool: 'pay' }]);
    const callers = [0, 1, 2].map(
      () =>
        new Caller(
          enter(name, agent, {}, () => rules),
          deps,
        ),
    );
    const holders = new Map<string, Caller>();
    const failed = new Set<string>();
    for (const event of sequence) {
      const caller = callers[event.caller] as Caller;
      const order = { by: 'ana', reason: 'audit', time: new Date().toISOString() };
      if (event.do === 'deny' || event.do === 'allow') rules = toRules([{ verdict: event.do, tool: 'pay' }]);
      else if (event.do === 'pause' || event.do === 'resume')
        await deps.store.pauses[event.do]({ scope: 'agent', agent }, order);
      else if (event.do === 'step' || event.do === 'step late')
        await caller.advance(Date.now() + (event.do === 'step' ? 0 : 120_000));
      else {
        await caller.report(event.do);
        if (event.do === 'failed' && holders.get(caller.id) === caller) failed.add(caller.id);
      }
      if (caller.answer !== 'run') continue;
      expect([undefined, caller]).toContain(holders.get(caller.id));
      holders.set(caller.id, caller);
      expect([...holders.keys()].filter((id) => !failed.has(id)).length).toBeLessThanOrEqual(1);
    }
    const entries = await deps.store.ledger.listEntries({ run: `session/${agent}/s`, type: 'effect.claimed' });
    expect(entries.map(({ body }) => body['draftId'])).toEqual([...holders.keys()]);
    claims += entries.length;
  });
  await fc.assert(property, { seed, numRuns: 30 });
  expect(claims).toBeGreaterThan(20);
});
