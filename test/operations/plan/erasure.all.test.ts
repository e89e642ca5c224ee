import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { proveDecision, proveSettlement } from '../../../src/client.ts';
import { getStoreLocation } from '../../../src/config/config.ts';
import { PINS_FILE } from '../../../src/contract/dispatch/mcp-server.ts';
import { toExportedEntry } from '../../../src/policy/ledger-content.ts';
import { REMOVED } from '../../../src/policy/retention.ts';
import { verifyLedger } from '../../../src/policy/verify-ledger.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { BANK_COMMAND } from '../../integrations/mcp/runs/bank.ts';
import { TOOLS } from '../../integrations/mcp/runs/recheck-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { findColumns, findFiles, pruneContent } from '../../support/erasure.ts';
import { PageWorld } from '../../support/page-world.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { ANA, Run, type Setup, type World } from '../../workflows/workflow-agent/world.ts';
import { AuditedOffboarding, finish } from './world.ts';

// Each text has this name, followed by the place that it comes from.
const NAME = 'Quistgaard';
const RULES =
  'version: 2\napprovers: [ana]\nask: [{ tool: send_letter, editable: [text], show: { Address: context.address } }]\n';
const BANK = { command: BANK_COMMAND, read: ['balance'], stateless: true };

const write = (customer: string, payload: object = {}, more: object = {}) =>
  tool('propose', {
    action: { kind: 'send_letter', target: { customer }, payload: { text: `${NAME}Payload`, ...payload } },
    ...more,
  });

class Letters extends AuditedOffboarding {
  protected override readonly kinds = {
    names: ['send_letter'],
    module: new URL('fixtures/letter-kinds.mjs', import.meta.url),
  };

  override open({ config, ...options }: Parameters<World['open']>[0] = {}): Promise<void> {
    const pins = { 'bank/balance': { inputSchema: TOOLS[0]?.inputSchema } };
    const files = { 'tools.json': JSON.stringify(TOOLS), [PINS_FILE]: JSON.stringify(pins), 'rules.yaml': RULES };
    const rules = { kinds: ['send_letter'], file: 'rules.yaml' };
    return super.open({ ...options, files, config: { ...config, mcp: { bank: BANK }, rules } });
  }

  startJob(stage: Setup['stage']): Promise<Run> {
    return this.start({
      inputs: { customer: `${NAME}Input` },
      agent: { objective: 'Write to {{ inputs.customer }}.', budget: { overseer: ANA } },
      stage: { reads: ['bank'], actions: [{ kind: 'send_letter', approval: 'rules' }], ...stage },
    });
  }
}

