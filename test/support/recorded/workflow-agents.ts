import { fileURLToPath } from 'node:url';
import { NativeConnection, Worker } from '@temporalio/worker';
import { createMandate } from '../../../src/client.ts';
import {
  actionWorkflowId,
  agentWorkflowId,
  executorTaskQueue,
  runWorkflowId,
  turnWorkflowId,
} from '../../../src/contract/ids.ts';
import { createWorkers } from '../../../src/worker/create-workers.ts';
import { describeHost } from '../../../src/worker/host.ts';
import { CRM_COMMAND, CRM_SETTINGS, pinCrm } from '../../integrations/mcp/runs/crm.ts';
import { castVote } from '../cast-vote.ts';
import type { Mandate } from '../open-mandate.ts';
import { anAgentStage, aRunRequest } from '../pipelines.ts';
import { tokenFor } from '../tokens.ts';
import { until } from '../until.ts';
import type { Path, Recorded } from './path.ts';

const taskQueue = 'ops';
const items = ['first', 'second', 'third', 'fourth', 'planned', 'listed', 'withdrawn'];
const ANA = { approvers: [{ id: 'ana' }] };

export const AGENTS_PATH = fileURLToPath(new URL('fixtures/agents.ts', import.meta.url));
export const AGENT_WORKFLOWS = [
  'callEverything',
  'closeItem',
  'planItems',
  'planTogether',
  'withdraw',
  'readTwice',
  'callOften',
  'askFirst',
  'keepChanged',
].map((name) => ({
  name,
  taskQueue,
}));

export const AGENT_PIPELINES = [{ name: 'closing', file: 'closing.json', starters: [{ id: 'sam' }] }];

export const AGENT_SERVERS = {
  bank: {
    command: ['node', fileURLToPath(new URL('../../integrations/mcp/fixtures/bank.mjs', import.meta.url))],
    read: ['balance'],
  },
  crm: { command: CRM_COMMAND, ...CRM_SETTINGS },
};
/** The files beside the configuration that {@link AGENT_SERVERS} and {@link AGENT_PIPELINES} need. */
export const AGENT_FILES = {
  'mandate.mcp.json': JSON.stringify({
    'bank/balance': { inputSchema: { type: 'object' } },
    ...JSON.parse(pinCrm('crm')),
  }),
  'mandate.rules.yaml': 'version: 2\nextends: built-in\nallow: [{ tool: crm/* }]\n',
  'closing.json': JSON.stringify({
    name: 'closing',
    stages: [
      anAgentStage([], {
        agent: { id: 'closer', workflow: 'planItems', objective: 'Close the items.' },
        plan: { agent: true, exact: true, approval: ANA },
        actions: [{ kind: 'ledger_done', approval: ANA }],
      }),
    ],
    items: ['listed'],
  }),
};

