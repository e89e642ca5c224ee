import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import Sqlite from 'libsql';
import { beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { isGivenBack } from '../../../src/integrations/calls/give-back.ts';
import type { CallRequest } from '../../../src/policy/call/call-request.ts';
import { getCallStatus, isReplaceable, keepsApproval } from '../../../src/policy/call/call-status.ts';
import { emptyRequest } from '../../../src/policy/erasure/request.ts';
import { isErased, REMOVED } from '../../../src/policy/retention.ts';
import type { Database } from '../../../src/store/database/database.ts';
import { missingFields } from '../../../src/store/database/migrations/0064-missing-fields.ts';
import { openDatabase, type Store } from '../../../src/store/open.ts';
import { forgeRequest, type Forged } from '../../operations/audit/tamper.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

const TIME = '2020-01-01T00:00:00.000Z';
const TEMPORAL_AWAY = 'Mandate could not reach its Temporal server, so the tool was not started.';
const LOST_CLAIM = 'The database was restored to a time before an earlier execution of this call.';

/** The requests that 0.4.0 has written, as JSON. */
let recorded: string[];
beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mandate-format-'));
  const file = join(folder, 'old.db');
  await writeFile(file, gunzipSync(readFileSync(new URL('./format-6.db.gz', import.meta.url))));
  const old = new Sqlite(file);
  recorded = (old.prepare('select state from requests').all() as { state: string }[]).map(({ state }) => state);
  old.close();
  await rm(folder, { recursive: true });
});

function findRecorded(text: string): Forged {
  return JSON.parse(recorded.find((state) => state.includes(text))!) as Forged;
}

/** Returns an approved call that has failed without the marks of an interruption. */
function aFailedCall(error: string): Forged {
  const state = findRecorded('the bank did not answer');
  const { question } = findRecorded('"status":"completed"');
  return { ...state, question, draft: { ...state.draft, status: 'completed_with_error', error } };
}

