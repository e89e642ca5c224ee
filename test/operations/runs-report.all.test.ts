import { sql } from 'kysely';
import { parse } from 'csv-parse/sync';
import { expect, it, onTestFinished } from 'vitest';
import { recordModelUsage } from '../../src/activities/agent/workflow/model-usage.ts';
import { readRunReport } from '../../src/activities/run/read-report.ts';
import { reportText } from '../../src/cli/run/report-text.ts';
import { ModelSettings } from '../../src/contract/agent/model.ts';
import { EXPECTS_ANSWER } from '../../src/contract/approval/question.ts';
import { RunRow } from '../../src/contract/run/run-table.ts';
import { explainMissingPrice, priceModelCall } from '../../src/integrations/models/prices.ts';
import { beginWorkflowTurn } from '../../src/policy/agent/workflow-turn.ts';
import { cost as addCostColumns } from '../../src/store/database/migrations/0069-cost.ts';
import { openDatabase, type Store } from '../../src/store/open.ts';
import { emptyRequests, emptyRuns } from '../../src/store/operations/prune-content.ts';
import { anAgentInput, openedAgent } from '../support/agent-record.ts';
import { describeOnEachDatabase, describeOnSqlite, openFresh, type Fresh } from '../support/databases.ts';
import { executeAction } from '../support/executed-action.ts';
import { PageWorld } from '../support/page-world.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { openOn } from '../support/requests.ts';
import { openRun } from '../support/run-lifecycle.ts';

const PRICE = { input: 1_000, cacheRead: 100, output: 2_000 };
const TOKENS = { input: 1_500, cacheRead: 1_000, cacheWrite: 0, output: 200 };
const ALL_TIME = [{ from: '2000', to: '9000' }];
const MINUTE = 60_000;

interface Start {
  readonly pipeline?: string;
  readonly requester?: string;
  readonly title?: string;
  readonly dryRun?: true;
  readonly status?: 'running' | 'failed';
  readonly startMs?: number;
}

async function startRun(store: Store, runId: string, start: Start = {}): Promise<void> {
  const { pipeline = 'refunds', requester = 'gus', title, dryRun, status = 'running', startMs = Date.now() } = start;
  const opened = openRun({ ...aRunRequest([{ ...aGate(), name: 'work' }], { name: pipeline }), requester });
  const run = {
    ...opened.run,
    request: { ...opened.run.request, dryRun },
    ...(title !== undefined && { label: { title, searchText: '' } }),
    runId,
    workflowId: `run/${runId}`,
    startedAt: new Date(startMs).toISOString(),
    status,
    isRequesterProven: true,
  };
  const facts = opened.facts.map((fact) => ({ ...fact, run: runId }));
  await store.runs.upsert({ id: runId, seen: 0, call: 'open', nowMs: startMs }, () => ({ run, facts, answer: null }));
}

/** With `PRICE`, a call has 700 tokens that count, and costs a dollar. */
async function callModel(store: Store, runId: string, price?: object, outcome: object = {}): Promise<void> {
  const id = `agent/${runId}/work`;
  const spec = { ...anAgentInput({ agent: { id: 'clerk', workflow: 'built-in', objective: 'Pay.' } }), runId };
  await store.agents.getOrCreate(id, { run: runId, agent: 'clerk' }, () => openedAgent(spec));
  const agent = await store.agents.update(id, (changing) => {
    changing.agent = beginWorkflowTurn(changing.agent, 1, 'secret', Date.now());
  });
  const settings = ModelSettings.parse({ url: 'http://127.0.0.1:1/v1', name: 'small', price });
  const call = { id, agent, turnNumber: 1, eventKey: crypto.randomUUID(), attempt: 1, settings };
  const failed = { model: 'small-2', tokens: TOKENS, failure: new Error('The reply was cut off.'), ...outcome };
  await recordModelUsage(call, failed, { store, priceModelCall, explainMissingPrice });
}

async function recordFourRuns(store: Store): Promise<void> {
  const startMs = Date.now() - 10 * MINUTE;
  await startRun(store, 'priced', { startMs, title: '=Refund "A" <b>' });
  await callModel(store, 'priced', PRICE);
  await startRun(store, 'unpriced', { startMs: startMs + MINUTE, pipeline: 'payroll', requester: 'eve' });
  await callModel(store, 'unpriced');
  await startRun(store, 'trial', { startMs: startMs + 2 * MINUTE, dryRun: true, status: 'failed' });
  await callModel(store, 'trial', PRICE);
  await startRun(store, 'silent', { startMs: startMs + 3 * MINUTE });
}

async function listRows({ runTable }: Store, filter = {}): Promise<RunRow[]> {
  const rows: RunRow[] = [];
  for await (const row of runTable.stream(filter)) rows.push(RunRow.parse(row));
  return rows;
}

