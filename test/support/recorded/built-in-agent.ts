import { createMandate } from '../../../src/client.ts';
import { agentWorkflowId, turnWorkflowId } from '../../../src/contract/ids.ts';
import { end, look } from '../../workflows/built-in-agent/bank-job.ts';
import type { Call, Step } from '../../workflows/built-in-agent/chat-model.ts';
import { castVote } from '../cast-vote.ts';
import { anAgentStage, aRunRequest } from '../pipelines.ts';
import { until } from '../until.ts';
import type { Path, Recorded, Surroundings } from './path.ts';

const ANA = { approvers: [{ id: 'ana' }] };
const CLOSE: Call = ['ledger_done', { target: { item: 'first' }, payload: {} }];
const ask = (text: string): Call => ['ask_person', { text }];

export const BUILT_IN_AGENT: Record<string, Path> = {
  'built-in-plan': (surroundings) =>
    record(surroundings, [[look({}), CLOSE, ['finish', { text: 'Too early.' }]], '', 'It is done.'], 1),
  'built-in-listed': (surroundings) =>
    record(surroundings, [[CLOSE, ['clear_plan', {}], CLOSE, look({}), CLOSE], 'The item is open.'], 1),
  'built-in-questions': (surroundings) => record(surroundings, [[ask('Which item?'), ask('When?')]], 1),
  'built-in-reminded': (surroundings) => record(surroundings, ['Which item?', 'Which item, please?'], 1),
  // The model refuses the request with both results.
  'built-in-shortened': (surroundings) =>
    record(surroundings, [[look({ bytes: 9_000 })], [look({ bytes: 9_000 })], end('give_up', 'Too much.')], 0, 6_500),
  'built-in-continued': (surroundings) =>
    record(surroundings, [...Array.from({ length: 5 }, () => [look({})]), end('finish', 'Nothing is due.')], 0),
};

/** Returns each execution of the first turn. Its request, if it has one, is rejected. */
async function record(
  { mandate: { client }, model }: Surroundings,
  steps: Step[],
  requests: 0 | 1,
  contextTokens?: number,
): Promise<Recorded[]> {
  const library = createMandate(client);
  const job = model.addJob(steps, contextTokens);
  const stage = anAgentStage([], {
    agent: { id: 'closer', workflow: 'built-in', objective: `Do ${job.name}.` },
    plan: { agent: true, exact: true, replan: true, approval: ANA },
    actions: [{ kind: 'ledger_done', approval: ANA }],
    reads: ['bank'],
  });
  const { runId } = await library.start(aRunRequest([stage], { items: ['first'] }));
  if (requests === 1) {
    const requestId = await until('a request', async () => (await library.inbox({ run: runId }))[0]?.requestId);
    await castVote(library, requestId, { by: 'ana', verdict: 'reject', reason: 'not needed' });
  }
  await library.result(runId);
  if (job.steps.length > 0) throw new Error(`The model has ${job.steps.length} replies left.`);

  const workflowId = turnWorkflowId(agentWorkflowId(runId, stage.name), 1);
  const executions: Recorded[] = [];
  for (let id = (await client.workflow.getHandle(workflowId).describe()).runId; id;) {
    executions.unshift({ workflowId, runId: id });
    const [first] = (await client.workflow.getHandle(workflowId, id).fetchHistory()).events ?? [];
    id = first?.workflowExecutionStartedEventAttributes?.continuedExecutionRunId ?? '';
  }
  return executions;
}
