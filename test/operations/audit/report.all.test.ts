import { randomUUID } from 'node:crypto';
import { sql, type KyselyPlugin } from 'kysely';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { getStoreLocation } from '../../../src/config/config.ts';
import { RequestRow } from '../../../src/contract/request-table.ts';
import type { RequestState } from '../../../src/policy/approval/request-state.ts';
import { emptyRequest } from '../../../src/policy/erasure/request.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { streamRequestRows } from '../../../src/server/record/request-rows.ts';
import { createRequestEvidence } from '../../../src/store/approval/request-evidence.ts';
import type { Database } from '../../../src/store/database/database.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { emptyRequests } from '../../../src/store/operations/prune-content.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { playWeek, WEEK_RULES } from '../../support/request-week.ts';
import { forgeRequest, saveReportTables, type Forged } from './tamper.ts';

const FIRST_CONTENT = `select min(position) from ledger_contents where request_id = 'ID'`;
const HOUR = 3_600_000;

/** The column of the row that changes, the case of `playWeek`, the change, and the finding if it has another name. */
type Forgery = [column: keyof RequestRow, session: string, change: (state: Forged) => unknown, finding?: string];

const setVoter = ({ question: { approval } }: Forged, by: string): void => {
  approval.accepted[0]!.decision.by = by;
  approval.approvals[0]!.by = by;
};

const FORGERIES: Record<string, Forgery> = {
  'the ID': ['requestId', 'quorum', (state) => (state.requestId = 'another')],
  'the end': ['time', 'quorum', ({ question }) => (question.approval.endedAtMs -= 1)],
  'the start': ['askedAt', 'quorum', (state) => (state.createdAtMs -= HOUR)],
  'the requester': ['requester', 'quorum', ({ question }) => (question.approval.terms.requester = 'eve')],
  'the run': ['runId', 'quorum', ({ question }) => (question.subject.run = 'another')],
  'the agent': ['agent', 'quorum', ({ draft }) => (draft.request.agent = 'eve')],
  'the tool': ['tool', 'quorum', ({ question }) => (question.approval.action.target['tool'] = 'label')],
  'the title': ['title', 'edit', ({ question }) => (question.subject.title = 'Payout 1.00 EUR')],
  'the summary': ['summary', 'rejection', ({ question }) => (question.subject.context['summary'] = 'Harmless')],
  'the amount': ['amount', 'quorum', ({ draft }) => (draft.request.action.payload['cents'] = 15)],
  'the edited amount': ['amount', 'edit', ({ draft }) => (draft.edited.payload['cents'] = 15)],
  'the requested amount': ['requestedAmount', 'edit', ({ draft }) => (draft.request.action.payload['cents'] = 15)],
  'an argument': ['arguments', 'rejection', ({ draft }) => (draft.request.action.payload['text'] = 'Hi'), 'action'],
  'a requested argument': [
    'requestedArguments',
    'edit',
    ({ draft }) => (draft.request.action.payload['to'] = 'eve'),
    'action',
  ],
  'the currency': ['currency', 'quorum', ({ draft }) => (draft.request.action.payload['currency'] = 'KRW')],
  'the rule': ['rule', 'quorum', ({ draft }) => (draft.call.rule = 'label')],
  'the rule of a rejected call': ['rule', 'rejection', ({ draft }) => (draft.call.rule = 'label')],
  'the line': ['line', 'quorum', ({ draft }) => (draft.call.line = 9)],
  'the version of the rules': ['rulesVersion', 'quorum', ({ draft }) => (draft.call.rulesVersion = '0'.repeat(64))],
  'the folder': ['folder', 'quorum', ({ draft }) => (draft.call.folder = '/srv/other')],
  'the answer': ['answer', 'rejection', ({ question }) => (question.approval.status = 'cancelled')],
  'an expiry': ['answer', 'expiry', ({ question }) => (question.approval.default = 'approve')],
  'an open request': ['answer', 'open', ({ question }) => (question.approval.status = 'approved')],
  'the wait': ['seconds', 'quorum', ({ question }) => (question.approval.accepted[1]!.atMs += HOUR), 'decisions.at'],
  'an approver': ['decisions', 'quorum', (state) => setVoter(state, 'eve')],
  'an inherited approver': ['decisions', 'inherited', (state) => setVoter(state, 'eve')],
  'a vote that counts': ['decisions', 'quorum', ({ question }) => question.approval.approvals.pop()],
  'an added vote': [
    'decisions',
    'open',
    ({ question }) =>
      question.approval.approvals.push({ ...question.approval.approvals[0]!, by: 'eve', decisionId: 'x' }),
  ],
  'a take-back': ['decisions', 'take-back', ({ question }) => Object.assign(question.approval, { takenBackBy: null })],
  'the reason of a take-back': [
    'decisions',
    'take-back',
    ({ question }) => (question.approval.accepted[1]!.decision.reason = 'no'),
    'decisions.reason',
  ],
  'a reason': [
    'decisions',
    'quorum',
    ({ question }) => (question.approval.accepted[0]!.decision.reason = 'Removed by retention'),
    'decisions.reason',
  ],
  'an edit': [
    'decisions',
    'edit',
    ({ question }) => (question.approval.accepted[1]!.decision.edits['cents'] = 1),
    'decisions.edits',
  ],
  'an approval for the session': [
    'decisions',
    'edit',
    ({ question, draft }) => {
      question.approval.accepted[1]!.decision.edits['allowed_for'] = 'session';
      draft.call.offersSession = true;
    },
    'decisions.isForSession',
  ],
  'the origin of an approval': ['approvedIn', 'inherited', ({ question }) => (question.approvedIn = 'another')],
  'the origin of a rejection': ['rejectedIn', 'rejection', ({ question }) => (question.rejectedIn = 'another')],
  'the outcome': ['outcome', 'quorum', ({ draft }) => (draft.status = 'completed_with_error')],
  'an unknown outcome': ['outcome', 'unknown', ({ draft }) => (draft.status = 'completed')],
  'a call that never ran': ['outcome', 'rejection', ({ draft }) => (draft.status = 'completed')],
  'a standing approval': ['approvedIn', 'standing', ({ draft }) => (draft.mandate = 'another')],
  'the title of an allowed call': ['title', 'allowed', ({ draft }) => (draft.call.question.title = 'Nothing')],
  'the time of an allowed call': ['askedAt', 'allowed', (state) => (state.createdAtMs -= HOUR)],
  'an approval that passes as allowed': [
    'answer',
    'quorum',
    (state) => Object.assign(state, { question: undefined, draft: { ...state.draft, approvedBy: 'policy' } }),
  ],
};

