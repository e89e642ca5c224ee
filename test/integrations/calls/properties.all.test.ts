import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { needsGate } from '../../../src/integrations/calls/hook/ask-people.ts';
import { createCall, type Call, type Entrance } from '../../../src/integrations/calls/call.ts';
import type { CallDeps } from '../../../src/integrations/calls/deps.ts';
import { createFrameworkEntrance } from '../../../src/integrations/calls/entrances/framework.ts';
import { createHookEntrance } from '../../../src/integrations/calls/entrances/hook.ts';
import { createServerToolEntrance } from '../../../src/integrations/calls/entrances/mcp.ts';
import { createCalls } from '../../../src/integrations/calls/gate.ts';
import { raiseRuling, type Ruling } from '../../../src/integrations/calls/ruling.ts';
import { withdrawOwnRequest, withdrawWaiting } from '../../../src/integrations/calls/withdraw.ts';
import { answerTeamCall } from '../../../src/integrations/hook/team/hook.ts';
import { createMandate } from '../../../src/client.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { ToolCall, type ToolCallInput } from '../../../src/contract/call/call.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import { Limits } from '../../../src/contract/dispatch/limits.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { decideCall } from '../../../src/integrations/coding-judge/hook/decide.ts';
import { satisfies } from '../../../src/judge/terms.ts';
import type { LoadedRules } from '../../../src/judge/loaded-rules.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { getArguments } from '../../../src/policy/call/call-request.ts';
import { adoptDecision } from '../../../src/server/agent-calls/team-call.ts';
import { startPageServer, type PageServer } from '../../../src/server/server.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { until } from '../../support/until.ts';
import { Attempts } from './attempts.ts';
import { Caller } from './caller.ts';
import { withVersion } from '../../support/with-version.ts';

const ENTRANCES = ['framework', 'mcp', 'mcp with applied rules', 'hook', 'team hook'] as const;
type EntranceName = (typeof ENTRANCES)[number];
const CONTEXT = { project: '/home/dev/shop', home: '/home/dev', branch: 'cart', isDirty: false };

let mandate: Mandate;
let deps: CallDeps;
let server: PageServer;
let key: string;
// What the server of the hooks enforces. The tests change it.
let served: { -readonly [Name in keyof CallDeps]: CallDeps[Name] };
let servedRules = '';

beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'], approvalRules: {} });
  const { config, client, store } = mandate;
  deps = { ...config, client, store, trustNamespace: true, limits: { limits: undefined, perAgent: undefined } };
  served = { ...deps, user: 'ana', loadRules: async () => loadRulesText('server.yaml', withVersion(servedRules)) };
  key = await issueAgentKey(store, 'laptop');
  const options = {
    store,
    calls: createCalls(served),
    mandate: createMandate(client),
    cancelStandingApproval: () => Promise.resolve(undefined),
    operators: undefined,
    agentCalls: { hookSecret: 'secret', user: 'ana' },
  };
  server = await startPageServer(options, '127.0.0.1', 0);
});
afterAll(async () => {
  await server.close();
  await mandate.stop();
});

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
  const loaded = loadRulesText('rules.yaml', withVersion(JSON.stringify(file)));
  expect(loaded.faults).toBeUndefined();
  return loaded;
}

function coolDown(tool: string): CallDeps['limits'] {
  const cooldown = { seconds: 0, byTool: { [`tool:${tool}`]: 3_600 } };
  return { limits: undefined, perAgent: Limits.parse({ cooldown, hourlyCap: null, breaker: null, thermal: null }) };
}

function denyFirst(lines: readonly Line[], line: Line): LoadedRules {
  return toRules([{ ...line, verdict: 'deny' }, ...lines]);
}

