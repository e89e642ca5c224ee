import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LedgerEntry } from '../../src/contract/ledger.ts';
import { RequestRow } from '../../src/contract/request-table.ts';
import { REMOVED } from '../../src/policy/retention.ts';
import { streamRequestRows } from '../../src/server/record/request-rows.ts';
import type { RequestTableFilter } from '../../src/store/approval/request-table.ts';
import { openStore, type Store } from '../../src/store/open.ts';
import { openCli, type Cli } from '../cli/support/mandate-cli.ts';
import { CallWorld } from '../support/call-world.ts';
import { pruneContent } from '../support/erasure.ts';
import { PageWorld } from '../support/page-world.ts';
import { playWeek, WEEK_FACTS, WEEK_RULES } from '../support/request-week.ts';
import { tokenFor } from '../support/tokens.ts';

// Written by version 0.3.0, with `playWeek`.
const RECORDED = new URL('../store/database/format-5.db.gz', import.meta.url);

let world: CallWorld;
let recorded: Store;
let cli: Cli;

beforeAll(async () => {
  [world, cli] = await Promise.all([CallWorld.start({ rules: WEEK_RULES }), openCli()]);
  await playWeek(world);
  const file = join(cli.folder, 'mandate.db');
  writeFileSync(file, gunzipSync(readFileSync(RECORDED)));
  recorded = await openStore({ file });
  await recorded.migrate();
});
afterAll(async () => {
  await recorded.close();
  await Promise.all([world.stop(), cli.remove()]);
});

async function readRows(store: Store, filter: RequestTableFilter = {}): Promise<RequestRow[]> {
  const rows: RequestRow[] = [];
  for await (const row of streamRequestRows(filter, store)) rows.push(RequestRow.parse(row));
  return rows;
}

/** Names each row by its case, which is the session of its call. */
async function readCases(store: Store, filter: RequestTableFilter = {}): Promise<Record<string, RequestRow>> {
  const entries = await store.ledger.listEntries({ type: 'draft.created' });
  const name = ({ requestId, answer }: RequestRow): string => {
    const run = entries.find(({ body }) => body['draftId'] === requestId)?.run;
    return answer === 'earlier_approval' ? 'repeat' : (run?.split('/').at(-1) ?? 'grant');
  };
  return Object.fromEntries((await readRows(store, filter)).map((row) => [name(row), row]));
}

/** Tells the story of each request from the ledger alone. */
function readFromLedger(all: readonly LedgerEntry[]) {
  const about = (id: unknown) => all.filter(({ body }) => (body['draftId'] ?? body['requestId']) === id);
  const find = (id: unknown, type: string) => about(id).findLast((each) => each.type === type);
  const starts = all.filter(
    ({ type, body }) =>
      type === 'approval.requested' || type === 'mandate.used' || (type === 'draft.created' && 'approvedIn' in body),
  );
  return starts.map(({ body: start }) => {
    const requestId = start['draftId'] ?? start['requestId'];
    const grant = all.find(({ type, body }) => type === 'mandate.granted' && body['mandate'] === start['mandate']);
    const decidedIn = start['approvedIn'] ?? grant?.body['requestId'] ?? requestId;
    const votes = about(decidedIn).filter(({ type }) => type === 'approval.decision' || type === 'approval.taken_back');
    const settled = find(requestId, 'effect.settled')?.body['status'];
    const asked = find(decidedIn, 'approval.ended') ?? find(decidedIn, 'approval.requested');
    const call = all.find(({ type, body }) => type.startsWith('call.') && body['request'] === requestId)?.body;
    const outcomes = {
      none: find(requestId, 'draft.created') === undefined,
      done: settled === 'completed',
      unknown: find(requestId, 'effect.unknown') !== undefined,
      not_run: settled !== undefined || find(requestId, 'draft.ended') !== undefined,
      waiting: true,
    };
    return {
      requestId,
      title: grant === undefined ? asked?.body['title'] : call?.['call'],
      line: call?.['line'],
      askedAtMs: Date.parse(about(decidedIn)[0]?.time ?? '') - 1_000,
      decisions: votes.map(({ body, time }) => ({
        by: body['by'],
        verdict: body['verdict'] ?? 'take_back',
        reason: body['reason'],
        atMs: Date.parse(time),
      })),
      edits: about(decidedIn).flatMap(({ type, body }) =>
        type === 'approval.edited' ? [[body['by'], body['edits']]] : [],
      ),
      outcome: Object.entries(outcomes).find(([, applies]) => applies)?.[0],
    };
  });
}

