import { expect, it } from 'vitest';
import { toCsv } from '../../src/cli/operations/period-report.ts';
import { Limits } from '../../src/contract/dispatch/limits.ts';
import { addUsage } from '../../src/policy/agent/budget.ts';
import { MinimumApprovalRules } from '../../src/policy/approval/approval-rules.ts';
import { DecisionCounter } from '../../src/policy/period-report.ts';
import type { Store } from '../../src/store/open.ts';
import { recordRules } from '../../src/worker/record-rules.ts';
import { watchWarnings } from '../../src/worker/warning-watch.ts';
import { aClaim, NO_TERMS } from '../store/facts.ts';
import { anAgentInput, openedAgent } from '../support/agent-record.ts';
import { describeOnEachDatabase, describeOnSqlite, openFresh } from '../support/databases.ts';
import { executeAction } from '../support/executed-action.ts';
import { PageWorld } from '../support/page-world.ts';
import { openOn } from '../support/requests.ts';

const HOUR = 3_600_000;
const iso = (ms: number): string => new Date(ms).toISOString();

describeOnEachDatabase('the report of a period', (fresh) => {
  it('counts decisions by person and kind, times and expiries, and lists what is open', async () => {
    const store = await openFresh(fresh);
    const terms = {
      action: { kind: 'refund', target: {}, payload: {} },
      approvers: [{ id: 'ana' }, { id: 'ben' }],
      timeoutSeconds: 36_000,
    };
    const decisions = [
      ['ana', 'approve', 1],
      ['ana', 'reject', 3],
      ['ben', 'approve', 8],
    ] as const;
    for (const [by, verdict, hours] of decisions) {
      const request = await openOn(store, terms);
      const atMs = Date.parse((await request.item()).createdAt) + hours * HOUR;
      request.serverMs = atMs;
      await request.judge([{ kind: 'decide', payload: { by, verdict, reason: 'because' }, atMs }], { untilMs: atMs });
    }
    const late = await openOn(store, terms);
    late.serverMs = Date.now() + 11 * HOUR;
    await late.judge([], { untilMs: late.serverMs });
    const open = await openOn(store, { ...terms, title: '=1+1', rule: { quorum: 2 } });
    await open.decide({ by: 'ben', verdict: 'approve' });
    const then = '2020-03-01T10:00:00.000Z';
    await executeAction(store, {}, { proposed: then, executed: then, outcome: 'unknown' });

    const report = await store.readPeriodReport(iso(Date.now() - HOUR), iso(Date.now() + 24 * HOUR));
    const later = await store.readPeriodReport(iso(Date.now() + 2 * HOUR), iso(Date.now() + 4 * HOUR));

    expect(report.people).toMatchObject([
      { person: 'ana', kind: 'refund', approved: 1, rejected: 1, medianSeconds: 7_200, longestSeconds: 10_800 },
      { person: 'ben', kind: 'refund', approved: 2, rejected: 0, longestSeconds: 28_800 },
    ]);
    expect(report.kinds).toMatchObject([
      { kind: 'refund', approved: 3, rejected: 1, expired: 1, approvedByTimeout: 0 },
    ]);
    expect(report.open).toMatchObject([
      { type: 'unknown outcome' },
      { type: 'request', id: open.requestId, detail: 'waits for ana' },
    ]);
    expect(later).toMatchObject({ kinds: [{ approved: 0, rejected: 1, expired: 0 }], open: report.open });
    expect(toCsv(report)).toContain('"person","ana","refund",1,1,"","",7200,10800,');
    expect(toCsv(report)).toContain(`"'=1+1"`);
  });

  it('counts an approval once, although a call that still runs has inherited it', async () => {
    const store = await openFresh(fresh);
    const first = await openOn(store, { approvers: [{ id: 'ana' }] });
    await first.decide({ by: 'ana', verdict: 'approve' });
    const { state } = (await store.requests.get(first.requestId)) ?? {};
    const counter = new DecisionCounter(0, Infinity);

    if (state?.question !== undefined) {
      counter.add(state, 'refund');
      counter.add({ ...state, question: { ...state.question, approvedIn: state.requestId } }, 'refund');
    }

    expect(counter.listPeople()).toMatchObject([{ person: 'ana', approved: 1 }]);
  });
});