describeOnSharedDatabases('a name in a run', (useDatabase) => {
  const world = new Letters();
  beforeAll(async () => {
    const { DATABASE_URL: url } = await useDatabase();
    await world.openWithProofs(url === undefined ? undefined : { url });
  });
  afterAll(() => world.close());

  async function reject(requestId: string, reason: string): Promise<void> {
    const { digest } = await world.client.request(requestId);
    const decision = { decisionId: randomUUID(), verdict: 'reject', digest, reason } as const;
    await castVote(
      world.client,
      requestId,
      proveDecision(await tokenFor(world.mandate.store, 'ana'), requestId, decision),
    );
  }

  /** Asks, reads and plans three times: the first plan is redirected, and the second has an unticked and a failing step. */
  async function runPlans(): Promise<Run> {
    await writeFile(path.join(world.folder, 'account'), `${NAME}Read`);
    const run = await world.startJob({ plan: { agent: true, exact: true, replan: true, approval: ANA } });
    (await run.next()).reply({ unawaited: [tool('ask', `Is it ${NAME}Question?`)], end: 'return', result: '' });
    const question = await run.request();
    await world.approve(question, { reason: `No, ${NAME}Answer` });

    (await (await run.nextInTurn(2)).step(write(`${NAME}Withdrawn`))).finish();
    const withdrawn = await run.request(question);
    await world.client.operate(run.id, { order: 'redirect', adjustments: `Spare ${NAME}Redirect`, reason: NAME });

    const read = tool('read', 'bank/balance', { to: `${NAME}Argument`, fault: 'file', path: 'account' });
    const steps = [write(`${NAME}Step`), write(`${NAME}Unticked`), write(`${NAME}Failed`, { fault: 'fails' })];
    let prompt = await (await run.next()).step(read);
    for (const step of steps) prompt = await prompt.step(step);
    prompt.finish(`A plan for ${NAME}Summary`);
    const first = await run.request(withdrawn);
    await world.approve(first, { edits: { skip: [2] }, reason: `Mind ${NAME}Comment` });

    (await (await run.next()).step(write(`${NAME}Second`))).finish();
    await world.approve(await run.request(first));
    (await run.next()).finish(`Wrote to ${NAME}Result`);
    await run.result();

    const { draftId: requestId } = await run.action('completed');
    const { receiptDigest: receipt = '' } = await world.client.draft(requestId);
    await world.client.correct({ requestId, receipt, reason: `${NAME}Correction got nothing` });
    return run;
  }

  /** Has an edit, a rejection, an unknown outcome, a finding, a pause and a cancellation. */
  async function runActions(): Promise<Run> {
    const approval = { ...ANA, title: 'Letter for {{ inputs.customer }}', editable: ['text'] };
    const run = await world.startJob({ plan: undefined, actions: [{ kind: 'send_letter', approval }] });
    const reported = await (
      await run.next()
    ).step(tool('error', `${NAME}Type`, `${NAME}Reported is unknown`), tool('output', `${NAME}Output`, NAME));
    reported.call(write(`${NAME}Target`, {}, { title: `${NAME}Title`, reason: `${NAME}Reason` }));
    const edited = await run.request();
    await world.approve(edited, { edits: { text: `${NAME}Edit` } });

    (await run.next()).call(write(`${NAME}Rejected`));
    const rejected = await run.request(edited);
    await reject(rejected, `Not to ${NAME}Rejection`);

    (await run.next()).call(write(`${NAME}Lost`, { fault: 'lost' }));
    const lost = await run.request(rejected);
    await world.approve(lost);
    await run.action('needs_reconciliation');
    const found = { reason: `${NAME}Reconciliation has it`, url: `https://example.org/${NAME}Link` };
    const token = await tokenFor(world.mandate.store, 'gus');
    const answer = await world.client.reconcile(lost, proveSettlement(token, lost, { outcome: 'happened', ...found }));
    expect(answer).toMatchObject({ outcome: 'accepted' });

    (await run.next()).call(tool('finding', { title: `${NAME}Finding is a minor`, details: { name: NAME } }));
    await run.request(lost);
    await world.client.operate(run.id, { order: 'pause', reason: `${NAME}Pause has called` });
    await world.client.operate(run.id, { order: 'cancel', reason: `${NAME}Cancellation has left` });
    await run.result();
    return run;
  }

  let runs: Run[] = [];

  it('is stored, but never hashed, and the ledger verifies with its signatures', async () => {
    const { mandate } = world;
    runs = [await runPlans(), await runActions()];
    const places = `Input Question Answer Withdrawn Redirect Argument Read Step StepStreet StepReceipt Unticked Payload
      FailedError Summary Comment Second Result Correction Type Reported Output Target Title Reason Edit Rejected
      Rejection LostError Reconciliation Link Finding Pause Cancellation`.split(/\s+/);

    const missing: string[] = [];
    for (const place of places) if ((await findColumns(mandate, NAME + place)).length === 0) missing.push(place);

    expect(missing).toEqual([]);
    expect(await findColumns(mandate, NAME)).not.toContain('ledger.body');
    expect(await mandate.verifyLedger()).toMatchObject({
      ok: true,
      signatures: { valid: 6, unchecked: {} },
      report: { differingRows: 0, unchecked: [] },
    });
  });

  it("fails verification if an action's entries are erased without its row", async () => {
    const { draftId } = await runs[1]!.action('completed');
    const database = await openDatabase(getStoreLocation(world.mandate.config));
    try {
      const rows = await database.write((tx) =>
        tx.deleteFrom('ledger_contents').where('requestId', '=', draftId).returningAll().execute(),
      );
      const audit = await world.mandate.verifyLedger();
      await database.write((tx) => tx.insertInto('ledger_contents').values(rows).execute());

      expect(audit).toMatchObject({ ok: false, broken: { reason: expect.stringContaining(draftId) } });
    } finally {
      await database.close();
    }
  });

  it('is nowhere in the database after retention, and the ledger still verifies', async () => {
    const { mandate } = world;
    const { ledger, notifications } = mandate.store;
    const due = { before: new Date(Date.now() + 60_000).toISOString(), limit: 1 };
    await until('all deliveries', async () => (await notifications.listDueIds(due)).length === 0);
    const expectHead = (await ledger.getLastEntry())?.hash;

    await pruneContent(mandate);

    // Searches and titles keep texts in lower case.
    for (const text of [NAME, NAME.toLowerCase()]) {
      expect(await findColumns(mandate, text)).toEqual([]);
      expect(findFiles(mandate.folder, text)).toEqual([]);
    }
    const exported = (await ledger.listEntries()).map(toExportedEntry);
    expect(await verifyLedger(exported, { expectHead })).toMatchObject({ ok: true });
    expect(await mandate.verifyLedger()).toMatchObject({
      ok: true,
      signatures: { valid: 0, unchecked: { erased: 6 } },
      report: { differingRows: 0 },
    });
  });

  it('leaves the outcomes in the report, and pages that open', async () => {
    const { store } = world.mandate;
    const page = new PageWorld(store, { mandate: world.client, operators: [{ id: 'gus' }] });
    const cookie = await page.signIn('gus');
    const paths = ['/ledger', '/runs', '/agents/oncall'];
    for (const { id } of runs) {
      const requests = await store.requests.listStates({ run: id, limit: 100 });
      paths.push(`/runs/${id}`, `/runs/${id}/report`, `/runs/${id}/stages/work`, `/ledger?run=${id}`);
      paths.push(...requests.map(({ requestId }) => `/requests/${requestId}`));
      paths.push(...(await store.ledger.listEntries({ run: id })).map(({ position }) => `/ledger/${position}`));
    }

    const broken: string[] = [];
    for (const each of paths) if ((await page.get(each, cookie)).status !== 200) broken.push(each);

    expect(broken).toEqual([]);
    expect(await world.client.report(runs[1]!.id)).toMatchObject({
      status: 'cancelled',
      inputs: {},
      effects: [
        { kind: 'send_letter', status: 'completed', receipt: {}, approvedBy: ['ana'] },
        { status: 'rejected', error: REMOVED, errorCause: { code: 'rejected' } },
        { status: 'completed' },
      ],
    });
  });

  it("keeps an erased action's key used", async () => {
    const run = await world.startJob({ plan: undefined });
    (await run.next()).call(write(`${NAME}Target`));
    await finish(run);

    expect(await run.entries('effect.claimed')).toEqual([]);
    expect(await run.entries('draft.ended')).toMatchObject([{ errorCause: { code: 'key_used' } }]);
  });

  it('stays while a later run continues its run, and goes with that one', async () => {
    const failed = await world.startJob({ plan: undefined, actions: [{ kind: 'send_letter', approval: ANA }] });
    (await failed.next()).call(write(`${NAME}Continued`));
    await world.approve(await failed.request());
    (await failed.next()).reply({ end: 'fail' });
    await failed.result();
    const again = new Run(world, (await world.client.start({ of: failed.id, from: 'work', requester: 'gus' })).runId);
    const prompt = await again.next();

    await pruneContent(world.mandate);
    const { draftId } = await failed.action('completed');
    const kept = await world.mandate.store.requests.get(draftId);
    prompt.finish();
    await again.result();
    await pruneContent(world.mandate);

    expect(kept?.state.draft?.request.action.target).toEqual({ customer: `${NAME}Continued` });
    expect(await findColumns(world.mandate, `${NAME}Continued`)).toEqual([]);
  });
});