describe.each([
  ['this version', () => world.mandate.store],
  ['version 0.3.0', () => recorded],
])('the table of requests, on the data of %s', (_version, getStore) => {
  it('agrees with the ledger about each request, decision, edit and outcome', async () => {
    const rows = await readRows(getStore());
    const stories = readFromLedger(await getStore().ledger.listEntries());

    expect(rows).toHaveLength(11);
    expect(stories).toHaveLength(11);
    for (const { decisions, askedAtMs, ...story } of stories) {
      const row = rows.find(({ requestId }) => requestId === story.requestId)!;
      const { requestId, title, line, outcome } = row;
      const edits = row.decisions.flatMap(({ by, edits }) =>
        edits === undefined ? [] : [[by, Object.fromEntries(edits.map(({ field, after }) => [field, after]))]],
      );
      expect({ requestId, title, line, outcome, edits }).toEqual(story);
      expect(row.decisions.map(({ by, verdict, reason }) => ({ by, verdict, reason }))).toEqual(
        decisions.map(({ atMs: _atMs, ...decision }) => decision),
      );
      // A decision has the time of its arrival, and its entry that at which a worker judged it.
      for (const [index, { at }] of row.decisions.entries()) {
        expect(Date.parse(at)).toBeGreaterThanOrEqual(askedAtMs);
        expect(Date.parse(at)).toBeLessThanOrEqual(decisions[index]!.atMs + 1_000);
      }
    }
  });

  it('says how each request was answered, and about which amount', async () => {
    const cases = await readCases(getStore());

    expect(cases).toMatchObject({
      quorum: { answer: 'approved', agent: 'support', tool: 'payout', amount: '150000', currency: 'JPY' },
      edit: {
        answer: 'edited',
        amount: '99.90',
        requestedAmount: '129.90',
        currency: 'EUR',
        decisions: [
          { by: 'ana', counts: false },
          { by: 'ben', counts: true, edits: [{ field: 'cents', before: 12_990, after: 9_990 }] },
          { by: 'ana', counts: true },
        ],
      },
      'take-back': { answer: 'taken_back', amount: '20.50', decisions: [{ counts: false }, { counts: true }] },
      rejection: { answer: 'rejected' },
      unknown: { answer: 'approved', amount: '1200.00' },
      interruption: { answer: 'approved' },
      repeat: { answer: 'earlier_approval', approvedIn: cases['interruption']?.requestId },
      grant: { answer: 'approved', tool: 'mandate_grant', requester: 'ben' },
      standing: { answer: 'standing_approval', approvedIn: cases['grant']?.requestId },
      expiry: { answer: 'expired', decisions: [] },
      open: { answer: 'open', amount: '5.00' },
    });
    const timed = Object.keys(cases).filter((name) => cases[name]?.seconds !== undefined);
    expect(timed.sort()).toEqual(['edit', 'grant', 'interruption', 'quorum', 'rejection', 'take-back', 'unknown']);
  });

  it('has no fact, not even a currency', async () => {
    const text = JSON.stringify(await readRows(getStore()));

    for (const fact of Object.values(WEEK_FACTS)) expect(text).not.toContain(String(fact));
  });

  it.each<[RequestTableFilter, string[]]>([
    [{ person: 'ana', tool: 'post' }, ['interruption', 'repeat']],
    [{ person: 'ana', tool: 'tool:label' }, ['standing']],
    [{ person: 'ben', agent: 'support', tool: 'payout' }, ['quorum', 'edit', 'open']],
    [{ tool: 'payout', isClosed: true }, ['quorum', 'edit']],
    [{ missedBy: 'ben' }, ['expiry']],
    [{ result: 'expired' }, ['expiry']],
    [{ result: 'rejected' }, ['take-back', 'rejection']],
    [{ result: 'done', person: 'ben' }, ['quorum', 'edit']],
    [{ result: 'unknown' }, ['unknown']],
    [{ agent: 'sales' }, []],
  ])('finds %j', async (filter, names) => {
    expect(Object.keys(await readCases(getStore(), filter))).toEqual(names);
    expect(await getStore().requestTable.count(filter)).toBe(names.length);
  });
});

