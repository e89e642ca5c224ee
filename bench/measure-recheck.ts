import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createMandate } from '../src/client.ts';
import { signals } from '../src/workflows/messages.ts';
import { BANK_COMMAND, listBankCalls, pinBank } from '../test/integrations/mcp/runs/bank.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { median } from './statistics.ts';
import { waitForRequests } from './workflow-agents/batches.ts';
import { withAgentSetup, type AgentSetup } from './workflow-agents/setup.ts';

// A hundred of them fit into what Mandate keeps for a plan.
const RESULT_BYTES = 4_000;

/** The processor time of Mandate's worker before and after a plan's approval. */
interface RunCost {
  readonly planningMs: number;
  readonly applyingMs: number;
}

interface RoundCost {
  readonly readsMs: number;
  readonly recheckMs: number;
}

/** Compares a recheck that finds no difference with the reads that it repeats. */
export async function measureRecheck(
  environment: BenchEnvironment,
  { rounds, planSteps: { many } }: Size,
): Promise<Figure[]> {
  const measure = async (setup: AgentSetup): Promise<Figure[]> => {
    await setup.workers.start();
    // Warms the worker up.
    await measureRound(many, setup);

    const costs: RoundCost[] = [];
    for (let round = 0; round < rounds; round += 1) costs.push(await measureRound(many, setup));
    return [
      {
        name: 'processor time of an unchanged recheck against its reads',
        unit: 'ms',
        bare: median(costs.map(({ readsMs }) => readsMs)),
        mandate: median(costs.map(({ recheckMs }) => recheckMs)),
        goal: { atMost: 1.5 },
        note: `"bare" is what the agent's ${many} reads add to planning`,
      },
    ];
  };
  return withAgentSetup(environment, measure, await prepareBank(environment.folder));
}

/** Returns the sections of the configuration. */
async function prepareBank(folder: string): Promise<object> {
  pinBank(folder, { bytes: { type: 'number' } });
  const file = path.join(folder, 'recheck.rules.yaml');
  await writeFile(file, 'version: 2\nextends: built-in\nallow: [{ tool: bank/pay }]\n');
  return {
    mcp: { bank: { command: BANK_COMMAND, read: ['hold'], actions: ['pay'], stateless: true } },
    rules: { kinds: 'all', file },
  };
}

async function measureRound(count: number, setup: AgentSetup): Promise<RoundCost> {
  const withoutReads = await measureRun(0, false, setup);
  const withReads = await measureRun(count, false, setup);
  const withRecheck = await measureRun(count, true, setup);
  return {
    readsMs: withReads.planningMs - withoutReads.planningMs,
    recheckMs: withRecheck.applyingMs - withReads.applyingMs,
  };
}

async function measureRun(count: number, recheck: boolean, setup: AgentSetup): Promise<RunCost> {
  const { environment, store, workers } = setup;
  const { client, folder } = environment;
  const mandate = createMandate(client);
  const agent = { id: 'payer', workflow: 'readThenPay', objective: 'Pay the vendor that is due.' };
  const plan = { agent: true as const, exact: true, replan: true, recheck, approval: { approvers: [{ id: 'ana' }] } };
  const actions = [{ kind: 'bank/pay', approval: 'rules' as const }];

  const usedAtStart = await workers.measureProcessorMs();
  const { runId } = await mandate.start({
    requester: 'gus',
    inputs: { count, bytes: RESULT_BYTES },
    pipeline: {
      name: 'payment',
      inputs: { count: { type: 'number' }, bytes: { type: 'number' } },
      stages: [{ kind: 'agent', name: 'work', agent, plan, actions, reads: ['bank'] }],
    },
  });
  const [request = ''] = await waitForRequests(runId, 1, store);
  const usedAtApproval = await workers.measureProcessorMs();
  await client.workflow.getHandle(request).signal(signals.approve, 'ana');
  const { status, stages } = await mandate.result(runId);
  const usedAtEnd = await workers.measureProcessorMs();

  if (status !== 'completed') throw new Error(`Run ${runId} ended as ${status}: ${JSON.stringify(stages)}`);
  const made = listBankCalls(folder, `hold ${runId}-`).length;
  const expected = recheck ? 2 * count : count;
  if (made !== expected) throw new Error(`Run ${runId} made ${made} reads instead of ${expected}.`);
  return { planningMs: usedAtApproval - usedAtStart, applyingMs: usedAtEnd - usedAtApproval };
}
