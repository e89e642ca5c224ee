import { defaultPayloadConverter } from '@temporalio/common';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { HeartbeatDetails } from '../../../src/activities/agent/turn/agent-work.ts';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { reset, resetPoints } from '../../support/resets.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

const ANA = { actions: [{ kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } }] };

/** Starts a run whose agent has proposed an action that ana has to approve. */
async function asked(script: readonly unknown[], repeatable: boolean): Promise<{ runId: string; requestId: string }> {
  const stage = anAgentStage(script, ANA);
  const request = aRunRequest([{ ...stage, agent: { ...stage.agent, repeatable } }], { items: ['one'] });
  const { runId } = await client.start(request);
  return { runId, requestId: await openRequest(runId) };
}

async function openRequest(run: string): Promise<string> {
  return until('a request', async () => (await client.inbox({ run }))[0]?.requestId);
}

/** Returns the details of the last heartbeat of the running turn. */
async function lastBeat(runId: string): Promise<HeartbeatDetails | undefined> {
  const { raw } = await mandate.client.workflow.getHandle(agentWorkflowId(runId, 'work')).describe();
  const [payload] = raw.pendingActivities?.[0]?.heartbeatDetails?.payloads ?? [];
  return payload ? defaultPayloadConverter.fromPayload<HeartbeatDetails>(payload) : undefined;
}

function recordOf(runId: string): Promise<AgentRecord | undefined> {
  return mandate.store.agents.get(agentWorkflowId(runId, 'work'));
}

async function restartAgents(): Promise<void> {
  await mandate.rest(['agents']);
  await mandate.work(['agents']);
}

describe("a restart of the agents' machine while people think", () => {
  it('costs no attempt of a repeatable turn, however often it happens', async () => {
    const { runId, requestId } = await asked([aProposal(), 'answer', DONE], true);
    for (let attempt = 1; attempt <= 5; attempt += 1) {
      await until('the agent waiting for people', async () => {
        const beat = await lastBeat(runId);
        return beat?.attempt === attempt && beat.isWaiting;
      });
      if (attempt < 5) await restartAgents();
    }
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

    expect(await client.result(runId)).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
  });

  it('leaves the request and its votes of a turn that may not be repeated, whose program is not started again', async () => {
    const both = { quorum: 2 };
    const approval = { approvers: [{ id: 'ana' }, { id: 'ben' }], rule: both };
    const script = [aProposal(), 'answer', { type: 'output', name: 'later', content: 1 }, DONE];
    const stage = anAgentStage(script, { actions: [{ kind: 'ledger_done', approval }] });
    const { runId } = await client.start(aRunRequest([stage], { items: ['one'] }));
    const requestId = await openRequest(runId);
    await until('the agent waiting for people', async () => (await lastBeat(runId))?.isWaiting);
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });
    await restartAgents();
    await until('the turn to be given up', async () => (await recordOf(runId))?.abandoned);

    expect((await client.request(requestId)).votes).toMatchObject([{ by: 'ana' }]);
    await castVote(client, requestId, { by: 'ben', verdict: 'approve' });
    const report = await client.result(runId);

    expect(report).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
    expect((await mandate.store.outputs.list({ run: runId })).map(({ name }) => name)).not.toContain('later');
  });

  it('fails a turn that is not repeatable if the agent itself was working, and names the setting', async () => {
    const { runId } = await client.start(aRunRequest([anAgentStage(['wait'])]));
    await until('the program', async () => (await recordOf(runId))?.program?.isStarted);
    await restartAgents();

    const { stages } = await client.result(runId);
    expect(stages[0]?.error).toMatch(/worker was stopped before agent .* finished\. .*only agents that may run twice/);
  });

  it('is nothing to an agent that is done, whether its turn may be repeated or not', async () => {
    const { runId, requestId } = await asked([aProposal(), DONE], false);
    await until('the end of the turn, and who waits for people after it', async () => {
      const { raw } = await mandate.client.workflow.getHandle(agentWorkflowId(runId, 'work')).describe();
      return raw.pendingActivities?.[0]?.activityType?.name === 'finishAgent' && (await lastBeat(runId))?.isWaiting;
    });
    await restartAgents();
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

    expect(await client.result(runId)).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
  });
});

it('an agent whose workflow is reset proposes the same draft again, and it is carried out once', async () => {
  const { runId, requestId } = await asked([aProposal(), 'answer', DONE], true);
  const handle = mandate.client.workflow.getHandle(agentWorkflowId(runId, 'work'));
  const { runId: execution } = await handle.describe();
  const [first = 0] = await resetPoints(handle);
  await reset(mandate, handle, execution, first);

  expect(await openRequest(runId)).toBe(requestId);
  await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

  expect(await client.result(runId)).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
});
