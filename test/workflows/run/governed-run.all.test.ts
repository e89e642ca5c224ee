import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type Mandate as Client, type RunReport, type RunRequest } from '../../../src/client.ts';
import { approvalWorkflowId, runWorkflowId } from '../../../src/contract/ids.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import { aRequest } from '../../support/ask.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aCondition, aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { reset, resetPoints } from '../../support/resets.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

async function finish(request: RunRequest): Promise<RunReport> {
  const { runId } = await client.start(request);
  return client.result(runId);
}

async function requestOf(runId: string): Promise<string> {
  return until('a request', async () => (await client.show(runId)).waitingForRequests[0]);
}

async function entriesOf(runId: string, type: string): Promise<Record<string, unknown>[]> {
  const entries = await mandate.store.ledger.listEntries({ run: runId });
  return entries.filter((entry) => entry.type === type).map((entry) => entry.body);
}

it('a run with an unreachable approver does not start', async () => {
  const gate = aGate({ channels: ['fax'] });
  const started = client.start(aRunRequest([gate]), { runId: 'unheard' });

  await expect(started).rejects.toMatchObject({
    message: expect.stringMatching(/stages\[0\]\.approval\.channels: the channel fax is not configured/),
  });
  await expect(client.show('unheard')).rejects.toMatchObject({ type: 'UnknownRun' });
});

describe('a gate', () => {
  it('continues the run after an approval', async () => {
    const { runId } = await client.start(aRunRequest([aGate(), anAgentStage()]));
    await castVote(client, await requestOf(runId), { by: 'ana', verdict: 'approve' });

    expect((await client.result(runId)).stages.map(({ status }) => status)).toEqual(['completed', 'completed']);
  });

  it('fails if its title names a missing artifact', async () => {
    const stages = [anAgentStage([DONE], { artifacts: ['docs'] }), aGate({ title: 'Publish {{artifacts.docs}}' })];
    const report = await finish(aRunRequest(stages));

    expect(report).toMatchObject({ status: 'failed', approvals: [] });
    expect(report.stages[1]?.error).toMatch(/^\{\{artifacts\.docs\}\} is not defined/);
  });

  it('rejects the run when a person rejects', async () => {
    const { runId } = await client.start(aRunRequest([aGate(), anAgentStage()]));
    await castVote(client, await requestOf(runId), { by: 'ana', verdict: 'reject', reason: 'not on a Friday' });
    const report = await client.result(runId);

    expect(report).toMatchObject({ status: 'rejected', agents: [] });
    expect(report.stages).toMatchObject([
      { status: 'failed', error: 'Rejected by ana: not on a Friday' },
      { status: 'skipped' },
    ]);
  });

  it.each([
    ['reject', 'rejected'],
    ['approve', 'completed'],
    ['cancelRun', 'cancelled'],
  ] as const)('applies %s at the deadline without a decision, and the run ends %s', async (onTimeout, status) => {
    const report = await finish(aRunRequest([aGate({ timeoutSeconds: 1, onTimeout })]));

    expect(report).toMatchObject({ status, approvals: [{ status: 'expired', default: onTimeout, decisions: [] }] });
  });

  it('pauses the run while it is overdue and suspended', async () => {
    const { runId } = await client.start(aRunRequest([aGate({ timeoutSeconds: 1, onTimeout: 'suspend' })]));
    const requestId = await requestOf(runId);
    await until('the pause', async () => ((await client.show(runId)).status === 'paused' ? true : undefined));
    expect(await client.request(requestId)).toMatchObject({ status: 'suspended', overdue: true });
    expect(await client.operate(runId, { order: 'resume', by: 'ana' })).toMatchObject({
      outcome: 'unchanged',
      message: expect.stringContaining(`what it's waiting for with "mandate show ${runId}"`),
    });
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

    expect((await client.result(runId)).status).toBe('completed');
  });
});

