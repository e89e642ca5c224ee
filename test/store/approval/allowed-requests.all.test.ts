import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import type { RequestRow } from '../../../src/contract/request-table.ts';
import type { RequestState } from '../../../src/policy/approval/request-state.ts';
import type { CallState } from '../../../src/policy/call/call-state.ts';
import { createDraft, type DraftState } from '../../../src/policy/dispatch/draft-state.ts';
import { streamRequestRows } from '../../../src/server/record/request-rows.ts';
import { listKeyRows } from '../../../src/store/approval/request-keys.ts';
import type { RequestTableFilter } from '../../../src/store/approval/request-table.ts';
import { toRequestColumns } from '../../../src/store/approval/requests.ts';
import { openDatabase, openStore, type Store, type StoreLocation } from '../../../src/store/open.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';

const START_MS = Date.parse('2020-01-01T00:00:00Z');
// More than two windows of the reader.
const COUNT = 2_300;

/** Every fifth action has a standing approval, and every seventh was refused. Three share each millisecond. */
function createAction(number: number): RequestState {
  // Databases and JavaScript disagree about the order of these characters.
  const requestId = `${'aB_-'[number % 4]}${number}`;
  const createdAtMs = START_MS + Math.floor(number / 3);
  const tool = number % 1_100 === 1 ? 'mcp__shop__refund' : 'mail';
  const action = { kind: 'tool_call', target: { tool }, payload: { note: 'refund' } };
  const call = { question: { context: { project: `shop${number % 2}` } } } as unknown as CallState;
  const agent = number % 11 === 0 ? 'sales' : 'support';
  const given = { draftId: requestId, action, agent, run: 'run', requester: agent, title: `Number ${number}.` };
  const created = createDraft(
    { ...given, declared: [], approval: 'none', ttlSeconds: 60, timeoutSeconds: 60 },
    createdAtMs,
  );
  const approval = number % 5 === 0 ? { mandate: 'grant', approvedBy: 'mandate grant' } : { approvedBy: 'policy' };
  const status = number % 13 === 0 ? 'completed_with_error' : 'completed';
  const draft: DraftState = {
    ...created,
    call,
    ...(number % 7 === 0 ? { status: 'rejected' } : { ...approval, status }),
  };
  return { requestId, workflowId: `action/${requestId}`, createdAtMs, draft };
}

async function insertActions(location: StoreLocation, states: readonly RequestState[]): Promise<void> {
  const database = await openDatabase(location);
  const blank = { execution: '', given: '', version: 1, lastCall: '', lastAnswer: 'null' };
  await database.write(async (tx) => {
    for (let start = 0; start < states.length; start += 500) {
      const part = states.slice(start, start + 500);
      const rows = part.map((state) => ({
        id: state.requestId,
        workflowId: state.workflowId,
        createdAt: new Date(state.createdAtMs).toISOString(),
        state: JSON.stringify(state),
        ...blank,
        ...toRequestColumns(state),
      }));
      await tx.insertInto('requests').values(rows).execute();
      await tx
        .insertInto('request_keys')
        .values(part.flatMap((state) => listKeyRows(state)))
        .execute();
    }
  });
  await database.close();
}

async function streamRows(store: Store, filter: RequestTableFilter): Promise<RequestRow[]> {
  const rows: RequestRow[] = [];
  for await (const row of store.requestTable.stream(filter)) rows.push(row);
  return rows;
}

async function listAllPages(store: Store, filter: RequestTableFilter): Promise<RequestRow[]> {
  const limit = 130;
  const rows: RequestRow[] = [];
  for (let isFull = true; isFull;) {
    const page = await store.requestTable.list({ ...filter, after: rows.at(-1), limit });
    rows.push(...page.map(({ row }) => row));
    isFull = page.length === limit;
  }
  return rows;
}

const toTime = (offsetMs: number): string => new Date(START_MS + offsetMs).toISOString();

const FILTERS: [RequestTableFilter, (number: number) => boolean][] = [
  [{}, () => true],
  [{ includeAllowed: false }, (number) => number % 5 === 0],
  [{ agent: 'sales' }, (number) => number % 11 === 0],
  [{ agent: 'sales\0' }, () => false],
  [{ tool: 'shop/refund' }, (number) => number % 1_100 === 1],
  [{ tool: 'tool:mcp__shop__refund' }, (number) => number % 1_100 === 1],
  [{ tool: 'refund' }, () => false],
  [{ result: 'failed', agent: 'support' }, (number) => number % 13 === 0 && number % 11 !== 0],
  [{ person: 'ana' }, () => false],
  [{ search: 'NUMBER 2222.' }, (number) => number === 2_222],
  [{ project: 'shop1' }, (number) => number % 2 === 1 && number % 5 !== 0],
  [{ since: toTime(100), until: toTime(700) }, (number) => number >= 300 && number < 2_100],
  [{ ids: ['B1', 'B5', '-7'] }, (number) => number === 1 || number === 5],
];

describeOnEachDatabase('the table of requests with allowed calls', (fresh) => {
  it('finds each match once and in the same order, whether streamed or page by page', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const states = Array.from({ length: COUNT }, (_, number) => createAction(number));
    await insertActions(database.location, states);

    for (const [given, matches] of FILTERS) {
      const filter = { includeAllowed: true, ...given };
      const expected = states.filter((_, number) => number % 7 !== 0 && matches(number));

      const rows = await streamRows(store, filter);

      const ids = rows.map(({ requestId }) => requestId).sort();
      expect({ given, ids }).toEqual({ given, ids: expected.map(({ requestId }) => requestId).sort() });
      expect(rows.map(({ time }) => time)).toEqual(rows.map(({ time }) => time).sort());
      expect((await listAllPages(store, filter)).toReversed()).toEqual(rows);
    }
  });
});

// The payouts of `playWeek`. The rules in the older databases have no `show`.
const WEEK_PAYMENTS = ['150000 JPY', '99.90 EUR'];

it.each([
  [1, [], []],
  [3, ['refund'], []],
  [4, [], []],
  [5, ['look_up'], WEEK_PAYMENTS],
  [6, ['look_up'], WEEK_PAYMENTS],
])('lists each effect that the ledger of format %d records as done', async (format, allowedTools, payments) => {
  const folder = await mkdtemp(join(tmpdir(), 'mandate-allowed-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'mandate.db');
  await writeFile(file, gunzipSync(await readFile(new URL(`../database/format-${format}.db.gz`, import.meta.url))));
  const store = await openStore({ file });
  onTestFinished(() => store.close());
  await store.migrate();

  const rows: RequestRow[] = [];
  for await (const row of streamRequestRows({ includeAllowed: true }, store)) rows.push(row);

  const settled = await store.ledger.listEntries({ type: 'effect.settled' });
  const done = settled.filter(({ body }) => body['status'] === 'completed').map(({ body }) => body['draftId']);
  const listed = rows.filter(({ outcome }) => outcome === 'done' || outcome === 'allowed');
  expect(new Set(listed.map(({ requestId }) => requestId))).toEqual(new Set(done));
  expect(listed).toHaveLength(done.length);
  expect(listed.filter(({ answer }) => answer === 'allowed').map(({ tool }) => tool)).toEqual(allowedTools);
  expect(listed.flatMap(({ amount, currency }) => (amount === undefined ? [] : `${amount} ${currency}`))).toEqual(
    payments,
  );
});
