import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { createMandate } from '../../../src/client.ts';
import { actionWorkflowId, approvalWorkflowId, runWorkflowId } from '../../../src/contract/ids.ts';
import { REMOVED } from '../../../src/policy/retention.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { holdOpenWork } from '../../../src/store/operations/hold-open-work.ts';
import { acceptLostWorkflows } from '../../../src/worker/accept-lost.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { backUp } from '../../support/backup.ts';
import { pruneContent } from '../../support/erasure.ts';
import { closeGap, resumeEverything } from '../../support/gap.ts';
import { PageWorld } from '../../support/page-world.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';
import { Offboarding, payExpenses, revoke } from '../../workflows/plan/offboarding.ts';
import type { Run } from '../../workflows/workflow-agent/world.ts';
import { forgeRequest } from '../audit/tamper.ts';
import { finish, listRows } from './world.ts';

const REASON = 'he can still sign in';

const world = new Offboarding();
const getFile = (): string => path.join(world.mandate.folder, 'mandate.db');
beforeAll(async () => {
  await world.open({ config: { operators: [{ id: 'olga' }] } });
  await world.startWorker();
  for (const person of ['ana', 'fay', 'gus', 'olga']) await tokenFor(world.mandate.store, person);
});
afterEach(async () => {
  const audit = await world.mandate.verifyLedger();
  if (!audit.ok) throw new Error(audit.broken.reason);
});
afterAll(() => world.close());

const readDraft = async (id: string) => (await world.mandate.store.requests.get(id))?.state.draft;

async function correct(requestId: string, more: object = {}) {
  const { receiptDigest: receipt = '' } = await world.client.draft(requestId);
  return world.client.correct({ requestId, receipt, reason: REASON, by: 'olga', ...more });
}

async function findFirstStep(run: Run): Promise<string> {
  return (await world.client.show(run.id)).plans![0]!.steps[0]!.action!.draftId;
}

async function revokeAndFinish(system: string) {
  const { run, planId } = await world.plan([revoke(system)]);
  await run.decide('approve');
  await finish(run);
  return { run, planId, id: await findFirstStep(run) };
}

/** Returns a run whose first plan has revoked one access, and whose second waits for approval. */
async function reachSecondPlan(first: string, second: string): Promise<Run> {
  const plan = { agent: true as const, exact: true, replan: true, approval: { approvers: [{ id: 'ana' }] } };
  const { run } = await world.plan([revoke(first)], { stage: { plan } });
  await run.decide('approve');
  (await (await run.next()).step(revoke(second))).finish(`${first} is done, so ${second} is next.`);
  await run.request();
  return run;
}

describe('the next action with the values of a corrected one', () => {
  const SHOWS_BOTH = /HD-4711.*olga then found.*he can still sign in/;
  const WITHOUT_PLAN = { stage: { plan: undefined } };

  async function propose(system: string) {
    const run = await world.start(WITHOUT_PLAN);
    (await run.next()).call(revoke(system));
    return run;
  }

  it('needs an approver, who sees the receipt and the correction, and the one after it does not', async () => {
    await correct((await revokeAndFinish('Mail')).id);

    const next = await propose('Mail');
    const { context } = await world.client.request(await next.request());
    expect(context['concern']).toMatch(SHOWS_BOTH);
    expect(await next.effects()).toEqual([]);
    await next.decide('approve', { by: 'gus' });
    await finish(next);
    expect(await next.effects()).toHaveLength(1);

    const later = await propose('Mail');
    await finish(later);
    expect(await later.entries('approval.requested')).toEqual([]);
    expect(await later.effects()).toHaveLength(1);
  });

  it('needs only the decision on its plan, which shows both', async () => {
    await correct((await revokeAndFinish('Chat')).id);

    const { run, list, answers } = await world.plan([revoke('Chat'), revoke('Calendar')]);
    await run.decide('approve');
    await finish(run);

    expect(list.steps.map(({ warnings }) => warnings)).toMatchObject([
      [{ text: expect.stringMatching(SHOWS_BOTH) }],
      [],
    ]);
    expect(JSON.stringify(answers)).not.toContain(REASON);
    expect(await run.entries('approval.requested')).toHaveLength(1);
    expect(await run.effects()).toHaveLength(2);
  });
});