it('alters every column of the report', () => {
  const altered = new Set(Object.values(FORGERIES).map(([column]) => column));

  expect([...altered].sort()).toEqual(Object.keys(RequestRow.shape).sort());
});

describeOnSharedDatabases('verifying the report', (use) => {
  let world: CallWorld;
  let database: Database;
  let undo: () => Promise<void>;
  const ids: Record<string, string> = {};

  beforeAll(async () => {
    world = await CallWorld.start({ rules: WEEK_RULES, env: await use() });
    await playWeek(world);
    await world.mandate.rest();
    for (const { run, body } of await world.mandate.store.ledger.listEntries({ type: 'draft.created' }))
      ids['approvedIn' in body ? 'inherited' : run.split('/').at(-1)!] = body['draftId'] as string;
    ids['grant'] = (await world.mandate.store.standingApprovals.list())[0]!.id;
    database = await openDatabase(getStoreLocation(world.mandate.config));
    undo = await saveReportTables(database);
  });
  afterEach(() => undo());
  afterAll(async () => {
    await database.close();
    await world.stop();
  });

  const execute = (statement: string) => database.write((tx) => sql.raw(statement).execute(tx));
  const readFindings = async (): Promise<string[]> => {
    const { ok, report } = await world.mandate.verifyLedger();
    expect(ok).toBe(false);
    return report!.differences.map(({ requestId, column }) => `${requestId} ${column}`);
  };
  const readColumn = async (id: string, column: keyof RequestRow): Promise<unknown> => {
    const filter = { ids: [id], includeAllowed: true, includeArguments: true } as const;
    for await (const row of streamRequestRows(filter, world.mandate.store)) return row[column];
    return undefined;
  };

  it('checks every column of an untouched report', async () => {
    const { ok, report } = await world.mandate.verifyLedger();

    expect(ok).toBe(true);
    expect(report).toEqual({
      rows: 11,
      allowedRows: 1,
      erasedRows: 0,
      differingRows: 0,
      differences: [],
      unchecked: [],
    });
  });

  it.each(Object.entries(FORGERIES))('notices a change of %s', async (_name, [column, session, change, finding]) => {
    const id = ids[session]!;
    const before = await readColumn(id, column);

    await forgeRequest(database, id, change);

    expect(await readColumn(id, column)).not.toEqual(before);
    expect(await readFindings()).toContain(`${id} ${finding ?? column}`);
  });

  it.each([
    ['a call that ran', 'unknown', 'seen_by is null'],
    ['a call that never ran', 'take-back', 'seen_by is null'],
    ['a decision', 'unknown', "seen_by = 'ben'"],
  ])('notices changed facts of %s', async (_name, session, which) => {
    await execute(
      `update call_facts set content = replace(content, 'Grace', 'Eve') where request_id = '${ids[session]}' and ${which}`,
    );

    expect(await readFindings()).toEqual([`${ids[session]} facts`]);
  });

  it('notices deleted facts', async () => {
    await execute(`delete from call_facts where request_id = '${ids['unknown']}'`);

    expect(await readFindings()).toEqual([`${ids['unknown']} facts`]);
  });

  it('lists the facts of a retry as unchecked, because they have no entry', async () => {
    const facts = { requestId: ids['take-back']!, time: new Date().toISOString(), context: { paid: 1 }, read: [] };
    await world.mandate.store.callLog.add({ facts });

    expect(await world.mandate.verifyLedger()).toMatchObject({
      ok: true,
      report: { unchecked: [{ column: 'facts', reason: 'not_recorded', rows: 1 }] },
    });
  });

  it('notices another person among those who may approve', async () => {
    await forgeRequest(database, ids['open']!, ({ question }) =>
      question.approval.approvers.push({ id: 'eve', groups: [] }),
    );

    expect(await readFindings()).toEqual([`${ids['open']} approvers`]);
  });

  it('notices an erasure that has left the content in the ledger', async () => {
    await forgeRequest(database, ids['quorum']!, (state) => Object.assign(state, emptyRequest(state as RequestState)));
    await execute(`update requests set pruned_at = '2020' where id = '${ids['quorum']}'`);
    await execute(`delete from ledger_contents where position = (${FIRST_CONTENT.replace('ID', ids['quorum']!)})`);

    expect(await readFindings()).toEqual([`${ids['quorum']} content`]);
  });

  it('names a complete erasure that no retention has recorded, and still checks that the amount is gone', async () => {
    const id = ids['quorum']!;
    await database.write((tx) => emptyRequests(tx, [id], '2020'));

    const { ok, report } = await world.mandate.verifyLedger();
    await forgeRequest(database, id, ({ draft }) => (draft.request.action.payload = { cents: 15, currency: 'EUR' }));

    expect(ok).toBe(true);
    expect(report?.unchecked).toEqual([{ column: 'content', reason: 'no_retention', rows: 1, firstRequestId: id }]);
    expect(await readFindings()).toEqual([`${id} amount`]);
  });

  it('names both values of a difference', async () => {
    await forgeRequest(database, ids['edit']!, ({ draft }) => (draft.edited.payload['cents'] = 15));

    expect((await world.mandate.verifyLedger()).report?.differences).toContainEqual({
      requestId: ids['edit'],
      column: 'amount',
      report: '0.15',
      ledger: '99.90',
    });
  });

  it.each([
    [
      'a deleted request',
      'quorum',
      `delete from requests where id = 'ID'; delete from request_keys where request_id = 'ID'`,
      'row',
    ],
    ['a deleted allowed call', 'allowed', `delete from requests where id = 'ID'`, 'row'],
    ['a damaged request', 'quorum', `update requests set state = '{"draft":7}' where id = 'ID'`, 'row'],
    ['a request that is no JSON', 'quorum', `update requests set state = 'gone' where id = 'ID'`, 'row'],
    ['a deleted key', 'quorum', `delete from request_keys where request_id = 'ID' and key = 'person/ben'`, 'index'],
    [
      'a moved key',
      'quorum',
      `update request_keys set time = '2001-01-01T00:00:00.000Z' where request_id = 'ID'`,
      'index',
    ],
    ['a hidden request', 'quorum', `update request_keys set is_open = 1 where request_id = 'ID'`, 'index'],
    ['an added key', 'quorum', `insert into request_keys values ('ID', 'person/eve', '', 0)`, 'index'],
    ['a hidden allowed call', 'allowed', `update requests set summary = '{}' where id = 'ID'`, 'index'],
    ['a moved allowed call', 'allowed', `update requests set created_at = '2001' where id = 'ID'`, 'index'],
    ['an allowed call of another agent', 'allowed', `update requests set agent = 'eve' where id = 'ID'`, 'index'],
    ['another unit', 'quorum', `update rule_versions set text = replace(text, 'cents: true', 'cents: false')`, 'rules'],
    ['deleted rules', 'quorum', 'delete from rule_versions', 'rules'],
    ['a deleted grant', 'grant', `delete from requests where id = 'ID'`, 'row'],
    ['a damaged grant', 'grant', `update requests set state = 'gone' where id = 'ID'`, 'row'],
    ['an escaped name', 'allowed', `update requests set state = replace(state, 'look_up', 'look_\\u0075p')`, 'index'],
    ['one erased entry', 'allowed', `delete from ledger_contents where position = (${FIRST_CONTENT}) + 2`, 'content'],
    ['a deleted standing approval', 'standing', 'delete from mandates', 'decisions'],
    [
      'content that is only gone from the ledger',
      'quorum',
      `delete from ledger_contents where request_id = 'ID'`,
      'content',
    ],
  ])('notices %s', async (_name, session, statements, finding) => {
    const id = ids[session]!;

    for (const statement of statements.split('; ')) await execute(statement.replaceAll('ID', id));

    // Changed rules affect more rows than are named.
    const ending = finding === 'rules' ? ' rules' : `${id} ${finding}`;
    expect((await readFindings()).filter((each) => each.endsWith(ending))).not.toEqual([]);
  });

  it('notices an invented request, and a key without a request', async () => {
    await database.write(async (tx) => {
      const row = await tx
        .selectFrom('requests')
        .selectAll()
        .where('id', '=', ids['quorum']!)
        .executeTakeFirstOrThrow();
      await tx
        .insertInto('requests')
        .values({ ...row, id: 'invented' })
        .execute();
    });
    await forgeRequest(database, 'invented', (state) => (state.requestId = 'invented'));
    await execute(`insert into request_keys values ('stray', 'all/', '', 0)`);

    expect(await readFindings()).toEqual(['invented row', 'stray index']);
  });

  it('counts all rows that differ, and names the first ten', async () => {
    await execute('delete from request_keys');

    const { report } = await world.mandate.verifyLedger();

    expect(report?.differingRows).toBe(11);
    expect(report?.differences.length).toBe(10);
  });

  // Last, because `undo` leaves its entries in the ledger.
  it('reads a request again that ends while its entries are being read, and verifies the new entries', async () => {
    const { store } = world.mandate;
    const attempt = randomUUID();
    const { id = '' } = await world.call({ session: 'busy', tool: 'look_up', input: {}, attempt });
    let reporting: Promise<unknown> | undefined;
    const reportAfterReading: KyselyPlugin = {
      transformQuery: ({ node }) => node,
      async transformResult({ result }) {
        const hasRequest = result.rows.some((row) => row['id'] === id && 'state' in row);
        if (hasRequest) await (reporting ??= world.report(id, { outcome: 'happened', attempt }));
        return result;
      },
    };
    const read: Database['read'] = (work) => database.read((db) => work(db.withPlugin(reportAfterReading)));

    const audit = await auditDatabase({ ...store, requestEvidence: createRequestEvidence({ ...database, read }) });

    expect(await reporting).toMatchObject({ status: 'recorded' });
    expect(audit).toMatchObject({ ok: true, head: (await store.ledger.getLastEntry())?.hash });
  });
});
