import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { getStoreLocation } from '../../../src/config/config.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { LedgerFact } from '../../../src/contract/ledger.ts';
import { Clock } from '../../../src/server/frame/clock.ts';
import { auditEntries } from '../../../src/server/record/audit.ts';
import { listLedgerCsvRows, type EntryQuery } from '../../../src/server/record/ledger-rows.ts';
import { decisionSourceText } from '../../../src/server/record/outcome.ts';
import { readTimelineEvents } from '../../../src/server/record/timeline-event.ts';
import type { Database } from '../../../src/store/database/database.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { chained } from '../../store/facts.ts';
import { tokenFor } from '../../support/tokens.ts';
import { deleteMailbox, payExpenses, revoke, transfer } from '../../workflows/plan/offboarding.ts';
import { ANA, type Run } from '../../workflows/workflow-agent/world.ts';
import { forgeRequest, saveReportTables, type Forged } from '../audit/tamper.ts';
import { AuditedOffboarding, finish, listRows } from './world.ts';

const world = new AuditedOffboarding();
let plan: Awaited<ReturnType<typeof world.plan>>;
let stepId: string;

beforeAll(async () => {
  await world.openWithProofs();
  plan = await world.plan([transfer(), revoke('Payroll'), deleteMailbox(), revoke('Broken')]);
  await world.approve(plan.planId, { edits: { skip: [2] }, reason: 'Payroll stays' });
  await finish(plan.run);
  stepId = (await listRows(world, plan.run))[1]!.requestId;
});
afterAll(() => world.close());

async function listSentences(query: EntryQuery): Promise<unknown[]> {
  const sentences = [];
  for await (const row of listLedgerCsvRows(query, world.mandate.store)) sentences.push(row[2]);
  return sentences;
}

describe('the record of an exact plan', () => {
  it("gives each step its title and the plan's decision, without the edit", async () => {
    const [own, ...steps] = await listRows(world, plan.run);
    const { edits, ...decision } = own!.decisions[0]!;

    expect(edits).toEqual([{ field: 'skip', before: [], after: [2] }]);
    expect(steps.map(({ title, answer, approvedIn, decisions }) => [title, answer, approvedIn, decisions])).toEqual(
      plan.list.steps.toSpliced(1, 1).map(({ title }) => [title, 'earlier_approval', plan.planId, [decision]]),
    );
    expect(await world.mandate.store.requestTable.count({ person: 'ana' })).toBe(4);
  });

  it('counts one decision with one signature', async () => {
    const always = { from: '2020-01-01T00:00:00.000Z', to: '9999-01-01T00:00:00.000Z' };

    expect(await world.mandate.store.overview.readFigures([always])).toMatchObject([
      { allowed: 0, waits: { length: 1 } },
    ]);
    expect(await world.mandate.verifyLedger()).toMatchObject({
      ok: true,
      signatures: { valid: 1, unsigned: 0 },
      report: { rows: 4, allowedRows: 0, unchecked: [] },
    });
  });

  it("names the approver in the ledger, the timeline and the agent's export", async () => {
    const state = (await plan.run.state(stepId))!;
    const [event] = await readTimelineEvents(
      [{ id: stepId, at: '', state }],
      world.mandate.store,
      new Clock(Date.now(), 'UTC'),
    );

    expect(await listSentences({ person: 'ana' })).toContain(
      `The action Transfer Jonas's files to Mira completed with an earlier approval of plan ${plan.planId} from ana`,
    );
    expect(event).toMatchObject({
      notes: ['Covered by an earlier approval of the plan from ana'],
      href: expect.stringContaining(plan.planId),
    });
    expect(decisionSourceText(state)).toBe(`ana (earlier approval of plan ${plan.planId})`);
  });

  it('says where the plan stopped, even if technical entries are hidden', async () => {
    expect(await listSentences({ except: ['agent.event'] })).toContain(
      'The plan from oncall stopped at step 4: the step failed',
    );
  });
});