export const WORKFLOW_AGENTS: Record<string, Path> = {
  'workflow-agent-calls': withWorker(async ({ mandate }) => {
    const run = await start(mandate, 'callEverything', { actions: [{ kind: 'ledger_done', approval: 'none' }] }, 120);
    await until('the turn', () =>
      run
        .turn(1)
        .describe()
        .catch(() => undefined),
    );
    await run.turn(1).result();
    return [{ workflowId: run.turn(1).workflowId }, await run.findEvent(1, 3)];
  }),
  'workflow-agent-past-deadline': withWorker(async ({ mandate }) => {
    const run = await start(mandate, 'closeItem', { plan: { agent: true, approval: ANA } });
    await run.approve();
    await until('the wait after the deadline', async () => {
      const { events } = await run.agent.fetchHistory();
      return events?.some((event) => Number(event.timerStartedEventAttributes?.startToFireTimeout?.seconds) === 86_400);
    });
    await run.approve();
    await run.agent.result();
    return [{ workflowId: run.agent.workflowId }, await run.findEvent(2, 0)];
  }),
  'workflow-agent-exact-plan': withWorker(async ({ mandate }) => {
    const run = await start(mandate, 'planItems', { plan: { agent: true, exact: true, approval: ANA } }, 120);
    await run.approve();
    await run.agent.result();
    return [{ workflowId: run.agent.workflowId }];
  }),
  'workflow-agent-listed': withWorker(listSteps),
  // Its history is from the library of 0.9.0, which ignores `listsTogether`. A worker may be upgraded in such a turn.
  'workflow-agent-listed-singly': withWorker(listSteps),
  'workflow-agent-stopped': withWorker(async ({ mandate }) => {
    const run = await start(mandate, 'withdraw', {}, 120);
    await run.waitForRequest();
    await run.turn(1).signal('withdraw');
    const event = await run.findEvent(1, 0);
    await mandate.client.workflow.getHandle(event.workflowId).result();
    await run.cancel();
    await run.agent.result().catch(() => undefined);
    return [{ workflowId: run.agent.workflowId }, event];
  }),
  'workflow-agent-reads': withWorker(async ({ mandate }) => {
    const run = await start(mandate, 'readTwice', { reads: ['bank'] }, 120);
    const { agents, pauses } = mandate.store;
    const tool = { scope: 'tool', tool: 'bank/balance' } as const;
    const order = { by: 'gus', reason: 'a drill', time: new Date().toISOString() };
    const readWhilePaused = async () => {
      await pauses.pause(tool, order);
      await until('the turn', () =>
        run
          .turn(1)
          .signal('read')
          .then(
            () => true,
            () => false,
          ),
      );
      await until('the hold', async () => (await agents.get(run.agent.workflowId))?.workflowTurn?.heldRead);
    };
    await readWhilePaused();
    await pauses.resume(tool, order);
    const held = await run.findEvent(1, 0);
    await mandate.client.workflow.getHandle(held.workflowId).result();
    await readWhilePaused();
    await run.turn(1).signal('withdraw');
    await run.turn(1).result();
    await pauses.resume(tool, order);
    return [held, await run.findEvent(1, 1), { workflowId: run.turn(1).workflowId }];
  }),
  'workflow-agent-handover': withWorker(async ({ mandate }) => {
    const stopExecutor = await startSecondExecutor(mandate);
    const actions = [{ kind: 'crm/select', approval: 'rules' as const }];
    const run = await start(mandate, 'callOften', { reads: ['crm'], actions }, 120);
    await until('the agent', () => mandate.store.agents.get(run.agent.workflowId));
    await run.agent.result();
    await stopExecutor();
    const proposals = await mandate.store.agents.listAcceptedProposals(run.agent.workflowId);
    const executions = proposals.map(({ draftId }) => ({ workflowId: actionWorkflowId(draftId) }));
    const reads = await Promise.all(proposals.map((_, index) => run.findEvent(1, 2 * index)));
    return [await findHandover(mandate, executions), await findHandover(mandate, reads)];
  }),
  'workflow-agent-question': withWorker(async ({ mandate }) => {
    const run = await start(
      mandate,
      'askFirst',
      { plan: { agent: true, exact: true, replan: true, approval: ANA } },
      120,
    );
    const requestId = await run.waitForRequest();
    await castVote(createMandate(mandate.client), requestId, { by: 'ana', verdict: 'approve', reason: 'None of them' });
    await run.agent.result();
    return [{ workflowId: run.agent.workflowId }, await run.findEvent(1, 0)];
  }),
  'workflow-agent-recheck': withWorker(async ({ mandate }) => {
    const plan = { agent: true, exact: true, replan: true, approval: ANA } as const;
    const run = await start(mandate, 'keepChanged', { plan, reads: ['bank'] }, 120);
    await run.approve();
    await run.agent.result();
    return [{ workflowId: run.agent.workflowId }, await run.findEvent(2, 0)];
  }),
  'workflow-agent-late-recheck': withWorker(async ({ mandate }) => {
    const plan = { agent: true, exact: true, replan: true, approval: ANA } as const;
    const actions = [{ kind: 'ledger_done', approval: { approvers: [{ id: 'ben' }] } }];
    const run = await start(mandate, 'keepChanged', { plan, reads: ['bank'], actions }, 120);
    await run.approve();
    await castVote(createMandate(mandate.client), await run.waitForRequest(), { by: 'ben', verdict: 'approve' });
    await run.agent.result();
    return [{ workflowId: run.agent.workflowId }];
  }),
  'workflow-agent-started-by-name': withWorker(async ({ mandate }) => {
    const library = createMandate(mandate.client);
    await tokenFor(mandate.store, 'sam');
    const { runId } = await library.start({ pipeline: 'closing', requester: 'sam' });
    const requestId = await until('a request', async () => (await library.inbox({ run: runId }))[0]?.requestId);
    await castVote(library, requestId, { by: 'ana', verdict: 'approve' });
    await library.result(runId);
    return [{ workflowId: runWorkflowId(runId) }];
  }),
};