it('is not paused by an overdue request of another client that names it', async () => {
  const { runId } = await client.start(aRunRequest([aGate()]));
  const gate = await requestOf(runId);
  const settings = { run: runId, timeoutSeconds: 1, onTimeout: 'suspend' } as const;
  const { requestId } = await client.ask({ ...aRequest(settings), approvers: [{ id: 'eve' }] });
  await until('it to be overdue', async () => (await client.request(requestId)).overdue);

  expect(await client.show(runId)).toMatchObject({ status: 'running' });
  expect(await client.runs({ limit: 1 })).toMatchObject([{ runId, status: 'running' }]);
  await castVote(client, gate, { by: 'ana', verdict: 'approve' });
  expect((await client.result(runId)).status).toBe('completed');
});

describe('branches', () => {
  const gate = (name: string): ReturnType<typeof aGate> => ({ ...aGate(), name });
  const both = (agent: readonly unknown[]) => ({
    kind: 'parallel' as const,
    name: 'both',
    branches: [[anAgentStage(agent, { artifacts: ['found'] })], [gate('ask')]],
  });

  it('run in parallel, and their outputs decide how the run continues', async () => {
    const script = [{ type: 'output', name: 'found', content: { severity: 'high' } }, DONE];
    const condition = 'stages.work.outputs.found.severity == "high"';
    const choice = aCondition(condition, [gate('yes')], [gate('no')]);
    const { runId } = await client.start(aRunRequest([both(script), choice]));
    await castVote(client, await requestOf(runId), { by: 'ana', verdict: 'approve' });
    await until('the choice', async () => (await client.show(runId)).stages.at(-2)?.status === 'running');
    await castVote(client, await requestOf(runId), { by: 'ana', verdict: 'approve' });

    const { stages } = await client.result(runId);
    expect(stages.map(({ name, status }) => `${name} ${status}`).join(', ')).toBe(
      'both completed, work completed, ask completed, if completed, yes completed, no skipped',
    );
  });

  it('start no stages while a request in another branch is overdue', async () => {
    const approval = { approvers: [{ id: 'ana' }], timeoutSeconds: 1, onTimeout: 'suspend' as const };
    const asking = anAgentStage([aProposal(), 'wait'], { actions: [{ kind: 'ledger_done', approval }] });
    const both = { kind: 'parallel' as const, name: 'both', branches: [[asking], [gate('first'), gate('next')]] };
    const { runId } = await client.start(aRunRequest([both], { items: ['one'] }));
    const statusOf = async (name: string): Promise<string | undefined> =>
      (await client.show(runId)).stages.find((stage) => stage.name === name)?.status;
    const overdue = await until('the pause', async () => (await client.show(runId)).overdue);
    const first = (await client.inbox({ run: runId })).find(({ requestId }) => requestId !== overdue);

    await castVote(client, first?.requestId ?? '', { by: 'ana', verdict: 'approve' });
    await until('the end of the gate', async () => (await statusOf('first')) === 'completed');
    expect(await statusOf('next')).toBe('pending');
    await castVote(client, overdue, { by: 'ana', verdict: 'approve' });

    await until('the next stage', async () => (await statusOf('next')) === 'running');
    await client.operate(runId, { order: 'cancel', by: 'ana' });
    expect(await client.result(runId)).toMatchObject({ status: 'cancelled' });
  });

  it('run for each entry of a list, and their agents vote on how the run continues', async () => {
    const votes = (verdict: string) => [{ type: 'output', name: 'vote', content: { verdict } }, DONE];
    const list = [{ type: 'output', name: 'found', content: ['one', 'two'] }, DONE];
    const run = (quorum: number) =>
      finish(
        aRunRequest([
          anAgentStage(list, { artifacts: ['found'] }),
          {
            kind: 'forEach',
            name: 'all',
            in: 'stages.work.outputs.found',
            stages: [anAgentStage(votes('approve'), { name: 'yes', artifacts: ['vote'] })],
          },
          anAgentStage(votes('reject'), { name: 'no', artifacts: ['vote'] }),
          { kind: 'gate', name: 'agreed', votes: { of: ['yes', 'no'], quorum } },
        ]),
      );
    const [agreed, refused] = await Promise.all([run(2), run(3)]);

    expect(agreed.stages.map(({ name, status }) => `${name} ${status}`).join(', ')).toBe(
      'work completed, all completed, yes[0] completed, yes[1] completed, no completed, agreed completed',
    );
    expect(refused.status).toBe('rejected');
    expect(refused.stages.at(-1)?.error).toMatch(/^2 of 3 agents approved, but gate agreed needs 3/);
  });

  it('that fail have the others stopped: what those asked is withdrawn', async () => {
    const report = await finish(aRunRequest([both(['exit:3'])]));

    expect(report).toMatchObject({ status: 'failed', approvals: [{ status: 'cancelled' }] });
    expect(report.stages.at(-1)?.error).toBe('Stopped because stage both failed.');
  });
});