describe('a correction', () => {
  it('turns a completed action into a failed one in the ledger and the reports', async () => {
    const { run, id } = await revokeAndFinish('Slack');
    const { receiptDigest: receipt } = await world.client.draft(id);

    expect(await correct(id)).toMatchObject({ outcome: 'accepted' });
    expect(await correct(id, { receipt })).toMatchObject({ outcome: 'unchanged' });

    const failed = { status: 'completed_with_error', errorCause: { code: 'corrected' } };
    expect(await world.client.draft(id)).toMatchObject({ ...failed, correctedReceipt: { ticket: 'HD-4711' } });
    expect(await run.entries('effect.corrected')).toMatchObject([{ by: 'olga', reason: REASON }]);
    expect(await world.client.report(run.id)).toMatchObject({
      effects: [failed],
      plans: [{ steps: [{ status: 'failed' }] }],
      warnings: [{ code: 'action_failed', actionId: id }],
    });
    expect(await world.client.show(run.id)).toMatchObject({ hasFailedAction: true });
    expect((await listRows(world, run)).find(({ requestId }) => requestId === id)?.outcome).toBe('failed');
  });

  it('needs an operator, the right receipt and a completed action, and is no reconciliation', async () => {
    const { id, planId } = await revokeAndFinish('GitHub');
    const { run } = await world.plan([revoke('Broken')]);
    await run.decide('approve');
    await finish(run);

    expect(await correct(id, { by: 'ana' })).toMatchObject({ outcome: 'NotAnOperator' });
    expect(await correct(id, { receipt: '0123456789abcdef' })).toMatchObject({ outcome: 'Invalid' });
    expect(await correct(id, { requestId: planId })).toMatchObject({ outcome: 'Invalid' });
    expect(await correct(id, { requestId: await findFirstStep(run) })).toMatchObject({ outcome: 'Invalid' });
    expect(await world.client.reconcile(id, { by: 'olga', outcome: 'did_not_happen' })).toMatchObject({
      outcome: 'AlreadySettled',
      message: expect.stringContaining(`mandate correct ${id}`),
    });
    expect(await readDraft(id)).toMatchObject({ status: 'completed' });
  });

  it('withdraws the step that waits for approval, and stops its plan', async () => {
    const { run } = await world.plan([revoke('Jira'), payExpenses('hotel', 5_000), revoke('Figma')]);
    await run.decide('approve');
    const waitingId = await run.request();

    await correct(await findFirstStep(run));
    const closing = await run.next();
    closing.finish();

    expect(closing.turn.prompt).toContain('did not happen');
    expect(await run.result()).toMatchObject({ status: 'failed' });
    expect(await readDraft(waitingId)).toMatchObject({ status: 'cancelled' });
    expect(await run.effects()).toHaveLength(1);
  });

  it('stops a plan that was made before it, and is approved afterwards', async () => {
    const run = await reachSecondPlan('Okta', 'Miro');

    await correct(await findFirstStep(run));
    await run.decide('approve');
    const closing = await run.next();
    closing.finish();

    expect(await run.result()).toMatchObject({ status: 'failed' });
    expect(await run.effects()).toHaveLength(1);
    expect(closing.turn.prompt).toContain('did not happen');
  });

  it('fails an open stage, although a similar action has run in between', async () => {
    const run = await reachSecondPlan('Asana', 'Trello');
    await run.decide('approve');
    const closing = await run.next();

    await correct(await findFirstStep(run));
    closing.finish();

    expect(await run.result()).toMatchObject({ status: 'failed' });
  });

  it('stops the plan after a step that has already started', async () => {
    const { run } = await world.plan([revoke('Notion'), revoke('Unreachable'), revoke('Zoom')]);
    await run.decide('approve');
    const { draftId } = await run.action('needs_reconciliation');

    await correct(await findFirstStep(run));
    await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });
    await finish(run);

    const [plan] = (await world.client.report(run.id)).plans ?? [];
    expect(plan).toMatchObject({ stop: { step: 3 }, steps: [{ status: 'failed' }, { status: 'done' }, {}] });
    expect((await run.effects()).join()).not.toContain('Zoom');
  });

  it("stops the plan's next step before its claim if the order didn't get to withdraw it", async () => {
    const { run } = await world.plan([revoke('AWS'), payExpenses('flight', 5_000)]);
    await run.decide('approve');
    const requestId = await run.request();
    const finding = { by: 'olga', reason: REASON, time: new Date().toISOString() };

    await world.mandate.store.corrections.correct({ id: await findFirstStep(run), run: run.id }, finding);
    await run.decide('approve', { by: 'fay' });
    await finish(run);

    expect(await readDraft(requestId)).toMatchObject({ errorCause: { code: 'earlier_corrected' } });
    expect(await run.effects()).toHaveLength(1);
  });

  it('is given on the command line with the digest that `show` prints', async () => {
    const { id } = await revokeAndFinish('VPN');
    const { address, namespace } = world.mandate;
    const cli = await openCli({ TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: namespace });
    onTestFinished(() => cli.remove());

    const [, receipt = ''] = /^receipt +(\w+)$/m.exec((await cli.run(['show', id])).stdout) ?? [];
    const corrected = await cli.run(['correct', id, '--receipt', receipt, '--reason', REASON, '--as', 'olga']);

    expect(corrected).toMatchObject({ exitCode: 0 });
    expect((await cli.run(['show', id])).stdout).toMatch(/he can still sign in[^]*HD-4711/);
  });

  it("is offered to operators on the action's page", async () => {
    const { id } = await revokeAndFinish('Okta');
    const { store, client } = world.mandate;
    const page = new PageWorld(store, { mandate: createMandate(client), operators: [{ id: 'olga' }] });
    const [ana, olga] = [await page.signIn('ana'), await page.signIn('olga')];
    const read = async (cookie: string) => (await page.get(`/requests/${id}`, cookie)).text();
    const shown = await read(olga);
    const findValue = (name: string) => new RegExp(`name="${name}" value="([^"]+)"`).exec(shown)?.[1] ?? '';
    expect(await read(ana)).not.toContain('/correct');

    const fields = { form: findValue('form'), receipt: findValue('receipt'), reason: REASON };
    expect((await page.send(`/requests/${id}/correct`, fields, olga)).status).toBe(200);

    expect(await read(ana)).toMatch(/he can still sign in[^]*HD-4711/);
    expect(await read(olga)).not.toContain('/correct');
  });

  it('fails verification if its row was changed', async () => {
    const { id } = await revokeAndFinish('Badges');
    await correct(id);
    const database = await openDatabase({ file: getFile() });
    onTestFinished(() => database.close());
    const setReason = (reason: string) =>
      forgeRequest(database, id, ({ draft }) => Object.assign(draft.correction, { reason }));

    await setReason('it was only a drill');
    const audit = await world.mandate.verifyLedger();
    await setReason(REASON);

    expect(audit).toMatchObject({ ok: false, broken: { reason: expect.stringContaining('correction') } });
  });

  it.each(['before the run', 'after the run'])('survives the restore of a backup from %s', async (moment) => {
    const { client, store } = world.mandate;
    const early = backUp(getFile());
    const { run, planId, id } = await revokeAndFinish(`Wiki ${moment}`);
    const backup = moment === 'before the run' ? early : backUp(getFile());
    await correct(id);
    for (const workflowId of [runWorkflowId(run.id), approvalWorkflowId(planId), actionWorkflowId(id)]) {
      const query = `WorkflowId = "${workflowId}" AND ExecutionStatus = "Completed"`;
      await until(`${workflowId} to be listed`, async () => (await client.workflow.count(query)).count > 0);
    }
    const executors = await store.executors.listAlive(new Date().toISOString());

    backup.restore();
    const database = await openDatabase({ file: getFile() });
    await holdOpenWork(database, new Date().toISOString(), 'olga', true);
    await database.close();
    for (const executor of executors) await store.executors.recordHeartbeat(executor);
    const deps = { workflows: client.workflow, store, limits: { limits: undefined, perAgent: undefined } };
    await until('the correction to be restored', async () => {
      await guardAgainstLoss(deps);
      await acceptLostWorkflows(deps);
      return (await readDraft(id))?.correction !== undefined;
    });
    await closeGap(store);
    await resumeEverything(store);

    const { digest } = await world.client.draft(id);
    expect(await store.corrections.listUnrepeated([{ digest }])).toHaveLength(1);
    expect(await readDraft(id)).toMatchObject({
      status: 'completed_with_error',
      correction: { by: 'olga', reason: REASON, receipt: { ticket: 'HD-4711' } },
    });
  });

  it('loses its reason to retention, also if it comes later', async () => {
    const [early, late] = [await revokeAndFinish('Payroll'), await revokeAndFinish('Salesforce')];
    await correct(early.id);
    await pruneContent(world.mandate);
    await correct(late.id);

    for (const { id } of [early, late])
      expect(await readDraft(id)).toMatchObject({ error: REMOVED, correction: { by: 'olga', reason: REMOVED } });
  });
});