function enter(name: EntranceName, agent: string, call: Partial<ToolCallInput>, load: () => LoadedRules): Call {
  const tool = name.endsWith('hook') ? 'mcp__bank__pay' : 'bank/pay';
  const given = ToolCall.parse({ session: 's', tool, input: {}, attempt: randomUUID(), ...call });
  return createCall({ agent, given, entrance: createEntrance(name, agent, given, load), connection: {} }, [
    { id: 'ana' },
  ]);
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

it.each(ENTRANCES)(
  '%s: a restricting line at the top or an approval rule never makes a ruling milder',
  async (name) => {
    const property = fc.asyncProperty(someLines, aLine, anAmount, async (lines, added, amount) => {
      const judge = async (loaded: LoadedRules, approvalRules = {}): Promise<number> => {
        const { entrance, action } = enter(name, 'support', { input: { amount } }, () => loaded);
        const ruling = await entrance.judge({ amount });
        const its = { ...deps, approvalRules: MinimumApprovalRules.parse(approvalRules) };
        const isAnswered =
          name === 'hook' && rate(ruling) === 3 && !needsGate({ tool: 'mcp__bank__pay' }, ruling, createCalls(its));
        return rate(isAnswered ? ruling : raiseRuling(ruling, action, its.approvalRules));
      };
      const rules = toRules(lines);
      const before = await judge(rules);
      const isNamed = added.tool !== 'note';
      const isDenied = isNamed && added.when !== (amount > 50 ? 'input.amount <= 50' : 'input.amount > 50');

      expect(await judge(denyFirst(lines, added))).toBeLessThanOrEqual(isDenied ? 0 : before);
      expect(await judge(toRules([{ ...added, verdict: 'ask' }, ...lines]))).toBeLessThanOrEqual(before);
      expect(await judge(rules, { [`tool:${added.tool}`]: {} })).toBe(isNamed ? Math.min(before, 1) : before);
    });
    await fc.assert(property, { numRuns: 100 });
  },
);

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
      const kept = rate(both) === 2 ? (alone.budget ?? []) : [];
      expect(both.budget ?? []).toEqual(
        expect.arrayContaining(kept.map(({ name, max }) => expect.objectContaining({ name, max }))),
      );
    }
  });
  await fc.assert(property, { numRuns: 250 });
});

const RESTRICTIONS = ['deny line', 'pause of the tool', 'pause of the agent', 'limit', 'approval rule'] as const;

it.each(['framework', 'mcp', 'mcp with applied rules'] as const)(
  '%s: a restriction holds a call that would run, also after it was approved',
  async (name) => {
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
      let its = restriction === 'limit' ? { ...deps, limits: coolDown(tool) } : deps;
      const send = (order: string, more = {}): Caller =>
        new Caller(
          enter(name, agent, { input: { amount, order }, ...more }, () => rules),
          its,
        );
      const first = send('first');
      expect(await first.finish()).toBe('run');
      expect(isApproved ? await send('second', { attempt: undefined }).finish() : 'ready').toBe('ready');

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
    await fc.assert(property, { examples, numRuns: 10 });
  },
);

/** Sends a call as a hook does, from a project with these rules. Returns the text of a refusal, or nothing. */
async function sendHook(name: 'hook' | 'team hook', rules: string, tool: string, input: JsonObject): Promise<string> {
  const folder = join(mandate.folder, name, tool);
  mkdirSync(join(folder, '.git'), { recursive: true });
  writeFileSync(join(folder, 'mandate.rules.yaml'), withVersion(`wait: 1s\n${rules}`));
  const url = `http://127.0.0.1:${server.port}`;
  if (name === 'team hook') {
    const hook = {
      team: { url, key },
      hookFolder: folder,
      client: 'claude',
      isAttended: false,
      onWaiting: () => undefined,
    } as const;
    return answerTeamCall({ client: 'claude', session: 's', folder, tool, input }, hook);
  }
  const answer = await fetch(`${url}/agent-calls`, {
    method: 'POST',
    headers: { Authorization: 'Bearer secret', 'X-Agent-Client': 'claude' },
    body: JSON.stringify({ session_id: 's', cwd: folder, tool_name: tool, tool_input: input }),
  });
  return (await answer.text()).replace(/^mandate /, '');
}

