import { CompiledQuery, type KyselyPlugin } from 'kysely';
import { expect, it, onTestFinished } from 'vitest';
import { createAgents } from '../../../src/store/agent/agents.ts';
import { createRequestEvidence } from '../../../src/store/approval/request-evidence.ts';
import { createRequestTable } from '../../../src/store/approval/request-table.ts';
import { createToolCalls } from '../../../src/store/call/tool-calls.ts';
import type { Database } from '../../../src/store/database/database.ts';
import { createLedgerSearch } from '../../../src/store/ledger-search.ts';
import { createLedger } from '../../../src/store/ledger.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { readPeriodReport } from '../../../src/store/operations/period-report.ts';
import { createPruning } from '../../../src/store/operations/retention.ts';
import { createRunTable } from '../../../src/store/run/run-table.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

const PERIOD = { from: '', before: '2020' };

/** Returns the plans of all queries that `work` makes. */
async function explain(database: Database, work: (watched: Database) => Promise<unknown>): Promise<string> {
  const executor = await database.read(async (db) => db.getExecutor());
  const queries: CompiledQuery[] = [];
  const watcher: KyselyPlugin = {
    transformQuery({ node, queryId }) {
      queries.push(executor.compileQuery(node, queryId));
      return node;
    },
    transformResult: async ({ result }) => result,
  };
  await work({ ...database, read: (read) => database.read((db) => read(db.withPlugin(watcher))) });
  const plans = queries.map(({ sql, parameters }) =>
    database.read((db) => db.executeQuery(CompiledQuery.raw(`explain query plan ${sql}`, [...parameters]))),
  );
  return JSON.stringify(await Promise.all(plans));
}

describeOnSqlite('the time that a list takes', (fresh) => {
  // SQLite searches an index or reads it in order. Without an index it scans the table.
  it.each([
    ["select * from ledger where position > 0 and agent = 'packer' order by position limit 50", 'ledger_by_agent'],
    ["select * from ledger where position > 0 and type = 'violation' order by position limit 50", 'ledger_by_type'],
    [
      "select * from ledger where position > 0 and run = 'one' and coalesce(type, '') = 'violation' order by position",
      'ledger_by_run',
    ],
    ['select id from runs where ended_at is null order by started_at desc limit 1000', 'runs_unended'],
    ["select * from effect_claims where kind = 'webhook' and settled_at is null", 'effect_claims_by_kind'],
    ["select * from effect_claims where kind = 'webhook' and settled_at >= '2026'", 'effect_claims_by_kind'],
    [
      "select status, count(*) from requests where agent = 'a' and workflow_id like 'action/%' group by status",
      'requests_of_actions',
    ],
  ])('does not grow with the table: %s', async (statement, index) => {
    const database = await fresh();
    await (await database.open()).migrate();

    const plan = await database.query(`explain query plan ${statement}`);

    expect(plan).toEqual([expect.objectContaining({ detail: expect.stringContaining(`USING INDEX ${index}`) })]);
  });

  const pruneEntries = (database: Database) =>
    createPruning(database).pruneEntries(PERIOD, { isDryRun: true, nowMs: 0 });

  it.each<[string, (database: Database) => Promise<unknown>]>([
    ['call_log_to_prune', pruneEntries],
    ['watched_calls_by_time', pruneEntries],
    ['runs_listed', (database) => createRunTable(database).list({ since: '2019', pipeline: 'pay', limit: 1 })],
    ['requests_decided', (database) => readPeriodReport(database, '2019', '2020')],
    ['request_keys_by_time', (database) => createRequestTable(database).list({ isClosed: true, limit: 1 })],
    ['request_keys_by_time', (database) => createRequestTable(database).list({ person: 'ana', tool: 'pay', limit: 1 })],
    ['request_keys_by_time', (database) => createRequestTable(database).listNames('tool', 10)],
    [
      'requests_unasked',
      (database) => createRequestTable(database).list({ includeAllowed: true, until: '2020', agent: 'a', limit: 1 }),
    ],
    [
      'ledger_clarified_plans',
      (database) => createLedger(database).listEntries({ run: 'one', type: 'plan.clarified' }),
    ],
    ['proposals_by_digest', (database) => createAgents(database).listIdenticalActions('one', 'own', ['digest'])],
    ['requests_of_asked_actions', (database) => createAgents(database).listIdenticalActions('one', 'own', ['digest'])],
    ['proposals_with_duplicates', (database) => createAgents(database).findReplacementId('own')],
    ['ledger_by_run', (database) => createLedger(database).findRunStart('one')],
    ['ledger_by_type', (database) => createLedger(database).listContinuingStarts(0, 1)],
    ['tool_calls_by_call', (database) => createToolCalls(database).listDuplicates('identity', 'call-1')],
    ['requests_by_run', (database) => createToolCalls(database).listDuplicates('identity', 'call-1', '', 'one')],
    ['effect_claims_by_run', (database) => createToolCalls(database).listStartedSince('one', ['seat'], 0)],
    ['tool_calls_by_edit', (database) => createToolCalls(database).listRuns('identity')],
  ])('searches the index %s', async (index, work) => {
    const created = await fresh();
    await (await created.open()).migrate();
    const database = await openDatabase(created.location);
    onTestFinished(() => database.close());

    expect(await explain(database, work)).toContain(`INDEX ${index} (`);
  });

  it('finds the entries of a request by the prefix of their IDs', async () => {
    const created = await fresh();
    await openOn(await created.open());
    const database = await openDatabase(created.location);
    onTestFinished(() => database.close());

    const plans = await explain(database, (watched) => createRequestEvidence(watched).streamPages().next());

    expect(plans).toContain('INDEX ledger_by_entry (entry_id>? AND entry_id<?)');
    expect(plans).not.toContain('SCAN ledger');
  });

  it("finds the stops of plans without reading an agent's other events", async () => {
    const created = await fresh();
    await (await created.open()).migrate();
    const database = await openDatabase(created.location);
    onTestFinished(() => database.close());

    const plans = await explain(database, (watched) =>
      createLedgerSearch(watched)({ agent: 'packer', except: ['agent.event'], limit: 1 }),
    );

    expect(plans).toContain('INDEX ledger_plan_stops');
  });
});