describe('mandate report --requests', () => {
  const REPORT = ['report', '--since', '2020-01-01', '--requests'];

  it('prints the same rows from the database and through the API, which records the export', async () => {
    const { store, folder } = world.mandate;
    const remote = { MANDATE_URL: world.url, MANDATE_TOKEN: await tokenFor(store, 'gus') };

    const direct = await cli.json([...REPORT, '--person', 'ben'], { MANDATE_DATA: folder });
    const throughApi = await cli.json([...REPORT, '--person', 'ben'], remote);

    expect(direct).toMatchObject({ requests: await readRows(store, { person: 'ben' }) });
    expect(throughApi['requests']).toEqual(direct['requests']);
    expect(await store.ledger.listEntries({ run: 'exports' })).toMatchObject([
      { body: { by: 'gus', via: 'api', what: 'requests' } },
    ]);
  });

  it('prints one line for each request, as text and as CSV', async () => {
    const text = (await cli.run(REPORT)).stdout.trimEnd().split('\n');
    const csv = (await cli.run([...REPORT, '--format', 'csv'])).stdout.trimEnd().split('\r\n');

    expect(text.length).toEqual(3 + 11 + 3);
    expect(csv.length).toEqual(1 + 11);
    expect(text.find((line) => line.includes('99.90 EUR'))).toMatch(
      /support +payout .* 4: payout +edited +ana approved at .* \[no longer counts\]; ben edited and approved at .* \("without shipping"\); ana approved at .* ben: cents 12990 → 9990 +done/,
    );
    expect(csv.find((line) => line.includes('99.90 EUR'))).toContain(
      ',99.9,129.9,"EUR","payout",4,"edited","ben, ana","",',
    );
    expect(csv.find((line) => line.includes('HYPERLINK'))).toContain(`,"'=HYPERLINK(`);
  });

  it('adds the approved and the requested arguments on demand, also through the API', async () => {
    const { store, folder } = world.mandate;
    const remote = { MANDATE_URL: world.url, MANDATE_TOKEN: await tokenFor(store, 'hal') };
    const args = [...REPORT, '--format', 'csv', '--include-arguments'];

    const { stdout } = await cli.run(args, { env: { MANDATE_DATA: folder } });

    expect(stdout).toContain('"summary","arguments","requestedArguments","runId"\r\n');
    expect(stdout).toContain(',"{""cents"":9990,""currency"":""EUR""}","{""cents"":12990,""currency"":""EUR""}",');
    expect(stdout).not.toContain(WEEK_FACTS.customer);
    expect((await cli.run(args, { env: remote })).stdout).toBe(stdout);
  });

  it('prints valid JSON for a period without requests', async () => {
    expect(await cli.json([...REPORT, '--until', '2020-01-02'])).toEqual({
      since: '2020-01-01T00:00:00.000Z',
      until: '2020-01-02T00:00:00.000Z',
      requests: [],
    });
  });

  it.each([
    [['report', '--requests'], '--since 30d --requests'],
    [['report', '--since', '30d', '--person', 'ana'], 'Add --requests'],
    [[...REPORT, '--include-arguments'], '--format csv'],
  ])('refuses %j', async (args, advice) => {
    expect(await cli.run(args)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(advice) });
  });
});