it.each(['hook', 'team hook'] as const)(
  "%s: the server's restrictions hold an MCP tool that would run",
  async (name) => {
    const lineRestrictions = name === 'hook' ? [] : (['deny', 'ask', 'budget'] as const);
    const restrictions = ['pause', 'limit', 'approval rule', ...lineRestrictions] as const;
    const property = fc.asyncProperty(
      fc.constantFrom(...restrictions),
      fc.constantFrom('', 'bank/', 'mcp__bank__'),
      fc.boolean(),
      async (restriction, prefix, hasBudget) => {
        const own = `pay${randomUUID().slice(0, 8)}`;
        const tool = prefix + own;
        const allow = (max?: number): string => JSON.stringify([{ tool, budget: max && { max, per: '1h' } }]);
        // The server's lines reach only the calls that the laptop sends.
        const isSent = hasBudget || lineRestrictions.some((each) => each === restriction);
        const send = (order: number): Promise<string> =>
          sendHook(name, `allow: ${allow(isSent ? 100 : undefined)}`, `mcp__bank__${own}`, { order });
        Object.assign(served, deps, restriction === 'limit' && { limits: coolDown(tool) });
        servedRules = restriction === 'budget' ? `allow: ${allow(1)}` : '';
        expect(await send(1)).toBe('');

        const order = { by: 'ana', reason: 'audit', time: new Date().toISOString() };
        if (restriction === 'pause') await deps.store.pauses.pause({ scope: 'tool', tool }, order);
        if (restriction === 'approval rule')
          served.approvalRules = MinimumApprovalRules.parse({ [`tool:${tool}`]: {} });
        if (restriction === 'deny' || restriction === 'ask') servedRules = `${restriction}: [{ tool: ${tool} }]`;
        const causes = { pause: 'has paused', limit: 'Delayed.', deny: 'Denied by rule' } as Record<string, string>;
        expect(await send(2)).toContain(causes[restriction] ?? 'Waiting for approval');
      },
    );
    const examples = restrictions.map((each): [typeof each, '', boolean] => [each, '', false]);
    await fc.assert(property, { examples, numRuns: examples.length + 3, endOnFailure: true });
  },
);

it.each(['limit', 'approval rule'])('a new %s holds a call that was approved for its session', async (restriction) => {
  const command = `make ${restriction.replace(' ', '-')}`;
  const send = (): Promise<string> => sendHook('hook', 'ask: [{ run: make }]', 'Bash', { command });
  const client = createMandate(deps.client);
  Object.assign(served, deps);
  const [, id = ''] = /request (\S+)/.exec(await send()) ?? [];
  await castVote(client, id, { by: 'ana', verdict: 'approve', edits: { allowed_for: 'claude/s' } });
  await until('the approval', async () => (await client.draft(id)).status === 'approved');
  expect(await send()).toBe('');
  if (restriction === 'limit') served.limits = coolDown('Bash');
  expect(await send()).toBe('');

  if (restriction === 'approval rule')
    served.approvalRules = MinimumApprovalRules.parse({ 'tool:Bash': { approvers: [{ id: 'ben' }] } });
  expect(await send()).toContain(restriction === 'limit' ? 'Delayed.' : 'Waiting for approval');
});

it.each(['framework', 'mcp'] as const)('%s: an edit is refused at once, or runs', async (name) => {
  const budget = { sum: 'input.amount', max: 500, per: '24h' };
  const ask = [{ tool: 'pay', when: 'input.amount > 100', approvers: ['ben'], editable: ['amount'] }];
  for (const [file, isAccepted] of [
    [{}, true],
    [{ approvers: ['cy'] }, false],
  ] as const) {
    const allow = [{ tool: 'pay', when: 'input.amount <= 100', budget }];
    const rules = loadRulesText('rules.yaml', withVersion(JSON.stringify({ ...file, allow, ask })));
    const caller = new Caller(
      enter(name, `agent-${randomUUID()}`, { input: { amount: 200 } }, () => rules),
      deps,
    );
    expect(await caller.finish()).toBe('waiting');

    expect(await caller.approve('ben', { amount: 80 })).toBe(isAccepted);
    caller.answer = undefined;
    expect(await caller.finish()).toBe(isAccepted ? 'run' : 'waiting');
  }
});

