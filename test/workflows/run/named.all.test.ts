import { randomUUID } from 'node:crypto';
import { readFile, rm } from 'node:fs/promises';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { createBackup } from '../../../src/cli/operations/create-backup.ts';
import { restoreBackup } from '../../../src/cli/operations/restore-backup.ts';
import { createMandate, proveDecision } from '../../../src/client.ts';
import { signRequest } from '../../../src/client/sign-request.ts';
import { readConfig } from '../../../src/config/config.ts';
import { acceptLostWorkflows } from '../../../src/worker/accept-lost.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnPostgresql, describeOnSqlite, type Fresh } from '../../support/databases.ts';
import { closeGap } from '../../support/gap.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { createPipelineFolder, ERASURE, type PipelineFolder } from '../../support/named-pipelines.ts';
import { aGate } from '../../support/pipelines.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';

const START = { pipeline: 'erasure', inputs: { customer: 42 }, requester: 'sam' };
const ENDS_AT_ONCE = { ...START, inputs: { customer: 0 } };
const CONFIG = {
  operators: [{ id: 'olga' }],
  pipelines: [{ name: 'erasure', file: 'erasure.yaml', starters: [{ id: 'sam' }], maxOpenRuns: 2 }],
};

let mandate: Mandate;
let folder: PipelineFolder;
let env: Record<string, string>;
const tokens: Record<string, string> = {};

const as = (person: string) => createMandate(mandate.client, { token: tokens[person]! });
const newRunId = () => `erasure-${randomUUID()}`;
const start = async (request = START, runId = newRunId()) => (await as('sam').start(request, { runId })).runId;

function useMandate(fresh?: Fresh): void {
  beforeEach(async () => {
    folder = await createPipelineFolder({ 'mandate.yaml': CONFIG, 'erasure.yaml': ERASURE });
    env = { MANDATE_CONFIG: folder.config, MANDATE_TRUST_NAMESPACE: 'no' };
    const location = (await fresh?.())?.location;
    if (location !== undefined && 'url' in location) env['DATABASE_URL'] = location.url;
    mandate = await startMandate({ env, roles: ['worker'] });
    for (const person of ['sam', 'ana', 'bob', 'olga']) tokens[person] = await tokenFor(mandate.store, person);
  });
  afterEach(async () => {
    await mandate.stop();
    await folder.remove();
  });
}

async function waitForRequest(run: string): Promise<{ requestId: string; digest: string }> {
  const find = async () => (await mandate.store.requests.listInbox({ run, limit: 1 }))[0];
  const { requestId } = await until('the request', find);
  return { requestId, digest: (await as('ana').request(requestId)).digest };
}

async function signApproval(person: string, run: string) {
  const { requestId, digest } = await waitForRequest(run);
  return [requestId, proveDecision(tokens[person]!, requestId, { verdict: 'approve', digest })] as const;
}

async function decide(person: string, run: string) {
  return as(person).decide(...(await signApproval(person, run)));
}

async function finish(person: string, run: string): Promise<string> {
  await castVote(as(person), ...(await signApproval(person, run)));
  return (await as(person).result(run)).status;
}

async function restartWith(pipeline: object | string): Promise<void> {
  await mandate.rest();
  await folder.write({ 'erasure.yaml': pipeline });
  await mandate.work(['worker']);
}