describe('"Decided"', () => {
  let page: PageWorld;
  let cookie: string;
  beforeAll(async () => {
    page = new PageWorld(world.mandate.store);
    await page.people('ben');
    cookie = await page.signIn('ben');
  });
  const read = async (path: string): Promise<string> => (await page.get(path, cookie)).text();
  const countRows = (html: string): number => html.split('class="row request-row"').length - 1;

  it.each([
    ['', 10],
    ['period=24h&person=ben&tool=payout', 2],
    ['agent=support&only=rejected', 2],
    ['from=2020-01-01&to=2020-01-02', 0],
    ['missed=2020-01-01T00:00:00Z', 1],
  ])('lists and downloads the same requests for "%s"', async (filters, count) => {
    const html = await read(`/inbox?tab=decided&${filters}`);
    const link = /href="([^"]*)" download="requests.csv"/.exec(html)?.[1]?.replaceAll('&amp;', '&') ?? '';

    expect(countRows(html)).toEqual(count);
    expect((await read(link)).split('\r\n').length - 2).toEqual(count);
    expect((await page.store.ledger.getLastEntry())?.body).toMatchObject({ by: 'ben', via: 'page', what: 'requests' });
  });

  it('names the approvers and the amount before an edit, and offers each person and tool', async () => {
    const html = await read('/inbox?tab=decided');

    expect(html).toContain('by ben, ana · edited from 129.90 EUR · “without shipping”');
    expect(html).toContain('standing approval by ana');
    expect([...html.matchAll(/&amp;(?:person|tool)=(\w+)/g)].map(([, name]) => name).join(' ')).toBe(
      'ana ben label mandate_grant payout post refund remind',
    );
  });

  it('downloads exact arguments without credentials, but only on demand', async () => {
    const input = { password: 'hunter2', sql: '=1; -- all\n"rows"' };
    await world.call({ session: 'secret', tool: 'look_up', input });
    const path = '/inbox/decided.csv?allowed=included';

    const cell = /,"(\{""password.*\})","",/.exec(await read(`${path}&arguments=included`))?.[1] ?? '';

    expect(JSON.parse(cell.replaceAll('""', '"'))).toEqual({ ...input, password: '[removed]' });
    expect(cell).not.toContain(';');
    expect(await read(path)).toContain(',"summary","runId"\r\n');
    expect(await read('/inbox?tab=decided&allowed=included')).toContain(`${path}&amp;arguments=included`);
  });

  it('names a wrong day, and downloads nothing for it', async () => {
    expect(await read('/inbox?tab=decided&from=2026-02-31')).toContain('does not exist');
    expect((await page.get('/inbox/decided.csv?from=2026-02-31', cookie)).status).toBe(400);
  });
});

// Last, because it erases what the other tests read.
it('keeps people, times, answers and outcomes after retention, and nothing that was erased', async () => {
  const { store } = world.mandate;
  const before = await readCases(store);

  await pruneContent(world.mandate);

  // An open request and an unknown outcome are never erased.
  const { open: _open, unknown: _unknown, ...after } = await readCases(store);
  for (const [name, { title, amount, decisions, ...kept }] of Object.entries(after)) {
    expect(before[name]).toMatchObject(kept);
    expect(title).toEqual(REMOVED);
    expect(amount).toBeUndefined();
    expect(decisions).toEqual(
      before[name]?.decisions.map(({ reason, edits, ...decision }) => ({
        ...decision,
        ...(reason !== undefined && { reason: REMOVED }),
        ...(edits && { edits: [] }),
      })),
    );
  }
  expect(Object.keys(after)).toHaveLength(9);
  const ids = Object.values(after).map(({ requestId }) => requestId);
  for await (const row of streamRequestRows({ ids, includeArguments: true }, store))
    expect([row.arguments, row.requestedArguments]).toEqual([REMOVED, undefined]);
});