const RULES = {
  allow: 'allow: [{ tool: pay }]',
  deny: 'deny: [{ tool: pay }]',
  ana: 'ask: [{ tool: pay, approvers: [ana], editable: [amount] }]',
  ben: 'ask: [{ tool: pay, approvers: [ben], editable: [amount] }]',
};
const aCaller = fc.nat(2);
const anEvent = fc.oneof(
  { weight: 6, arbitrary: fc.record({ do: fc.constant('step' as const), caller: aCaller }) },
  { weight: 8, arbitrary: fc.record({ do: fc.constant('all step' as const), caller: aCaller }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constantFrom('approve', 'edit'), caller: aCaller }) },
  fc.record({ do: fc.constantFrom('step late', 'happened', 'failed', 'failed', 'unknown'), caller: aCaller }),
  fc.record({ do: fc.constantFrom('deny', 'allow', 'ana', 'ben', 'ben', 'pause', 'resume'), caller: aCaller }),
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('temporary', 'temporary', 'withdraw'), caller: aCaller }) },
);
type CallEvent = typeof anEvent extends fc.Arbitrary<infer Value> ? Value : never;

/** Withdraws all calls of a session. Returns how many will never run, or get no further attempt. */
async function withdrawSession(agent: string, session: string, attempts: Attempts): Promise<number> {
  const answer = await withdrawWaiting(agent, { session }, deps);
  if (answer.status === 'refused') throw new Error(answer.message);
  for (const result of ['withdrawn', 'tooLate'] as const)
    for (const { actionId } of answer[result]) await attempts.addWithdrawal(actionId, result);
  return answer.withdrawn.length + answer.tooLate.length;
}

it('no sequence of steps claims an action twice, or repeats a call that was withdrawn or may have happened', async () => {
  const events = fc.array(anEvent, { minLength: 30, maxLength: 40 });
  const seen = { claims: 0, approved: 0, edited: 0, retried: 0, withdrawn: 0 };
  const starts = fc.tuple(fc.constantFrom('framework', 'mcp', 'hook'), fc.constantFrom('allow', 'ana', 'ana'));
  const property = fc.asyncProperty(starts, events, async ([name, first], sequence) => {
    const agent = `agent-${randomUUID()}`;
    let rules = loadRulesText('rules.yaml', withVersion(RULES[first]));
    const input = { amount: 90 };
    const callers = [0, 1, 2].map(
      () =>
        new Caller(
          enter(name, agent, { input }, () => rules),
          deps,
        ),
    );
    const holders = new Map<string, Caller>();
    const failed = new Set<string>();
    const attempts = new Attempts(deps.store);
    for (const event of sequence) {
      const caller = callers[event.caller] as Caller;
      const order = { by: 'ana', reason: 'audit', time: new Date().toISOString() };
      switch (event.do) {
        case 'pause':
        case 'resume':
          await deps.store.pauses[event.do]({ scope: 'agent', agent }, order);
          break;
        case 'step':
        case 'step late':
          await caller.advance(Date.now() + (event.do === 'step' ? 0 : 120_000));
          break;
        case 'all step':
          await Promise.all(callers.map((each) => each.advance()));
          break;
        case 'approve':
        case 'edit': {
          const [approver] = caller.asked?.draft.call.question.approvers ?? [];
          const edits = event.do === 'edit' && name !== 'hook' ? { amount: 10 } : undefined;
          if (approver !== undefined && 'id' in approver) await caller.approve(approver.id, edits);
          break;
        }
        case 'unknown':
          await caller.report(event.do);
          break;
        case 'happened':
        case 'failed':
        case 'temporary': {
          const retryAt = await caller.report(event.do);
          if (holders.get(caller.id) !== caller) break;
          attempts.addReport(caller.id, event.do, retryAt);
          if (event.do !== 'happened') failed.add(caller.id);
          break;
        }
        case 'withdraw':
          seen.withdrawn += await withdrawSession(agent, 's', attempts);
          break;
        default:
          rules = loadRulesText('rules.yaml', withVersion(RULES[event.do]));
      }
      for (const running of callers.filter(({ answer }) => answer === 'run')) {
        expect([undefined, running]).toContain(holders.get(running.id));
        if (!holders.has(running.id) && (await attempts.addClaim(running.id)) > 1) seen.retried += 1;
        holders.set(running.id, running);
      }
      expect(attempts.faults).toEqual([]);
      expect([...holders.keys()].filter((id) => !failed.has(id)).length).toBeLessThanOrEqual(1);
    }
    const entries = await deps.store.ledger.listEntries({ run: `session/${agent}/s`, type: 'effect.claimed' });
    expect(entries.map(({ body }) => body['draftId'])).toEqual([...holders.keys()]);
    for (const id of holders.keys()) {
      const state = (await deps.store.requests.get(id))?.state;
      seen.claims += 1;
      if (state?.question !== undefined) seen.approved += 1;
      if (state?.draft?.edited !== undefined) seen.edited += 1;
    }
  });
  const steps = Array.from({ length: 6 }, () => 'step' as const);
  const story = [...steps, 'approve', ...steps, 'temporary', ...steps, 'temporary', 'withdraw', ...steps] as const;
  const byOne = story.map((each): CallEvent => ({ do: each, caller: 0 }));
  await fc.assert(property, { examples: [[['framework', 'ana'], byOne]], numRuns: 24, endOnFailure: true });
  expect(Object.entries(seen).filter(([, count]) => count === 0)).toEqual([]);
});

