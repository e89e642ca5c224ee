import { beforeEach, expect, it } from 'vitest';
import { ALLOWED_FOR } from '../../../src/contract/agent/agent-call.ts';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import type { RequestTableQuery } from '../../../src/store/approval/request-table.ts';
import { MIGRATION_TABLE } from '../../../src/store/database/migration-table.ts';
import type { Store } from '../../../src/store/open.ts';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

describeOnEachDatabase('the table of requests', (fresh) => {
  let database: Awaited<ReturnType<typeof fresh>>;
  let store: Store;
  beforeEach(async () => {
    database = await fresh();
    store = await database.open();
    await store.migrate();
  });
  const decide = async (decision: object, terms: Partial<ApprovalRequestInput> = {}): Promise<string> => {
    const request = await openOn(store, terms);
    const { digest } = await request.item();
    const answer = await request.decide({ by: 'ana', verdict: 'approve', digest, reason: 'because', ...decision });
    expect(answer.outcome).toBe('accepted');
    return request.requestId;
  };
  const list = async (query: Partial<RequestTableQuery> = {}) =>
    (await store.requestTable.list({ limit: 10, ...query })).map(({ row }) => row);
  const listIds = async (query: Partial<RequestTableQuery>) => (await list(query)).map(({ requestId }) => requestId);
  const about = (kind: string) => ({ action: { kind, target: {}, payload: {} } });

  it('lists the last decision first, page by page, and leaves out open requests on demand', async () => {
    const first = await decide({});
    const open = (await openOn(store)).requestId;
    const last = await decide({ verdict: 'reject' });

    const [row] = await list({ limit: 1 });

    expect(row?.requestId).toBe(last);
    expect(await listIds({ after: row })).toEqual([open, first]);
    expect(await listIds({ after: row, isClosed: true })).toEqual([first]);
    expect(await listIds({ since: row?.time })).toEqual([last]);
    expect(await listIds({ until: row?.time, ids: [first, last] })).toEqual([first]);
    expect(await listIds({ ids: [] })).toEqual([]);
  });

  it('filters by result and searches titles, also for % and in any letter case', async () => {
    const sale = await decide({}, { title: 'Offer 20% off' });
    const other = await decide({ verdict: 'reject' }, { title: 'Offer 200 seats' });

    expect(await listIds({ result: 'done', person: 'ana' })).toEqual([sale]);
    expect(await listIds({ search: 'OFFER' })).toEqual([other, sale]);
    expect(await listIds({ search: '20%' })).toEqual([sale]);
  });

  it('lists each name once, and finds a name of any length', async () => {
    const agent = `${'ä'.repeat(5_000)}\0`;
    const id = await decide({}, { ...about('pay'), context: { agent } });
    for (const kind of ['mail', 'pay', 'zip']) await decide({}, about(kind));

    expect(await store.requestTable.listNames('tool', 10)).toEqual(['mail', 'pay', 'zip']);
    expect(await store.requestTable.listNames('tool', 2)).toEqual(['mail', 'pay']);
    expect(await store.requestTable.listNames('person', 10)).toEqual(['ana']);
    expect(await listIds({ agent })).toEqual([id]);
  });

  it('takes an approval for the session for no edit, and a typed take-back for a rejection', async () => {
    await decide({ edits: { [ALLOWED_FOR]: 'claude/1' } }, anAgentCall());
    await decide({ verdict: 'reject', reason: 'the approval was taken back' });

    const [typed, forSession] = await list();

    expect(forSession).toMatchObject({ answer: 'approved', decisions: [{ isForSession: true }] });
    expect(forSession?.decisions[0]).not.toHaveProperty('edits');
    expect(typed).toMatchObject({ answer: 'rejected', decisions: [{ verdict: 'reject' }] });
  });

  it('redacts credentials in titles, reasons and edits', async () => {
    const action = { kind: 'login', target: {}, payload: { password: 'old words' } };
    const terms = { title: 'Use token=abc123def', action, editable: ['password'] };
    await decide({ reason: 'now token=abc123def', edits: { password: 'new words' } }, terms);

    const [row] = await list();

    expect(row?.answer).toBe('edited');
    expect(JSON.stringify(row)).not.toMatch(/abc123def|words/);
  });

  it('forgets the name of an agent that only the erased context had', async () => {
    await decide({}, { context: { agent: 'clerk' } });
    expect(await store.requestTable.listNames('agent', 10)).toEqual(['clerk']);

    await store.pruning.pruneRequests({ from: '', before: '9999' }, { isDryRun: false, nowMs: Date.now() });

    expect(await store.requestTable.listNames('agent', 10)).toEqual([]);
  });

  it('gets the requests from before its migration', async () => {
    const id = await decide({}, about('pay'));
    await database.execute(`drop table request_keys;
      create index requests_decided_by_status on requests (status);
      delete from ${MIGRATION_TABLE} where name = '0050_request_keys'`);

    await store.migrate();

    expect(await listIds({ person: 'ana', tool: 'pay' })).toEqual([id]);
  });
});
