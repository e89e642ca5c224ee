import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import Sqlite from 'libsql';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { listChainRequesters } from '../../../src/activities/run/earlier-requesters.ts';
import { readRunReport } from '../../../src/activities/run/read-report.ts';
import { createBackup } from '../../../src/cli/operations/create-backup.ts';
import { restoreBackup } from '../../../src/cli/operations/restore-backup.ts';
import { createMandate } from '../../../src/client.ts';
import { readConfig } from '../../../src/config/config.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { actionWorkflowId, lostAgentId, runWorkflowId } from '../../../src/contract/ids.ts';
import { acceptLostWorkflows } from '../../../src/worker/accept-lost.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import { castVote } from '../../support/cast-vote.ts';
import { aDispatch, startDispatch } from '../../support/dispatches.ts';
import { closeGap, resumeEverything } from '../../support/gap.ts';
import { startImpatientServer, type OwnServer } from '../../support/impatient-server.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { createPipelineFolder, type PipelineFolder } from '../../support/named-pipelines.ts';
import { aCondition, aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { RunOnStore } from '../../support/run-on-store.ts';
import { until } from '../../support/until.ts';

// In production, a run continues as new after 4,096 events.
const SUGGESTED_AT = 60;
const FINDS = anAgentStage([{ type: 'output', name: 'found', content: ['x'] }, DONE], {
  name: 'find',
  artifacts: ['found'],
});
const ACTIONS = [{ kind: 'ledger_done', approval: 'none' as const }];
const ACTS_AND_FAILS = anAgentStage([aProposal(), 'answer', 'exit:1'], { actions: ACTIONS });
const ACTS_AND_WAITS = anAgentStage([aProposal(), 'answer', 'wait'], { actions: ACTIONS });

let server: OwnServer;
let receiver: Receiver;
let mandate: Mandate;
let folder: PipelineFolder;
beforeAll(async () => {
  server = await startImpatientServer(inject('temporalBinary'), SUGGESTED_AT);
  receiver = await startReceiver();
});
afterAll(async () => {
  await server.stop();
  await receiver.close();
});
beforeEach(async () => {
  folder = await createPipelineFolder({});
  mandate = await startMandate({ address: server.address, namespace: 'default', env: receiver.env });
  // A database without a ledger counts as new.
  await finish(await start(aRunRequest([aCondition('false', [aGate()])])));
});
afterEach(async () => {
  await mandate.stop();
  await folder.remove();
});

const client = () => createMandate(mandate.client);
const start = async (request: Parameters<ReturnType<typeof client>['start']>[0]) =>
  (await client().start(request)).runId;
const finish = (runId: string) => client().result(runId);
const waitForEnd = (run: string) =>
  until('the end of the run', async () => (await mandate.store.runs.get(run))?.endedAt);
const backUp = () => createBackup(mandate.config, folder.locate('backup'));
const waitForRequest = (run: string) => until('a request', async () => (await client().inbox({ run }))[0]);

async function decide(run: string, verdict: 'approve' | 'reject') {
  await castVote(client(), (await waitForRequest(run)).requestId, { by: 'ana', verdict, reason: 'checked' });
  return finish(run);
}

async function restore(): Promise<void> {
  const earlier = mandate;
  await earlier.rest();
  onTestFinished(() => earlier.stop());
  await restoreBackup(readConfig({ MANDATE_DATA: folder.locate('data') }), folder.locate('backup'), 'olga');
  const database = await readFile(folder.locate('data/mandate.db'));
  mandate = await startMandate({
    address: server.address,
    namespace: 'default',
    env: receiver.env,
    roles: [],
    database,
  });
}

function damageOutputs(): void {
  const database = new Sqlite(path.join(mandate.folder, 'mandate.db'));
  database.exec(`update outputs set content = '[]'`);
  database.close();
}

const accept = (...runs: string[]) => acceptWorkflows(runs.map(runWorkflowId));

/** Accepts all lost work once Temporal lists these workflows, and resumes. Returns those that weren't recovered. */
async function acceptWorkflows(ids: string[]): Promise<string[]> {
  const { store } = mandate;
  const deps = { workflows: mandate.client.workflow, store, limits: { limits: undefined, perAgent: undefined } };
  await until('the lost workflows', async () => {
    await guardAgainstLoss(deps);
    const lost = (await store.recovery.listUnacceptedLostWorkflows()).map(({ id }) => id);
    return ids.every((id) => lost.includes(id));
  });
  const accepted = await acceptLostWorkflows(deps);
  await closeGap(store);
  while ((await store.globalStops.getGlobalStop()) !== undefined) {
    const order = { orderId: randomUUID(), by: 'olga', reason: 'accepted', time: new Date().toISOString() };
    await store.globalStops.resumeNextStep(order);
  }
  return accepted.flatMap(({ id, error }) => (error === undefined ? [] : id));
}

describe('a run that a restore has lost', () => {
  it.each(['has ended', 'is open', 'is missing'])(
    'is rebuilt if it continued one that %s in the backup',
    async (state) => {
      if (state === 'is missing') await backUp();
      const first = await start(aRunRequest([FINDS, aGate()]));
      await waitForRequest(first);
      if (state === 'is open') await backUp();
      const { requester } = await decide(first, 'reject');
      if (state === 'has ended') await backUp();
      const second = await start({ of: first, from: 'ask', requester: 'olga' });
      const before = await decide(second, 'approve');

      await restore();

      expect(await accept(second, ...(state === 'has ended' ? [] : [first]))).toEqual([]);
      const report = await readRunReport(second, mandate.store);
      expect(report).toMatchObject({ status: 'completed', stages: [{ status: 'completed' }, { status: 'completed' }] });
      // Temporal's history gives the start in whole seconds.
      expect(Date.parse(before.startedAt) - Date.parse(report.startedAt)).toBeGreaterThanOrEqual(0);
      expect(await listChainRequesters(second, mandate.store)).toEqual(['olga', requester]);
      const outputs = await mandate.store.outputs.list({ run: second });
      expect(outputs.some(({ name }) => name === 'found')).toBe(state !== 'is missing');
      expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
    },
  );

  it.each([{ id: 'fay' }, { group: 'finance' }])('is seen again by the approver who was asked as %o', async (asked) => {
    const added = { by: 'olga', time: new Date().toISOString() };
    await mandate.store.principals.add({ id: 'fay', kind: 'person', groups: ['finance'], email: null }, added);
    await backUp();
    const runId = await start(aRunRequest([aGate({ approvers: [asked] })]));
    const { requestId } = await waitForRequest(runId);
    await castVote(client(), requestId, { by: 'fay', verdict: 'approve' });
    await finish(runId);

    await restore();

    expect(await acceptWorkflows([runWorkflowId(runId), `approval/${requestId}`])).toEqual([]);
    const findVisible = async (person: string) => {
      const { runs, requests } = mandate.store.visibleTo({ person, owned: [] });
      return [(await runs.get(runId))?.runId, (await requests.get(requestId))?.state.requestId];
    };
    expect(await findVisible('fay')).toEqual([runId, requestId]);
    expect(await findVisible('finance')).toEqual([undefined, undefined]);
  });

  it('is rebuilt if its workflow has continued as new', async () => {
    await backUp();
    const runId = await start(aRunRequest([aGate()]));
    await waitForRequest(runId);
    const handle = mandate.client.workflow.getHandle(runWorkflowId(runId));
    const first = await handle.describe();
    await Promise.all(Array.from({ length: SUGGESTED_AT }, () => handle.signal('goOn')));
    await until('a new execution', async () => (await handle.describe()).runId !== first.runId);
    await decide(runId, 'approve');

    await restore();

    expect(await accept(runId)).toEqual([]);
    expect(await mandate.store.runs.get(runId)).toMatchObject({ status: 'completed' });
  });

  it('is reported if an output of the run that it continued is damaged', async () => {
    const first = await start(aRunRequest([FINDS, aGate()]));
    await decide(first, 'reject');
    await backUp();
    const second = await start({ of: first, from: 'ask', requester: 'olga' });
    await decide(second, 'approve');
    await restore();
    damageOutputs();

    expect(await accept(second)).toEqual([runWorkflowId(second)]);
  });
});

describe('an action that a restore has recovered', () => {
  /** A stage whose action can't be undone. */
  function sendAndWait() {
    const action = { kind: 'webhook', target: { url: `${receiver.url}/ok` }, payload: { body: { pay: 100 } } };
    return anAgentStage([aProposal({ action }), 'answer', 'wait'], {
      actions: [{ kind: 'webhook', approval: 'none' }],
    });
  }

  const startRejected = async (stage: typeof ACTS_AND_FAILS) => {
    const runId = await start(aRunRequest([aGate(), stage], { items: ['one'] }));
    await decide(runId, 'reject');
    return runId;
  };

  async function restart(of: string, from = 'ask'): Promise<'waits' | 'ran'> {
    const run = await start({ of, from, requester: 'gus' });
    await castVote(client(), (await waitForRequest(run)).requestId, { by: 'ana', verdict: 'approve' });
    return until('the action to run or wait', async () => {
      if ((await client().inbox({ run })).some(({ kind }) => kind === 'ledger_done' || kind === 'webhook'))
        return 'waits';
      return (await readRunReport(run, mandate.store)).effects[0]?.status === 'completed' && 'ran';
    });
  }

  /** Returns the ID of the action's workflow, once that has completed. */
  async function approveUntilAction(run: string): Promise<string> {
    await castVote(client(), (await waitForRequest(run)).requestId, { by: 'ana', verdict: 'approve' });
    const effect = await until('the action', async () => (await readRunReport(run, mandate.store)).effects[0]);
    const actionId = actionWorkflowId(effect.draftId);
    await mandate.client.workflow.getHandle(actionId).result();
    return actionId;
  }

  async function terminate(run: string): Promise<void> {
    const workflows = mandate.client.workflow;
    await workflows.getHandle(runWorkflowId(run)).terminate();
    const sweep = startEndingOrphanedWork({
      workflows,
      store: mandate.store,
      everyMs: 200,
      onTrouble: () => undefined,
    });
    await waitForEnd(run);
    await sweep.stop();
  }

  it.each(['its lost run', 'the run before that'])("isn't repeated unasked in a restart of %s", async (which) => {
    const first = await startRejected(ACTS_AND_FAILS);
    await backUp();
    const second = await start({ of: first, from: 'ask', requester: 'gus' });
    expect(await decide(second, 'approve')).toMatchObject({ effects: [{ status: 'completed' }] });
    await restore();
    await accept(second);
    await mandate.work();

    expect(await restart(which === 'its lost run' ? second : first)).toBe('waits');
    // A restart of the second run wouldn't look in the first, if the stage had completed there.
    expect(await mandate.store.agents.listEarlierActions([lostAgentId(second, ACTS_AND_FAILS.agent.id)])).toHaveLength(
      1,
    );
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it.each(['is still running', 'was terminated', 'was started by a Temporal client'])(
    "isn't repeated unasked if its lost run %s",
    async (state) => {
      const first = await startRejected(ACTS_AND_WAITS);
      await backUp();
      const input = { of: first, from: 'ask', requester: 'gus' };
      const options = { taskQueue: 'mandate', workflowId: randomUUID(), args: [input] };
      const lost = state.endsWith('client')
        ? (await mandate.client.workflow.start('governedRun', options)).workflowId
        : await start(input);
      const actionId = await approveUntilAction(lost);
      if (state === 'was terminated') await terminate(lost);
      await restore();
      await acceptWorkflows([actionId]);
      await mandate.work();

      expect(await mandate.store.runs.get(lost)).toBeUndefined();
      expect(await restart(first)).toBe('waits');
    },
  );

  it.each(['is missing', 'is open'])(
    "isn't repeated unasked if its lost run continued a terminated one that %s in the backup",
    async (state) => {
      const first = await startRejected(ACTS_AND_FAILS);
      if (state === 'is missing') await backUp();
      const second = await start({ of: first, from: 'ask', requester: 'gus' });
      await waitForRequest(second);
      if (state === 'is open') await backUp();
      await terminate(second);
      const lost = await start({ of: second, from: 'ask', requester: 'gus' });
      const actionId = await approveUntilAction(lost);
      await finish(lost);
      await restore();
      await acceptWorkflows([actionId, runWorkflowId(lost)]);
      await mandate.work();

      expect(await mandate.store.runs.get(lost)).toBeUndefined();
      expect(await restart(first)).toBe('waits');
    },
  );

  it("isn't repeated unasked if a damaged output keeps its run from being rebuilt", async () => {
    const first = await start(aRunRequest([FINDS, aGate(), ACTS_AND_FAILS], { items: ['one'] }));
    await decide(first, 'reject');
    await backUp();
    const lost = await start({ of: first, from: 'ask', requester: 'gus' });
    const actionId = await approveUntilAction(lost);
    await finish(lost);
    await restore();
    damageOutputs();
    expect(await acceptWorkflows([actionId, runWorkflowId(lost)])).toEqual([runWorkflowId(lost)]);
    await mandate.work();

    expect(await restart(first, 'find')).toBe('waits');
  });

  it("isn't repeated unasked if a client has used its run's workflow ID again", async () => {
    const first = await startRejected(ACTS_AND_WAITS);
    await backUp();
    const lost = `"${randomUUID()}" \\ é`;
    const options = { taskQueue: 'mandate', workflowId: lost, args: [{ of: first, from: 'ask', requester: 'gus' }] };
    const startLost = () => mandate.client.workflow.start('governedRun', options);
    const handle = await startLost();
    const actionId = await approveUntilAction(lost);
    await restore();
    await mandate.client.workflow.getHandle(lost, handle.firstExecutionRunId).terminate();
    await (await startLost()).terminate();
    await acceptWorkflows([actionId]);
    await mandate.work();
    // An unrelated run then gets the ID, and is restarted.
    const unrelated = aRunRequest([aCondition('false', [aGate()])]);
    await mandate.client.workflow.execute('governedRun', { ...options, args: [unrelated] });
    await finish(await start({ of: lost, from: unrelated.pipeline.stages[0]!.name, requester: 'gus' }));

    expect(await restart(first)).toBe('waits');
  });

  it.each(['another workflow type', 'an unrelated run'])(
    "isn't repeated unasked if %s has taken its run's workflow ID before the recovery",
    async (taker) => {
      const first = await startRejected(sendAndWait());
      await backUp();
      const workflows = mandate.client.workflow;
      const options = { taskQueue: 'mandate', workflowId: randomUUID() };
      await workflows.start('governedRun', { ...options, args: [{ of: first, from: 'ask', requester: 'gus' }] });
      const actionId = await approveUntilAction(options.workflowId);
      await restore();
      await mandate.client.workflow.getHandle(options.workflowId).terminate();
      await resumeEverything(mandate.store);
      if (taker === 'another workflow type')
        await mandate.client.workflow.start('shipOrder', { ...options, taskQueue: 'shop' });
      else await new RunOnStore(mandate.store, options.workflowId).open(aRunRequest([aGate()]));
      await acceptWorkflows([actionId]);
      await mandate.work();

      expect(await restart(first)).toBe('waits');
    },
  );

  it("isn't mistaken for one that a client has dispatched for the run", async () => {
    const first = await startRejected(ACTS_AND_FAILS);
    const agent = ACTS_AND_FAILS.agent.id;
    const { action } = aProposal() as Pick<DispatchRequest, 'action'>;
    const request = aDispatch('', { run: first, agent, action });
    await startDispatch(mandate.client, request);
    await until('the action', () => mandate.store.requests.get(request.draftId));

    await start({ of: first, from: 'ask', requester: 'gus' }).then(waitForRequest);

    expect(await mandate.store.agents.listEarlierActions([lostAgentId(first, agent)])).toEqual([]);
  });

  it("isn't repeated unasked if its run only ended after the restore", async () => {
    const first = await startRejected(ACTS_AND_WAITS);
    const second = await start({ of: first, from: 'ask', requester: 'gus' });
    await waitForRequest(second);
    await backUp();
    const actionId = await approveUntilAction(second);
    await restore();
    await acceptWorkflows([actionId]);
    await mandate.work();
    await mandate.client.workflow.getHandle(runWorkflowId(second)).cancel();
    await waitForEnd(second);

    expect(await restart(first)).toBe('waits');
  });
});