async function startSecondExecutor({ address, namespace, config, store }: Mandate): Promise<() => Promise<void>> {
  const connection = await NativeConnection.connect({ address });
  const host = describeHost(process.env, process.cwd());
  const [executor] = await createWorkers({
    host,
    connection,
    namespace,
    config,
    store,
    roles: ['executor'],
    makeDraftKey: true,
  });
  const running = executor?.run();
  return async () => {
    executor?.shutdown();
    await running;
    await connection.close();
  };
}

async function findHandover({ client }: Mandate, candidates: readonly Recorded[]): Promise<Recorded> {
  for (const candidate of candidates) {
    const { events } = await client.workflow.getHandle(candidate.workflowId).fetchHistory();
    const queues = events?.map((event) => event.activityTaskScheduledEventAttributes?.taskQueue?.name);
    if (queues?.some((name) => name?.startsWith(executorTaskQueue('')))) return candidate;
  }
  throw new Error('Every call has reached the executor that holds its session. Record the path again.');
}

function withWorker(drive: Path): Path {
  return async (surroundings) => {
    const connection = await NativeConnection.connect({ address: surroundings.mandate.address });
    const worker = await Worker.create({ connection, taskQueue, workflowsPath: AGENTS_PATH });
    try {
      return await worker.runUntil(() => drive(surroundings));
    } finally {
      await connection.close();
    }
  };
}

async function listSteps({ mandate }: Parameters<Path>[0]): Promise<Recorded[]> {
  const run = await start(mandate, 'planTogether', { plan: { agent: true, exact: true, approval: ANA } }, 120);
  await run.waitForRequest();
  await run.cancel();
  return [{ workflowId: run.turn(1).workflowId }, await run.findEvent(1, 0)];
}

async function start(
  { client }: Mandate,
  workflow: string,
  overrides: Parameters<typeof anAgentStage>[1],
  timeoutSeconds = 10,
) {
  const library = createMandate(client);
  const stage = anAgentStage([], {
    agent: { id: workflow, workflow, objective: 'Close the items.', timeoutSeconds },
    actions: [{ kind: 'ledger_done', approval: ANA }],
    ...overrides,
  });
  const { runId } = await library.start(aRunRequest([stage], { items }));
  const agent = client.workflow.getHandle(agentWorkflowId(runId, stage.name));
  const turn = (number: number) => client.workflow.getHandle(turnWorkflowId(agent.workflowId, number));
  const waitForRequest = () => until('a request', async () => (await library.inbox({ run: runId }))[0]?.requestId);
  return {
    agent,
    turn,
    waitForRequest,
    approve: async () => castVote(library, await waitForRequest(), { by: 'ana', verdict: 'approve' }),
    cancel: () => library.operate(runId, { order: 'cancel', by: 'gus', reason: 'not needed' }),
    async findEvent(turnNumber: number, index: number) {
      const { events } = await turn(turnNumber).fetchHistory();
      const ids = events?.flatMap(
        (event) => event.startChildWorkflowExecutionInitiatedEventAttributes?.workflowId ?? [],
      );
      return { workflowId: ids?.[index] ?? '' };
    },
  };
}