describeOnSqlite('the ledger', (fresh) => {
  it('records each change of the rules once, also the way back', async () => {
    const { ledger } = await openFresh(fresh);
    const strict = {
      approvalRules: MinimumApprovalRules.parse({ irreversible: { quorum: 2 } }),
      operators: [{ id: 'olga' }],
    };

    for (const rules of [{}, strict, strict, {}, strict])
      await Promise.all([recordRules(ledger, rules), recordRules(ledger, rules)]);

    const recorded = { ...strict, approvalRules: { irreversible: { quorum: 2 } } };
    const bodies = (await ledger.listEntries({ run: 'rules' })).map(({ body }) => body);
    expect(bodies).toMatchObject([recorded, { operators: null }, recorded]);
  });

  it('records who exports on the page', async () => {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    const cookie = await world.signIn('ana');

    const exported = await (await world.get('/ledger.jsonl', cookie)).text();
    await (await world.get('/agents/packer/actions.csv', cookie)).text();

    expect(exported).toContain('data.exported');
    expect(await world.store.ledger.listEntries({ run: 'exports' })).toMatchObject([
      { body: { by: 'ana', via: 'page', what: 'ledger' } },
      { body: { what: 'actions', agent: 'packer' } },
    ]);
  });
});

describeOnEachDatabase('operators', (fresh) => {
  const terms = {
    limits: undefined,
    perAgent: Limits.parse({ hourlyCap: 5, cooldown: null, breaker: null, thermal: null }),
  };
  const told = async ({ notifications }: Store): Promise<string[]> =>
    (await notifications.listAbout('warnings')).map((each) => each.class);
  const claim = async (store: Store, count: number, nowMs: number): Promise<void> => {
    for (let index = 0; index < count; index += 1) {
      const id = await executeAction(store, {}, { proposed: iso(nowMs) });
      const caller = { id, call: 'claim', nowMs, version: 1, byMs: Infinity };
      await store.requests.claimRequestEffect(
        caller,
        aClaim({ draftId: id, time: iso(nowMs) }),
        { ...NO_TERMS, ...terms },
        () => ({ createCallerAnswer: () => null }),
      );
    }
  };

  it('are warned once at 80 % of a limit, and again after it has eased', async () => {
    const store = await openFresh(fresh);
    const nowMs = Date.now();
    const check = async (atMs: number) =>
      Promise.all([watchWarnings(store, terms)(atMs), watchWarnings(store, terms)(atMs)]);

    await claim(store, 3, nowMs);
    await check(nowMs);
    expect(await told(store)).toEqual([]);
    await claim(store, 1, nowMs);
    await check(nowMs);
    await check(nowMs + 1_000);
    expect(await told(store)).toEqual(['limit_near']);
    await check(nowMs + 2 * HOUR);
    await claim(store, 4, nowMs + 2 * HOUR);
    await check(nowMs + 2 * HOUR);
    expect(await told(store)).toEqual(['limit_near', 'limit_near']);
  });

  it('are warned once at 80 % of each budget of a stage', async () => {
    const store = await openFresh(fresh);
    const { stage, ...input } = anAgentInput();
    const budget = { ...stage.agent.budget, maxUsd: 2, maxTokens: 1_000, maxCalls: 10 };
    const spec = { ...input, stage: { ...stage, agent: { ...stage.agent, budget } } };
    await store.agents.getOrCreate('work', { run: spec.runId, agent: stage.agent.id }, () => openedAgent(spec));
    const counts: number[] = [];

    for (const more of [
      { usd: 1.59, tokens: 799, calls: 7 },
      { usd: 0.01 },
      { usd: 0.2, tokens: 1 },
      { calls: 1 },
      { usd: 9, tokens: 9_000, calls: 90 },
    ]) {
      await store.agents.update('work', (changing) => addUsage(changing, more));
      counts.push((await told(store)).length);
    }

    expect(counts).toEqual([0, 1, 2, 3, 3]);
    expect(new Set(await told(store))).toEqual(new Set(['limit_near']));
    const [first] = await store.ledger.listEntries({ run: 'warnings' });
    expect(first?.body['message']).toMatch(/\$1\.60 of its budget of \$2\.00 .* mandate show run-1$/);
  });

  it('are warned once when a pause has lasted for an hour', async () => {
    const store = await openFresh(fresh);
    const nowMs = Date.now();
    const check = watchWarnings(store, terms);
    await store.globalStops.stopEverything({ orderId: '1', by: 'olga', reason: 'test', time: iso(nowMs) });

    await check(nowMs + HOUR - 1);
    expect(await told(store)).toEqual([]);
    for (const hours of [1, 2, 30]) await check(nowMs + hours * HOUR);
    expect(await told(store)).toEqual(['pause_lasting']);
  });
});