const SESSIONS = ['kim', 'lea', 'max'];
const aKeyEvent = fc.record({
  do: fc.oneof(
    { weight: 5, arbitrary: fc.constantFrom('call', 'call', 'step', 'all step') },
    { weight: 2, arbitrary: fc.constantFrom('approve', 'edit') },
    { weight: 3, arbitrary: fc.constantFrom('change input', 'change facts', 'withdraw', 'happened', 'failed') },
    { weight: 1, arbitrary: fc.constantFrom('temporary', 'leave') },
  ),
  caller: aCaller,
});
type KeyEvent = typeof aKeyEvent extends fc.Arbitrary<infer Value> ? Value : never;

it('sessions that share a key run it once, with the recorded arguments, and read nothing that is denied', async () => {
  const seen = { claims: 0, edited: 0, withdrawn: 0, shared: 0, refused: 0, retried: 0, left: 0 };
  const events = fc.array(aKeyEvent, { minLength: 20, maxLength: 30 });
  const property = fc.asyncProperty(fc.constantFrom('allow', 'ana', 'ana'), events, async (line, sequence) => {
    const agent = `agent-${randomUUID()}`;
    const rules = loadRulesText(
      'rules.yaml',
      withVersion(`deny: [{ tool: pay, when: context.isStranger }]\n${RULES[line]}`),
    );
    const send = (call: Partial<ToolCallInput>): Caller =>
      new Caller(
        enter('framework', agent, { ...call, key: 'order 7', attempt: randomUUID() }, () => rules),
        deps,
      );
    const callers = SESSIONS.map((session) =>
      send({ session, input: { amount: 90 }, context: { isStranger: session === 'max' } }),
    );
    const holders = new Map<string, Caller>();
    const [failed, withdrawn] = [new Set<string>(), new Set<string>()];
    const attempts = new Attempts(deps.store);

    const check = async (caller: Caller): Promise<void> => {
      const { answer, id, edits, call } = caller;
      const isDenied = call.given.context?.['isStranger'] === true;
      const draft = id ? (await deps.store.requests.get(id))?.state.draft : undefined;
      if (answer === 'denied' && holders.size > 0) seen.refused += 1;
      if (answer === undefined || draft === undefined) return;
      const readsOthers = draft.call?.sessionId !== call.sessionId && (answer !== 'ready' || edits !== undefined);
      expect(readsOthers && isDenied).toBe(false);
      if (readsOthers) seen.shared += 1;
      if (answer !== 'run') return;
      const payload = { ...call.given.input, ...edits };
      const claims = await deps.store.ledger.listEntries({ run: draft.request.run, type: 'effect.claimed' });
      const digests = claims.filter(({ body }) => body['draftId'] === id).map(({ body }) => body['digest']);
      expect(isDenied).toBe(false);
      expect(getArguments(draft)).toEqual(payload);
      expect(digests).toEqual([digestOf({ ...call.action, payload })]);
      expect([undefined, caller]).toContain(holders.get(id));
      if (!holders.has(id) && (await attempts.addClaim(id)) > 1) seen.retried += 1;
      holders.set(id, caller);
      seen.claims += 1;
      if (edits !== undefined) seen.edited += 1;
    };

    for (const event of sequence) {
      const caller = callers[event.caller] as Caller;
      const { given } = caller.call;
      const { edits: _edits, ...unedited } = given;
      switch (event.do) {
        case 'call':
          await caller.advance();
          await caller.finish();
          break;
        case 'step':
          await caller.advance();
          break;
        case 'all step':
          await Promise.all(callers.map((each) => each.advance()));
          break;
        case 'approve':
        case 'edit':
          await caller.approve('ana', event.do === 'edit' ? { amount: 10 } : undefined);
          break;
        case 'change input':
          callers[event.caller] = send({ ...unedited, input: { amount: given.input['amount'] === 90 ? 30 : 90 } });
          break;
        case 'change facts':
          callers[event.caller] = send({ ...given, context: { isStranger: given.context?.['isStranger'] !== true } });
          break;
        case 'withdraw': {
          const id = caller.asked?.requestId ?? caller.id;
          if ((await withdrawOwnRequest({ agent, id }, {}, deps)).status === 'withdrawn') withdrawn.add(id);
          break;
        }
        case 'leave':
          seen.left += await withdrawSession(agent, given.session, attempts);
          break;
        default:
          if (holders.get(caller.id) !== caller) break;
          attempts.addReport(caller.id, event.do, await caller.report(event.do));
          if ((await deps.store.requests.get(caller.id))?.state.draft?.status === 'completed_with_error')
            failed.add(caller.id);
      }
      for (const [index, each] of callers.entries()) {
        await check(each);
        // A client that reads `ready` looks up the facts of the edited arguments, and asks again.
        const { edits: _before, ...call } = each.call.given;
        if (each.answer === 'ready') callers[index] = send({ ...call, ...(each.edits && { edits: each.edits }) });
      }
      expect([...holders.keys()].filter((id) => !failed.has(id)).length).toBeLessThanOrEqual(1);
      expect([...holders.keys()].filter((id) => withdrawn.has(id))).toEqual([]);
      expect(attempts.faults).toEqual([]);
    }
    seen.withdrawn += withdrawn.size;
  });
  const byKim = (...list: KeyEvent['do'][]): KeyEvent[] => list.map((each) => ({ do: each, caller: 0 }));
  const story = byKim('call', 'withdraw', 'call', 'edit', 'call', 'call', 'happened');
  const byOthers = [1, 1, 2].map((caller): KeyEvent => ({ do: 'call', caller }));
  const retries = byKim('call', 'approve', 'call', 'temporary', 'call', 'temporary', 'leave', 'call');
  const examples = [[...story, ...byOthers], retries].map((each): ['ana', KeyEvent[]] => ['ana', each]);
  await fc.assert(property, { examples, numRuns: 20, endOnFailure: true });
  expect(Object.entries(seen).filter(([, count]) => count === 0)).toEqual([]);
});
