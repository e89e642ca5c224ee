import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createMandate } from '../src/client.ts';
import { signals } from '../src/workflows/messages.ts';
import { BANK_COMMAND, declareTools, pinBank } from '../test/integrations/mcp/runs/bank.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { waitForRequests } from './workflow-agents/batches.ts';
import { withAgentSetup, type AgentSetup } from './workflow-agents/setup.ts';
import { TASK_QUEUE } from './workflow-agents/workers.ts';

const [ACTIVITY, MCP] = ['pay', 'bank/pay'];

export interface PlanRun {
  /** What Mandate's worker has used for the whole run. */
  readonly processorMs: number;
  readonly approvedAtMs: number;
}

/** Compares a step that calls a stateless MCP server with one that runs an activity kind, and a read with that step. */
export async function measureRunTools(environment: BenchEnvironment, { many }: Size['planSteps']): Promise<Figure[]> {
  const measure = async (setup: AgentSetup): Promise<Figure[]> => {
    await setup.workers.start();
    // Warms the worker up.
    for (const kind of [ACTIVITY, MCP]) await measureStep(kind, many, setup);

    // In this order, a steady drift affects both alike.
    const first = await measureStep(ACTIVITY, many, setup);
    const mcpMs = ((await measureStep(MCP, many, setup)) + (await measureStep(MCP, many, setup))) / 2;
    const activityMs = (first + (await measureStep(ACTIVITY, many, setup))) / 2;
    // The first run warms up the code for reads.
    await measureRead(many, setup);
    const readMs = await measureRead(many, setup);
    return [
      {
        name: "processor time of an MCP tool's step against an activity kind's",
        unit: 'ms',
        bare: activityMs,
        mandate: mcpMs,
        goal: { atMost: 1 },
        note: `"bare" is Mandate with an activity kind. Each plan has ${many} steps, and includes planning`,
      },
      {
        name: "processor time of a read against an MCP tool's step",
        unit: 'ms',
        bare: mcpMs,
        mandate: readMs,
        goal: { atMost: 1 },
        note: `"bare" is that step. The run makes ${many} reads, one after another`,
      },
    ];
  };
  return withAgentSetup(environment, measure, await prepareKinds(environment.folder));
}

/** Returns the sections of the configuration. */
async function prepareKinds(folder: string): Promise<object> {
  pinBank(folder);
  const file = path.join(folder, 'run-tools.rules.yaml');
  await writeFile(file, `version: 2\nextends: built-in\nallow: [{ tool: ${ACTIVITY} }, { tool: ${MCP} }]\n`);
  const payload = declareTools(folder)[0]?.inputSchema;
  return {
    kinds: [{ name: ACTIVITY, activity: 'readMetrics', taskQueue: TASK_QUEUE, payload }],
    mcp: { bank: { command: BANK_COMMAND, read: ['hold'], actions: ['pay'], stateless: true } },
    rules: { kinds: 'all', file },
  };
}

async function measureStep(kind: string, count: number, setup: AgentSetup): Promise<number> {
  return (await runPlan(kind, count, setup)).processorMs / count;
}

/** Runs a pipeline whose agent makes one plan. */
export async function runPlan(kind: string, count: number, setup: AgentSetup): Promise<PlanRun> {
  const { environment, store, workers } = setup;
  const { client } = environment;
  const mandate = createMandate(client);
  const usedBefore = await workers.measureProcessorMs();
  const agent = { id: 'payer', workflow: 'payAll', objective: 'Pay every vendor.' };
  const plan = { agent: true as const, exact: true, approval: { approvers: [{ id: 'ana' }] } };
  const { runId } = await mandate.start({
    requester: 'gus',
    inputs: { count, kind },
    pipeline: {
      name: 'payments',
      inputs: { count: { type: 'number' }, kind: { type: 'string' } },
      stages: [{ kind: 'agent', name: 'work', agent, plan, actions: [{ kind, approval: 'rules' }] }],
    },
  });
  const [request = ''] = await waitForRequests(runId, 1, store);
  const approvedAtMs = Date.now();
  await client.workflow.getHandle(request).signal(signals.approve, 'ana');
  const { effects, stages } = await mandate.result(runId);
  const processorMs = (await workers.measureProcessorMs()) - usedBefore;

  const done = effects.filter(({ status }) => status === 'completed').length;
  if (done !== count) throw new Error(`Run ${runId} completed ${done} of ${count} steps: ${JSON.stringify(stages)}`);
  return { processorMs, approvedAtMs };
}

async function measureRead(count: number, { environment, workers }: AgentSetup): Promise<number> {
  const mandate = createMandate(environment.client);
  const usedBefore = await workers.measureProcessorMs();
  const agent = { id: 'reader', workflow: 'readAll', objective: 'Read every balance.' };
  const { runId } = await mandate.start({
    requester: 'gus',
    inputs: { count },
    pipeline: {
      name: 'balances',
      inputs: { count: { type: 'number' } },
      stages: [{ kind: 'agent', name: 'work', agent, reads: ['bank'] }],
    },
  });
  const { status, stages } = await mandate.result(runId);
  if (status !== 'completed') throw new Error(`Run ${runId} ended as ${status}: ${JSON.stringify(stages)}`);
  return ((await workers.measureProcessorMs()) - usedBefore) / count;
}
