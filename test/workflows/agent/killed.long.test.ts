import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type Mandate as Client, type RunReport } from '../../../src/client.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { startChildWorker, type ChildOptions } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker', 'executor'] });
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

const actions = [{ kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } }];
const LATER = { type: 'output', name: 'later', content: 1 };

/** Starts a run whose agent may take its turn only once. */
async function start(script: readonly unknown[], artifacts: string[] = []): Promise<string> {
  const stage = anAgentStage(script, { actions, artifacts });
  return (await client.start(aRunRequest([stage], { items: ['one', 'two'] }))).runId;
}

function recordOf(runId: string): Promise<AgentRecord | undefined> {
  return mandate.store.agents.get(agentWorkflowId(runId, 'work'));
}

async function requestOf(run: string): Promise<string> {
  return until('a request', async () => (await client.inbox({ run }))[0]?.requestId);
}

async function decide(runId: string, verdict: 'approve' | 'reject'): Promise<unknown> {
  const requestId = await requestOf(runId);
  return castVote(client, requestId, { by: 'ana', verdict, reason: 'so it is' });
}

/** Kills the agents' worker with SIGKILL once `isReady`, and starts another one after `meanwhile`. */
async function kill(
  isReady: () => Promise<unknown>,
  { holdAt, meanwhile }: { holdAt?: ChildOptions['holdAt']; meanwhile?: () => Promise<unknown> } = {},
): Promise<void> {
  await mandate.rest(['agents']);
  const victim = await startChildWorker(mandate, { roles: ['agents'], holdAt });
  try {
    await isReady();
    if (holdAt !== undefined) await victim.held();
  } finally {
    await victim.kill();
  }
  await meanwhile?.();
  await mandate.work(['agents']);
}

const stageOf = ({ stages: [stage] }: RunReport): unknown => stage;

describe("the agents' machine is killed while programs that may not run twice", () => {
  it('wait, work, or have received a decision: earlier and later decisions count', async () => {
    const waiting = [aProposal(), 'answer', LATER, DONE];
    const [late, early, rejected, incomplete, first, atWork, between] = await Promise.all([
      start(waiting),
      start(waiting),
      start(waiting),
      start(waiting, ['made.txt']),
      start(waiting),
      start(['wait']),
      start([aProposal(), 'answer', 'wait']),
    ]);
    await kill(
      async () => {
        await Promise.all([late, early, rejected, incomplete, first].map(requestOf));
        await decide(between, 'approve');
        await until('the program that heard it', async () => {
          const { program } = (await recordOf(between)) ?? {};
          return (
            program?.isStarted === true &&
            program.waitsFor.length === 0 &&
            (await client.show(between)).effects[0]?.status === 'completed'
          );
        });
        await until('the program to run', async () => (await recordOf(atWork))?.program?.isStarted);
        // As the first release leaves it.
        await mandate.store.agents.update(agentWorkflowId(first, 'work'), (changing) => {
          const { program: _program, ...agent } = changing.agent;
          changing.agent = agent;
        });
      },
      {
        async meanwhile() {
          await decide(early, 'approve');
          await until('the effect', async () => (await client.show(early)).effects[0]?.status === 'completed');
        },
      },
    );

    for (const runId of [late, rejected, incomplete, first]) {
      await until('the turn to be given up', async () => (await recordOf(runId))?.abandoned);
    }
    const requestId = await requestOf(late);
    await decide(late, 'approve');
    expect(await client.decide(requestId, { by: 'ana', verdict: 'reject', reason: 'too late' })).toMatchObject({
      outcome: 'AlreadyDecided',
    });
    await Promise.all([decide(rejected, 'reject'), decide(incomplete, 'approve'), decide(first, 'approve')]);

    for (const runId of [late, early, first]) {
      const report = await client.result(runId);
      expect(report).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
      expect(stageOf(report)).toMatchObject({ note: expect.stringContaining('program died while it waited') });
      expect(report.warnings).toMatchObject([{ code: 'agent_interrupted' }]);
      const outputs = await mandate.store.outputs.list({ run: runId });
      expect(outputs.map(({ name }) => name)).not.toContain('later');
    }
    const refused = await client.result(rejected);
    expect(refused).toMatchObject({ status: 'rejected', effects: [{ status: 'rejected' }] });
    expect(stageOf(refused)).toMatchObject({
      error: expect.stringMatching(/so it is.*program had already died/),
    });
    const lacking = await client.result(incomplete);
    expect(lacking).toMatchObject({ status: 'failed', effects: [{ status: 'completed' }] });
    expect(stageOf(lacking)).toMatchObject({ error: expect.stringContaining('died before it produced made.txt') });
    expect(await client.result(atWork)).toMatchObject({ status: 'failed', effects: [] });
    expect(await client.result(between)).toMatchObject({ status: 'failed', effects: [{ status: 'completed' }] });
  });

  it('are about to start: the turn is repeated, since nothing has started', async () => {
    let runId = '';
    await kill(async () => (runId = await start([LATER, DONE])), { holdAt: 'before the program' });

    expect(await client.result(runId)).toMatchObject({ status: 'completed' });
    expect((await mandate.store.outputs.list({ run: runId })).map(({ name }) => name)).toContain('later');
  });

  it('have just proposed something: people are asked about it all the same', async () => {
    let runId = '';
    await kill(async () => (runId = await start([aProposal(), 'answer', DONE])), { holdAt: 'after the proposal' });
    await decide(runId, 'approve');

    expect(await client.result(runId)).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
  });
});