describeOnPostgresql('a named pipeline with proofs', (fresh) => {
  useMandate(fresh);

  it('makes one run of fifty simultaneous starts with one ID', async () => {
    const runId = newRunId();

    await Promise.all(Array.from({ length: 50 }, () => start(START, runId)));

    expect(await finish('ana', runId)).toBe('completed');
    expect((await mandate.recorded(runId)).filter((type) => type === 'run.started')).toHaveLength(1);
  });

  it("keeps a run's copy for its approvers, and uses the current one for --of, where the starter can't approve", async () => {
    const waiting = await start();
    await waitForRequest(waiting);

    await restartWith({ ...ERASURE, stages: [aGate({ approvers: [{ id: 'bob' }] })] });

    expect(await finish('bob', await start())).toBe('completed');
    expect(await decide('bob', waiting)).toMatchObject({ outcome: 'NotAnApprover' });
    expect(await decide('sam', waiting)).toMatchObject({ outcome: 'SelfApproval' });
    expect(await finish('ana', waiting)).toBe('completed');
    await folder.write({
      'erasure.yaml': { ...ERASURE, stages: [aGate({ approvers: [{ id: 'bob' }, { id: 'sam' }] })] },
    });
    const repeated = await as('olga').start({ of: waiting, from: 'ask', requester: 'olga' });
    expect(await decide('sam', repeated.runId)).toMatchObject({ outcome: 'SelfApproval' });
    expect(await finish('bob', repeated.runId)).toBe('completed');
  });

  it('frees the ID of a start that a worker has refused, but not that of a terminated one', async () => {
    const [refused, terminated] = [newRunId(), newRunId()];
    const startDirectly = (runId: string, input: object) =>
      mandate.client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId: `run/${runId}`, args: [input] });
    const wrong = signRequest(tokens['sam'], `run/${refused}`, { ...START, inputs: { customer: 'x' } });
    await expect((await startDirectly(refused, wrong)).result()).rejects.toThrow('failed');
    await mandate.rest();
    await (await startDirectly(terminated, START)).terminate();
    await mandate.work(['worker']);

    expect(await finish('ana', await start(START, refused))).toBe('completed');
    await expect(as('sam').result(await start(START, terminated))).rejects.toMatchObject({ type: 'RunFailed' });
  });

  it('frees the ID of a start that a global stop has refused', async () => {
    const runId = newRunId();
    const { globalStops } = mandate.store;
    const createOrder = () => ({ orderId: randomUUID(), by: 'olga', reason: 'drill', time: new Date().toISOString() });
    await globalStops.stopEverything(createOrder());
    const options = { taskQueue: 'mandate', workflowId: `run/${runId}`, args: [START] };
    await expect(mandate.client.workflow.execute('governedRun', options)).rejects.toHaveProperty(
      'cause.type',
      'Frozen',
    );
    while ((await globalStops.getGlobalStop()) !== undefined) await globalStops.resumeNextStep(createOrder());

    expect(await finish('ana', await start(START, runId))).toBe('completed');
    expect(await as('sam').report(runId)).toMatchObject({ status: 'completed', requester: 'sam' });
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('runs on a schedule that an operator sets, with the current file', async () => {
    const terms = { name: newRunId(), cron: '0 2 1 1 *' };
    const request = { ...START, requester: 'olga' };
    const { schedules } = as('olga');
    await expect(as('sam').schedules.set(START, terms)).rejects.toMatchObject({ type: 'NotAllowed' });
    for (const [wrong, name] of [
      [request, 'nightly'],
      [{ ...request, inputs: {} }, terms.name],
    ] as const)
      await expect(schedules.set(wrong, { ...terms, name })).rejects.toMatchObject({ type: 'InvalidInput' });

    expect(await schedules.set(request, terms)).toMatchObject({ pipeline: 'erasure' });
    await folder.write({ 'erasure.yaml': { ...ERASURE, stages: [aGate({ approvers: [{ id: 'bob' }] })] } });
    await mandate.client.schedule.getHandle(`run/${terms.name}`).trigger();
    const runId = await until('the run', async () => (await schedules.show(terms.name)).lastRun);
    await schedules.delete(terms.name);

    expect(await finish('bob', runId)).toBe('completed');
    expect(await mandate.store.runs.get(runId)).toMatchObject({
      isRequesterProven: true,
      request: { requester: 'olga' },
    });
  });
});

describeOnSqlite('a restore after the file has gone', () => {
  useMandate();

  it('records a lost run with its own pipeline, and continues an open one', async () => {
    const open = await start();
    await waitForRequest(open);
    await createBackup(mandate.config, folder.locate('backup'));
    const lost = await start(ENDS_AT_ONCE);
    await as('sam').result(lost);
    const before = await mandate.store.runs.get(lost);
    await restartWith({ ...ERASURE, description: 'The next version.' });
    const { runId: continued } = await as('olga').start({ of: lost, from: 'if', requester: 'olga' });
    await as('olga').result(continued);
    const earlier = mandate;
    await earlier.rest();
    onTestFinished(() => earlier.stop());

    await rm(folder.locate('erasure.yaml'));
    await restoreBackup(readConfig({ MANDATE_DATA: folder.locate('data') }), folder.locate('backup'), 'olga');
    mandate = await startMandate({ env, roles: [], database: await readFile(folder.locate('data/mandate.db')) });
    const { store, client } = mandate;
    const deps = { workflows: client.workflow, store, limits: { limits: undefined, perAgent: undefined } };
    expect(await store.runs.has(lost)).toBe(false);
    const accepted = await until('the lost run', async () => {
      await guardAgainstLoss(deps);
      return (await acceptLostWorkflows(deps)).find(({ id }) => id === `run/${lost}`);
    });
    const rebuilt = await until('the lost continuation', async () => {
      await guardAgainstLoss(deps);
      await acceptLostWorkflows(deps);
      return store.runs.get(continued);
    });
    await closeGap(store);
    while ((await store.globalStops.getGlobalStop()) !== undefined) {
      const order = { orderId: randomUUID(), by: 'olga', reason: 'accepted', time: new Date().toISOString() };
      await store.globalStops.resumeNextStep(order);
    }
    await mandate.work(['worker']);

    expect(accepted.error).toBeUndefined();
    expect(await store.runs.get(lost)).toMatchObject({ status: 'completed', isNamed: true, request: before?.request });
    expect(rebuilt).toMatchObject({
      continuesNamed: true,
      request: { pipeline: { description: 'The next version.' } },
    });
    expect(await finish('ana', open)).toBe('completed');
  });
});
