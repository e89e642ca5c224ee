import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../../src/client.ts';
import type { Store } from '../../src/store/open.ts';
import { signals } from '../../src/workflows/messages.ts';
import { forEachAtOnce } from '../actions.ts';
import type { AgentSetup } from './setup.ts';

export const POLL_MS = 50;
export const MAX_WAIT_MS = 600_000;

/** A run whose agent proposes some actions. */
interface Batch {
  readonly count: number;
  /** Whether they're approved as one exact plan, instead of one by one. */
  readonly hasPlan: boolean;
  /** How many it proposes at once. Default: all. */
  readonly perReply?: number;
}

interface ActionCost {
  readonly elapsedMs: number;
  /** In Mandate's worker. */
  readonly processorMs: number;
}

/** Repeats a batch until `total` actions have run, and returns the cost of one action. */
export async function measureBatches(batch: Batch, total: number, setup: AgentSetup): Promise<ActionCost> {
  const { measureProcessorMs } = setup.workers;
  const usedBefore = await measureProcessorMs();
  const began = performance.now();
  let made = 0;
  for (; made < total; made += batch.count) await runBatch(batch, setup);
  const elapsedMs = (performance.now() - began) / made;
  return { elapsedMs, processorMs: ((await measureProcessorMs()) - usedBefore) / made };
}

export async function runBatch(batch: Batch, { environment, store, services }: AgentSetup): Promise<void> {
  const { count, hasPlan, perReply = count } = batch;
  const { client } = environment;
  const mandate = createMandate(client);
  const before = services.requests;
  const agent = { id: 'notifier', workflow: 'notifyAll', objective: 'Tell every customer.' };
  const approval = { approvers: [{ id: 'ana' }] };
  const actions = [{ kind: 'webhook', approval }];
  const plan = { agent: true, exact: true, approval } as const;
  const { runId } = await mandate.start({
    requester: 'gus',
    inputs: { count, perReply, url: `${services.url}/status` },
    pipeline: {
      name: 'notices',
      inputs: { count: { type: 'number' }, perReply: { type: 'number' }, url: { type: 'string' } },
      stages: [{ kind: 'agent', name: 'work', agent, actions, ...(hasPlan && { plan }) }],
    },
  });
  const waiting = await waitForRequests(runId, hasPlan ? 1 : count, store);
  await forEachAtOnce(waiting, (id) => client.workflow.getHandle(id).signal(signals.approve, 'ana'));
  const { stages } = await mandate.result(runId);
  const effects = services.requests - before;
  if (effects !== count) throw new Error(`Run ${runId} had ${effects} of ${count} effects: ${JSON.stringify(stages)}`);
}

/** Returns the IDs of their workflows. */
export async function waitForRequests(run: string, count: number, { requests }: Store): Promise<string[]> {
  for (let waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs += POLL_MS) {
    const open = await requests.listStates({ run, openStatus: 'pending', limit: count });
    if (open.length === count) return open.map(({ workflowId }) => workflowId);
    await sleep(POLL_MS);
  }
  throw new Error(`Run ${run} didn't open ${count} requests.`);
}