async function openWithDatabase(fresh: Fresh) {
  const created = await fresh();
  const store = await created.open();
  await store.migrate();
  const database = await openDatabase(created.location);
  onTestFinished(() => database.close());
  return { store, database };
}

describeOnEachDatabase('the report of runs', (fresh) => {
  it('has the starter, approvers, actions and cost of a run, also after retention', async () => {
    const { store, database } = await openWithDatabase(fresh);
    await startRun(store, 'one', { title: 'Refund Mia' });
    await callModel(store, 'one', PRICE);
    const question = { kind: 'finding', target: EXPECTS_ANSWER, payload: {} };
    const requests: string[] = [];
    for (const [by, verdict, terms] of [
      ['ben', 'approve', {}],
      ['ana', 'approve', {}],
      ['ana', 'approve', {}],
      ['cy', 'reject', {}],
      ['di', 'approve', { action: question }],
    ] as const) {
      const request = await openOn(store, { run: 'one', approvers: [{ id: by }], ...terms });
      expect(await request.decide({ by, verdict, reason: 'because' })).toMatchObject({ outcome: 'accepted' });
      requests.push(request.requestId);
    }
    const time = new Date().toISOString();
    const failure = { error: 'Locked.', errorCause: { code: 'other' } } as const;
    for (const outcome of [{ receipt: {} }, { receipt: {} }, failure, 'unknown'] as const)
      await executeAction(store, { run: 'one' }, { proposed: time, executed: time, outcome });
    await executeAction(store, { run: 'one' }, { proposed: time });
    const kept = {
      runId: 'one',
      pipeline: 'refunds',
      status: 'running',
      condition: 'needs_operator',
      startedAt: expect.any(String),
      requester: 'gus',
      approvers: ['ana', 'ben'],
      actions: { done: 2, failed: 1, unknown: 1, notRun: 0, open: 1 },
      cost: { usd: 1, tokens: 700, unpricedTokens: 0, models: [{ model: 'small-2', calls: 1, ...TOKENS, usd: 1 }] },
    };

    expect(await listRows(store)).toEqual([{ ...kept, title: 'Refund Mia' }]);
    await database.write(async (tx) => {
      await emptyRequests(tx, requests, time);
      await emptyRuns(tx, ['one'], time);
    });

    expect(await listRows(store)).toEqual([kept]);
    expect((await readRunReport('one', store)).cost).toEqual(kept.cost);
    expect((await store.runs.getState('one'))?.cost).toEqual(kept.cost);
  });

  it('sums by job, counts dry runs only toward the cost, and never takes an unknown price for zero', async () => {
    const store = await openFresh(fresh);
    await recordFourRuns(store);

    const totals = await store.runTable.sumByJob({});

    expect(totals.list()).toEqual([
      ['payroll', { runs: 1, dryRuns: 0, cost: { tokens: 700, unpricedTokens: 700, models: [] } }],
      ['refunds', { runs: 2, dryRuns: 1, cost: expect.objectContaining({ usd: 2 }) }],
    ]);
    expect(totals.sum().cost).toEqual({ partialUsd: 2, tokens: 2_100, unpricedTokens: 700, models: [] });
    expect(await store.overview.readFigures(ALL_TIME)).toMatchObject([
      { runs: 3, failed: 0, microUsd: 2e6, tokens: 2_100, pricedTokens: 1_400 },
    ]);
    expect(await store.runs.countRunsByFilter({})).toEqual({ all: 4, running: 3, waiting: 0, failed: 0 });
    expect(reportText(await readRunReport('trial', store))).toMatch(/^Dry run trial .*about \$1\.00/s);
    const { open } = await store.readPeriodReport('2000', '2001');
    expect(open.map(({ id }) => id)).toEqual(['priced', 'unpriced', 'silent']);
  });

  it('has no total for a job whose model has lost its price during a stage', async () => {
    const store = await openFresh(fresh);
    await startRun(store, 'one');
    await callModel(store, 'one', PRICE);
    await callModel(store, 'one');

    const partial = { partialUsd: 1, tokens: 1_400, unpricedTokens: 700 };
    const model = { model: 'small-2', calls: 2, input: 3_000, cacheRead: 2_000, cacheWrite: 0, output: 400 };
    expect((await listRows(store))[0]?.cost).toEqual({ ...partial, models: [model] });
    expect((await store.runTable.sumByJob({})).sum().cost).toEqual({ ...partial, models: [] });
  });

  it('only has the runs that its reader may see', async () => {
    const store = await openFresh(fresh);
    await recordFourRuns(store);
    const forEve = store.visibleTo({ person: 'eve', owned: [] });

    expect(await listRows(forEve)).toMatchObject([{ runId: 'unpriced' }]);
    expect(await forEve.runTable.list({ limit: 9, pipeline: 'refunds' })).toEqual([]);
    expect((await forEve.runTable.sumByJob({})).list()).toMatchObject([['payroll', { runs: 1 }]]);
    expect((await forEve.runs.mapUsage('priced')).size).toBe(0);
  });

  it('keeps to its period on every page, in both directions', async () => {
    const store = await openFresh(fresh);
    const startMs = Date.parse('2021-03-01T00:00:00Z');
    const iso = (minute: number): string => new Date(startMs + minute * MINUTE).toISOString();
    // Three runs share each minute.
    const ids = Array.from({ length: 270 }, (_, index) => `run-${String(index).padStart(3, '0')}`);
    for (const [index, id] of ids.entries())
      await startRun(store, id, { startMs: startMs + Math.floor(index / 3) * MINUTE });
    const period = { since: iso(1), until: iso(89) };

    const first = await store.runTable.list({ ...period, limit: 200 });
    const second = await store.runTable.list({ ...period, limit: 200, after: first.at(-1) });

    expect((await listRows(store, period)).map(({ runId }) => runId)).toEqual(ids.slice(3, -3));
    expect([...first, ...second].map(({ runId }) => runId)).toEqual(ids.slice(3, -3).toReversed());
  });

  it('has the same costs for usage from before its columns', async () => {
    const { store, database } = await openWithDatabase(fresh);
    await recordFourRuns(store);
    const before = [await listRows(store), await store.overview.readFigures(ALL_TIME)];

    await database.write(async (tx) => {
      await sql`alter table agents drop column usage`.execute(tx);
      await sql`alter table tallies drop column priced_tokens`.execute(tx);
      await addCostColumns.up(tx);
    });

    expect([await listRows(store), await store.overview.readFigures(ALL_TIME)]).toEqual(before);
  });

  it("keeps a provider's odd counts and names out of the record", async () => {
    const store = await openFresh(fresh);
    await startRun(store, 'one');

    const tokens = { input: -5, cacheRead: 10.5, cacheWrite: NaN, output: 3 };
    await callModel(store, 'one', undefined, { tokens, model: 'Pay Mia\0' });

    expect((await listRows(store))[0]?.cost?.models).toEqual([
      { model: 'small', calls: 1, input: 11, cacheRead: 11, cacheWrite: 0, output: 3 },
    ]);
  });
});