describe('starting a run', () => {
  it('is refused with the place of the fault before it starts', async () => {
    const stages = [aGate(), { kind: 'parallel' as const, name: 'both', branches: [[aGate()]] }];
    await expect(client.start(aRunRequest(stages))).rejects.toMatchObject({
      type: 'InvalidInput',
      message: expect.stringContaining(
        'pipeline.stages[1].branches[0][0].name: the name "ask" is already used by an earlier stage',
      ),
    });
  });

  it('by a plain client is refused in the same words', async () => {
    const started = mandate.client.workflow.execute('governedRun', {
      taskQueue: 'mandate',
      workflowId: runWorkflowId('refused'),
      args: [{ pipeline: { name: 'x', stages: [] }, requester: 'gus' }],
    });

    await expect(started).rejects.toMatchObject({
      cause: { type: 'InvalidInput', message: expect.stringContaining('pipeline.stages') },
    });
    expect(await mandate.store.ledger.listEntries({ run: 'refused' })).toEqual([]);
  });

  it('twice with the same id starts it once', async () => {
    const first = await client.start(aRunRequest([anAgentStage()]), { runId: 'the-same' });
    const second = await client.start(aRunRequest([anAgentStage()]), { runId: 'the-same' });
    const report = await client.result('the-same');
    await client.start(aRunRequest([anAgentStage()]), { runId: 'the-same' });

    expect(second).toEqual(first);
    expect(report.status).toBe('completed');
    expect(await entriesOf('the-same', 'run.started')).toHaveLength(1);
  });
});

describe('an operator', () => {
  const gus = { by: 'gus', reason: 'lunch' };

  it('pauses the stages and effects of a run at once, and learns what is still running', async () => {
    const stages = [
      anAgentStage([aProposal(), 'answer', DONE], {
        actions: [{ kind: 'ledger_done', approval: { approvers: [{ id: 'ana' }] } }],
      }),
      { ...aGate(), name: 'then' },
    ];
    const { runId } = await client.start(aRunRequest(stages, { items: ['one'] }));
    const requestId = await requestOf(runId);

    const paused = await client.operate(runId, { order: 'pause', ...gus });
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });
    const held = await until('the effect to wait', async () => (await client.draft(requestId)).deferred);

    expect(paused).toMatchObject({ outcome: 'accepted', status: 'paused', goesOn: ['agent worker-1 in stage work'] });
    expect(held).toMatchObject({ result: 'frozen', reason: expect.stringMatching(/gus .*: lunch/) });
    expect(await client.show(runId)).toMatchObject({ status: 'paused', pause: gus });
    expect(await mandate.store.claims.get(requestId)).toBeUndefined();

    await client.operate(runId, { order: 'resume', by: 'ana' });
    const next = await until('the gate', async () =>
      (await client.show(runId)).waitingForRequests.find((each) => each !== requestId),
    );
    await castVote(client, next, { by: 'ana', verdict: 'approve' });

    expect(await client.result(runId)).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
  });

  it('keeps a pause when an earlier order to resume arrives a second time', async () => {
    const { runId } = await client.start(aRunRequest([aGate()]));
    await requestOf(runId);
    const resume = { by: 'ana', orderId: 'first' };
    await mandate.client.workflow.getHandle(runWorkflowId(runId)).signal('resume', resume);
    await client.operate(runId, { order: 'pause', ...gus });

    const repeated = await client.operate(runId, { order: 'resume', ...resume });

    expect(repeated.outcome).toBe('unchanged');
    expect(await client.show(runId)).toMatchObject({ status: 'paused', pause: gus });
    await client.operate(runId, { order: 'cancel', by: 'ana' });
    await client.result(runId);
  });

  it('may give orders as signals, which wait for a worker', async () => {
    const { runId } = await client.start(aRunRequest([aGate()]));
    await requestOf(runId);
    await mandate.client.workflow.getHandle(runWorkflowId(runId)).signal('cancel', 'gus');

    expect((await client.result(runId)).status).toBe('cancelled');
    expect(await entriesOf(runId, 'run.cancelled')).toEqual([{ by: 'gus', reason: 'no reason given' }]);
    expect(await client.operate(runId, { order: 'pause', ...gus })).toMatchObject({ outcome: 'AlreadyEnded' });
  });
});

