import { setTimeout as sleep } from 'node:timers/promises';
import { WorkflowNotFoundError, type WorkflowHandle } from '@temporalio/client';
import { createMandate, type RunRequest } from '../../src/client.ts';
import { agentWorkflowId, turnWorkflowId } from '../../src/contract/ids.ts';
import { signals } from '../../src/workflows/messages.ts';
import { MAX_WAIT_MS, POLL_MS, waitForRequests } from './batches.ts';
import { planSignal } from './messages.ts';
import type { AgentSetup } from './setup.ts';

const PLANS = 5;
const STAGE = 'work';
const APPROVAL = { approvers: [{ id: 'ana' }] };

const REQUEST: RunRequest = {
  requester: 'gus',
  pipeline: {
    name: 'notices',
    stages: [
      {
        kind: 'agent',
        name: STAGE,
        agent: { id: 'notifier', workflow: 'notifyNext', objective: 'Tell every customer.' },
        plan: { agent: true, exact: true, replan: true, approval: APPROVAL },
        actions: [{ kind: 'webhook', approval: APPROVAL }],
      },
    ],
  },
};

/** Runs five plans of `count` steps in one stage. Returns the processor time of Mandate's worker per step of each plan. */
export async function measureSuccessivePlans(count: number, setup: AgentSetup): Promise<number[]> {
  const { environment, store, services, workers } = setup;
  const mandate = createMandate(environment.client);
  const url = `${services.url}/status`;
  const effectsBefore = services.requests;
  const { runId } = await mandate.start(REQUEST);

  const costs: number[] = [];
  let turn = await waitForTurn(runId, 1, setup);
  for (let plan = 1; plan <= PLANS; plan += 1) {
    const usedBefore = await workers.measureProcessorMs();
    await turn.signal(planSignal, { first: (plan - 1) * count, count, url });
    const [request = ''] = await waitForRequests(runId, 1, store);
    await environment.client.workflow.getHandle(request).signal(signals.approve, 'ana');
    turn = await waitForTurn(runId, plan + 1, setup);
    costs.push(((await workers.measureProcessorMs()) - usedBefore) / count);
  }

  await turn.signal(planSignal, { first: 0, count: 0, url });
  const { status, stages } = await mandate.result(runId);
  const effects = services.requests - effectsBefore;
  if (status !== 'completed' || effects !== PLANS * count)
    throw new Error(`Run ${runId} had ${effects} of ${PLANS * count} effects: ${JSON.stringify(stages)}`);
  return costs;
}

/** Asks Temporal, so that waiting adds no work for Mandate's worker. */
async function waitForTurn(runId: string, number: number, { environment }: AgentSetup): Promise<WorkflowHandle> {
  const turn = environment.client.workflow.getHandle(turnWorkflowId(agentWorkflowId(runId, STAGE), number));
  for (let waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs += POLL_MS) {
    try {
      await turn.describe();
      return turn;
    } catch (error) {
      if (!(error instanceof WorkflowNotFoundError)) throw error;
    }
    await sleep(POLL_MS);
  }
  throw new Error(`Run ${runId} didn't start turn ${number}.`);
}