describeOnSqlite('costs in the web UI', (fresh) => {
  async function openPages(record = recordFourRuns) {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    await record(world.store);
    const cookie = await world.signIn('ana');
    const get = async (path: string): Promise<string> => (await world.get(path, cookie)).text();
    const read = async (path: string) => (await get(path)).replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');
    return { world, get, read };
  }

  it('are estimates in the report, the list of runs and the overview', async () => {
    const { get, read } = await openPages();

    const report = await read('/report/runs');

    expect(report).toContain('Cost of 3 runs and 1 dry run: about $2.00 plus 700 tokens without a price');
    expect(report).toMatch(/gus not reported .*Dry run, failed gus about \$1\.00 .*eve unknown \(700 tokens/);
    expect(await get('/report/runs')).not.toContain('"A" <b>');
    expect(await read('/report/runs?pipeline=refunds')).toContain('Cost of 2 runs and 1 dry run: about $2.00 ');
    expect(await read('/runs?tab=all')).toMatch(/Dry run .*Cost: about \$1\.00/);
    expect(await read('/overview')).toContain('$2.00 + unknown Estimated for 1.4K tokens, and 700 more have no price');
  });

  it('are zero in the overview if the price is', async () => {
    const { read } = await openPages(async (store) => {
      await startRun(store, 'free');
      await callModel(store, 'free', { input: 0, output: 0 });
    });

    expect(await read('/overview')).toContain('Cost of runs $0.00 Estimated for 700 tokens');
  });

  it('stay empty in a download if they are unknown, which the ledger records', async () => {
    const { world, get } = await openPages();

    const rows = parse(await get('/report/runs.csv?period=24h'), { bom: true, columns: true });

    expect(rows).toMatchObject([
      { title: `'=Refund "A" <b>`, costStatus: 'estimated', usd: '1', models: 'small-2', cacheReadTokens: '1000' },
      { costStatus: 'unknown', usd: '', partialUsd: '', unpricedTokens: '700' },
      { type: 'dry run', usd: '1' },
      { costStatus: 'not reported', usd: '', tokens: '' },
    ]);
    expect(await world.store.ledger.listEntries({ run: 'exports' })).toMatchObject([
      { body: { by: 'ana', via: 'page', what: 'runs' } },
    ]);
    expect(await get('/report/runs.csv?from=2021-02-30')).toContain('does not exist');
  });
});