describe('from outside', () => {
  it('ends a run that is cancelled through the server, and withdraws its requests', async () => {
    const { runId } = await client.start(aRunRequest([aGate()]));
    const requestId = await requestOf(runId);
    await mandate.client.workflow.getHandle(runWorkflowId(runId)).cancel();

    expect(await client.result(runId)).toMatchObject({
      status: 'cancelled',
      approvals: [{ requestId, status: 'cancelled' }],
    });
  });

  it('a run whose gate is overdue ends when its request is terminated', async () => {
    const { runId } = await client.start(aRunRequest([aGate({ timeoutSeconds: 1, onTimeout: 'suspend' })]));
    const requestId = await requestOf(runId);
    await until('the pause', async () => (await client.show(runId)).overdue === requestId);
    await mandate.client.workflow.getHandle(approvalWorkflowId(requestId)).terminate('terminated by a test');

    expect(await client.result(runId)).toMatchObject({
      status: 'cancelled',
      stages: [
        {
          error: "The approval request's Temporal workflow was terminated.",
        },
      ],
    });
  });

  it('a run whose workflow is terminated is ended in the tables, and has a report', async () => {
    const { runId } = await client.start(aRunRequest([aGate()]));
    await requestOf(runId);
    await mandate.client.workflow.getHandle(runWorkflowId(runId)).terminate('terminated by a test');
    const sweep = startEndingOrphanedWork({
      workflows: mandate.client.workflow,
      store: mandate.store,
      everyMs: 200,
      onTrouble: () => undefined,
    });
    const view = await until('its end', async () => {
      const now = await client.show(runId);
      return now.endedAt !== undefined && now;
    });
    await sweep.stop();

    expect(view).toMatchObject({ status: 'cancelled', stages: [{ status: 'failed' }] });
    expect(await client.report(runId)).toMatchObject({ status: 'cancelled' });
  });

  describe('a run that is reset', () => {
    const asks = { actions: [{ kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } }] };
    const STAGES = { gate: aGate(), agent: anAgentStage([aProposal(), 'answer', DONE], asks) };

    /** Returns the request that was open before the reset and still is after its stage was adopted. */
    async function resetAtWork(stage: keyof typeof STAGES): Promise<{ runId: string; requestId: string }> {
      const { runId } = await client.start(aRunRequest([STAGES[stage]], { items: ['one'] }));
      const requestId = await requestOf(runId);
      const handle = mandate.client.workflow.getHandle(runWorkflowId(runId));
      const { runId: execution } = await handle.describe();
      const [begun = 0] = await resetPoints(handle);
      const again = await reset(mandate, handle, execution, begun);
      await until('the stage to be taken over', async () => {
        const { raw } = await again.describe();
        return raw.pendingActivities?.some(({ activityType }) => activityType?.name === 'endOfChild');
      });
      return { runId, requestId };
    }

    it.each(['gate', 'agent'] as const)('continues with the running %s', async (stage) => {
      const { runId, requestId } = await resetAtWork(stage);
      await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

      expect(await client.result(runId)).toMatchObject({ status: 'completed', approvals: [{ requestId }] });
      expect(await entriesOf(runId, 'stage.started')).toHaveLength(1);
    });

    it.each([
      ['gate', 'cancel', 'cancelled'],
      ['agent', 'revoke', 'revoked'],
    ] as const)('still ends its %s when operators %s it', async (stage, order, status) => {
      const { runId, requestId } = await resetAtWork(stage);
      await client.operate(runId, { order, by: 'gus' });

      expect(await client.result(runId)).toMatchObject({ status, approvals: [{ requestId, status: 'cancelled' }] });
    });
  });
});