describeOnEachDatabase('the migration of rows without codes', (fresh) => {
  let store: Store;
  let database: Database;
  beforeEach(async () => {
    const created = await fresh();
    store = await created.open();
    database = await openDatabase(created.location);
    onTestFinished(() => database.close());
  });

  const migrateRows = () => database.runSlowSchemaChange((db) => missingFields.up(db));
  const listRows = () => database.read((db) => db.selectFrom('requests').selectAll().orderBy('id').execute());

  async function insertRequests(states: readonly string[]): Promise<void> {
    const columns = { execution: 'e', given: 'g', version: 7, lastCall: 'c', lastAnswer: 'null', createdAt: TIME };
    const rows = states.map((state, index) => ({ id: `r${index}`, workflowId: `w${index}`, state, ...columns }));
    const ended = rows.map((row) => ({ ...row, status: 'completed', ended: 1 }));
    await database.write((tx) => tx.insertInto('requests').values(ended).execute());
  }

  async function migrateRequest(state: Forged): Promise<CallRequest> {
    await insertRequests([JSON.stringify(state)]);
    await migrateRows();
    return (await store.requests.get('r0'))!.state as CallRequest;
  }

  it('adds to the state of each request, and changes nothing else', async () => {
    // More than two pages.
    await insertRequests(Array.from({ length: 35 }, () => recorded).flat());
    const before = await listRows();

    await migrateRows();

    const after = await listRows();
    expect(after).toEqual(before.map((row) => ({ ...row, state: expect.any(String) })));
    for (const [index, { state }] of after.entries()) {
      const { question, draft } = JSON.parse(state) as CallRequest;
      expect(JSON.parse(state)).toMatchObject(JSON.parse(before[index]!.state));
      expect(question?.approval.takenBackBy === undefined).toBe(question === undefined);
      expect(draft?.errorCause === undefined).toBe(draft?.error === undefined);
    }
  });

  it("doesn't write a current, a migrated or a damaged row", async () => {
    await insertRequests(recorded);
    await migrateRows();
    await openOn(store, { context: { because: 'no rule names this call' } });
    await database.write(async (tx) => {
      await tx.updateTable('requests').set({ state: 'not JSON' }).where('id', '=', 'r0').execute();
      await tx.updateTable('requests').set({ state: '{ "requestId": "r1" }' }).where('id', '=', 'r1').execute();
      await tx.updateTable('requests').set({ state: '{ "question": {} }' }).where('id', '=', 'r2').execute();
    });
    const before = await listRows();

    await migrateRows();

    expect(await listRows()).toEqual(before);
  });

  it('marks a take-back, whatever the keys and characters of the payload', async () => {
    const state = findRecorded('the approval was taken back');
    state.draft.request.action.payload = { takenBackBy: null, errorCause: '\0', grounds: '\ud83d' };

    expect(await migrateRequest(state)).toMatchObject({
      question: { approval: { takenBackBy: 'ana' } },
      draft: { ...state.draft, errorCause: { code: 'rejected', takenBackBy: 'ana' } },
    });
  });

  it('gives codes to the warnings, the note and the reason of a call, and retention erases them', async () => {
    const state = findRecorded('"status":"pending"');
    const repeatConcern = 'A call for Secret is running (action a1). A call for Secret waits for approval (action b2).';
    const concern = `${repeatConcern} Secret has changed. Advice.`;
    const because = 'the call exceeds the budget of Secret';
    Object.assign(state.draft.call, { concern, repeatConcern, because, warning: 'Advice.' });
    state.draft.call.question.context = { earlierError: 'Secret has failed.' };
    Object.assign(state.question.subject.context, { concern, because, found: 'Secret has failed.' });

    const migrated = await migrateRequest(state);

    const concerns = [
      { code: 'possible_duplicate', text: repeatConcern, ids: ['a1', 'b2'], approvedIds: ['a1'] },
      { code: 'legacy', text: 'Secret has changed.' },
    ];
    const note = { code: 'legacy', text: 'Secret has failed.' };
    const grounds = { code: 'over_budget', budget: 'Secret' };
    expect(migrated.draft.call).toMatchObject({ concerns, note, grounds });
    expect(migrated.draft.call.question.context).toEqual({});
    expect(migrated.question).toMatchObject({ warnings: [...concerns, note], grounds });
    expect(JSON.stringify(emptyRequest(migrated))).not.toContain('Secret');
  });

  it.each(['Rejected by ana: Secret', 'Rule pay now denies this call: Secret', 'The tool was not started: Secret'])(
    'lets retention erase the cause of "%s"',
    async (error) => {
      const migrated = await migrateRequest(aFailedCall(error));

      expect(migrated.draft.errorCause?.code).not.toBe('other');
      expect(JSON.stringify(emptyRequest(migrated))).not.toContain('Secret');
    },
  );

  it('leaves an erased call erased, so that no action continues it', async () => {
    const state = findRecorded('"isInterrupted":true');
    state.draft.call.because = REMOVED;

    const migrated = await migrateRequest(state);

    expect(isErased(migrated.draft.call)).toBe(true);
    expect(isReplaceable(migrated, 0)).toBe(false);
  });

  it("marks a claim that was given back, but doesn't renew its approval", async () => {
    const migrated = await migrateRequest(aFailedCall(TEMPORAL_AWAY));

    expect(isGivenBack(migrated.draft)).toBe(true);
    expect(isGivenBack((emptyRequest(migrated) as CallRequest).draft)).toBe(true);
    expect(getCallStatus(migrated)).toBe('failed');
    expect(keepsApproval(migrated, 0)).toBe(false);
  });

  it('marks a lost claim', async () => {
    const state = findRecorded('the bank did not answer');
    state.draft.error = LOST_CLAIM;

    expect((await migrateRequest(state)).draft.call.hasLostClaim).toBe(true);
  });

  it.each([TEMPORAL_AWAY, LOST_CLAIM])('marks nothing if a tool has reported "%s"', async (error) => {
    const state = aFailedCall(error);
    Object.assign(state.draft, { errorCause: { code: 'other' } });

    const { draft } = await migrateRequest(state);

    expect(isGivenBack(draft)).toBe(false);
    expect(draft.call.hasLostClaim).toBeUndefined();
  });

  it('tells the members of a group from the people who were asked by name', async () => {
    const changer = { by: 'olga', time: TIME };
    for (const id of ['ana', 'ben'])
      await store.principals.add({ id, kind: 'person', groups: ['owners'], email: null }, changer);
    const approvers = [{ group: 'owners' }, { id: 'dan', groups: ['legal'] }];
    const request = await openOn(store, { approvers, rule: { quorum: 2 } });
    await forgeRequest(database, request.requestId, ({ question }) => Object.assign(question, { askedAs: undefined }));
    await store.principals.update('ben', { leave: ['owners'] }, changer);

    await migrateRows();

    expect(await request.decide('ben', 'approve')).toMatchObject({ outcome: 'NotAnApprover' });
    expect(await request.decide('dan', 'approve')).toMatchObject({ outcome: 'accepted' });
    expect(await request.decide('ana', 'approve')).toMatchObject({ status: 'approved' });
  });

  it('says why a gate has failed', async () => {
    const expired = 'No approver decided before the deadline. Start it again.';
    const errors = [expired, 'Rejected by ana: no', 'It broke.'].map((error) => ({ error }));
    const state = JSON.stringify({ stages: [...errors, { error: expired, errorCode: 'other' }] });
    const ids = { id: 'r', workflowId: 'w', execution: 'e', version: 1, callId: 'c', lastAnswer: 'null' };
    const run = { ...ids, request: '{}', pipeline: 'p', status: 'rejected', startedAt: TIME, state } as const;
    await database.write((tx) => tx.insertInto('runs').values(run).execute());

    await migrateRows();

    const row = await database.read((db) => db.selectFrom('runs').select('state').executeTakeFirstOrThrow());
    const { stages } = JSON.parse(row.state) as { stages: { errorCode?: string }[] };
    expect(stages.map(({ errorCode }) => errorCode)).toEqual(['expired', 'rejected', undefined, 'other']);
  });

  it('turns the concern of an MCP call into a warning', async () => {
    const details = JSON.stringify({ session: 's', concern: 'It may be a retry.' });
    const call = { id: 'k', scope: 's', digest: 'd', identity: 'i', message: 'm', answered: 0, changedAt: TIME };
    await database.write((tx) =>
      tx
        .insertInto('mcp_calls')
        .values({ ...call, details })
        .execute(),
    );

    await migrateRows();

    const concern = { code: 'legacy', text: 'It may be a retry.' };
    expect(await store.mcpCalls.get('k')).toMatchObject({ session: 's', concern });
  });
});