describe('verification fails', () => {
  // oxlint-disable-next-line typescript/no-explicit-any -- The cases reach into the bodies of entries.
  type Fact = Omit<LedgerFact, 'body'> & { body: any };
  type Forgery = (find: (type: string) => Fact, facts: Fact[]) => unknown;
  const copy = (fact: Fact, body = {}): Fact => ({ ...fact, entryId: 'copy', body: { ...fact.body, ...body } });
  const add =
    (body: () => object): Forgery =>
    (find, facts) =>
      facts.push(copy(find('draft.created'), { draftId: 'other', ...body() }));

  it.each<[string, Forgery, RegExp]>([
    ['an unticked step', add(() => ({ ...plan.list.steps[1], step: 2 })), /step 2 .* not approved/],
    ['a step that the plan lacks', add(() => ({ step: 5 })), /step 5 .* not approved/],
    ['a second action for a step', add(() => ({})), /used twice/],
    ['a second start', (find, facts) => facts.push(copy(find('effect.claimed'))), /used twice/],
    ['an unknown plan', add(() => ({ approvedIn: 'nothing' })), /not an approved plan/],
    ['a rejected plan', (find) => (find('approval.ended').body.status = 'rejected'), /not an approved plan/],
    ["another run's plan", (find) => Object.assign(find('draft.created'), { run: 'other' }), /not an approved plan/],
    ['a link without a step', (find) => delete find('draft.created').body.step, /not a step/],
    ['a start without a link', (find) => delete find('draft.created').body.approvedIn, /not a step/],
    ['another digest', (find) => (find('draft.created').body.digest = digestOf(1)), /differs from step 1/],
    ['another payload', (find) => (find('draft.created').body.action.payload.to = 'Eve'), /differs from step 1/],
    ['other defaults', (find) => delete find('draft.created').body.adjustments, /differs from step 1/],
    [
      'the start of another action',
      (find) => (find('effect.claimed').body.digest = digestOf(1)),
      /differs from step 1/,
    ],
    ['a changed list', (find) => find('approval.requested').body.action.payload.steps.pop(), /another action/],
    ['a changed skip', (find) => (find('approval.edited').body.action.payload.skip = []), /another action/],
  ])('for a rewritten ledger with %s', async (_, forge, reason) => {
    const entries = await world.mandate.store.ledger.listEntries();
    const facts = entries.map(({ entryId, run, agent, type, time, body }) => ({
      entryId,
      run,
      agent,
      type,
      time,
      body,
    }));
    forge((type) => facts.find((fact) => fact.type === type)!, facts);

    expect(await auditEntries(ReadableStream.from(chained(facts)), { whole: true })).toMatchObject({
      broken: { reason: expect.stringMatching(reason) },
    });
  });

  let database: Database;
  let undo: () => Promise<void>;
  beforeAll(async () => {
    database = await openDatabase(getStoreLocation(world.mandate.config));
    undo = await saveReportTables(database);
    return () => database.close();
  });
  const listDifferences = async () =>
    (await world.mandate.verifyLedger()).report?.differences.map(({ column }) => column);

  it.each<[string, (state: Forged) => unknown]>([
    ['title', ({ draft }) => (draft.step.title = 'Say goodbye')],
    ['step', ({ draft }) => (draft.step.number = 3)],
    ['approvedIn', ({ draft }) => (draft.step.planId = 'other')],
    ['approvers', ({ draft }) => (draft.planApproval.by = ['fay'])],
    ['answer', ({ draft }) => Object.assign(draft, { planApproval: undefined, approvedBy: 'policy' })],
  ])("for a step's row with a forged %s", async (column, forge) => {
    onTestFinished(undo);
    await forgeRequest(database, stepId, forge);

    expect(await listDifferences()).toContain(column);
  });

  it('for forged facts of a plan', async () => {
    onTestFinished(undo);
    const content = JSON.stringify({ context: { mailbox: { messages: 0 } }, read: [] });
    await database.write((tx) =>
      tx.updateTable('call_facts').set({ content }).where('requestId', '=', plan.planId).execute(),
    );

    expect(await listDifferences()).toEqual(['facts']);
  });
});

describe('verification passes', () => {
  const BY_BOTH = {
    approval: { approvers: [{ id: 'fay' }, { id: 'ana' }], rule: { quorum: 2 }, editable: ['reason'] },
  };

  async function listVerifiedAnswers(run: Run): Promise<string[]> {
    await finish(run);
    const { report, ...audit } = await world.mandate.verifyLedger();
    expect({ ...report, ...audit }).toMatchObject({ ok: true, differences: [], unchecked: [] });
    return (await listRows(world, run)).map(({ answer }) => answer);
  }

  it('for steps with their own request, edit or redacted value', async () => {
    const secret = `ghp_${'a1B2'.repeat(9)}`;
    const { run, planId } = await world.plan(
      [payExpenses('large', 2_000), revoke('Slack', 'leaves'), revoke('Jira', `had ${secret}`)],
      BY_BOTH,
    );
    await world.approve(planId);
    const payment = await run.request();
    await world.approve(payment, {}, 'fay');
    if ((await run.state(payment))?.draft?.status === 'pending') await world.approve(payment);
    for (const changes of [{ edits: { reason: 'has left' } }, {}]) {
      const step = await run.request();
      await world.approve(step, changes, 'fay');
      await world.approve(step, { digest: (await world.client.request(step)).digest });
    }

    expect(await listVerifiedAnswers(run)).toEqual(['approved', 'approved', 'edited', 'approved']);
  });

  it('for an unticked step that is refused, and approved after ask-again', async () => {
    const { run, planId, list } = await world.plan([revoke('Payroll')]);
    await world.approve(planId, { edits: { skip: [1] } });
    const refused = await (await run.next()).step(revoke('Payroll'));
    const request = { ...ANA, title: 'Payroll', action: list.steps[0]!.action, requester: 'gus', run: run.id };
    await (await world.client.ask(request)).result();
    const token = await tokenFor(world.mandate.store, 'ana');
    await createMandate(world.mandate.client, { token }).askAgain(planId, {});
    refused.call(revoke('Payroll'));
    await world.approve(await run.request());

    expect(await listVerifiedAnswers(run)).toEqual(['edited', 'earlier_rejection', 'approved']);
  });
});
