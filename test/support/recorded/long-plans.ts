import { createMandate } from '../../../src/client.ts';
import { agentWorkflowId, approvalWorkflowId, turnWorkflowId } from '../../../src/contract/ids.ts';
import type { Call, Step } from '../../workflows/built-in-agent/chat-model.ts';
import { castVote } from '../cast-vote.ts';
import { anAgentStage, aRunRequest } from '../pipelines.ts';
import { until } from '../until.ts';
import type { Path, Recorded, Surroundings } from './path.ts';

const select = (name: string, words = 0): Call => ['crm__select', { name, by: 'word '.repeat(words) }];

export const LONG_PLANS: Record<string, Path> = {
  // The model refuses the request with all three calls.
  'plan-condensed': async (surroundings) => {
    const replies = ['ana', 'ben', 'eva'].map((name) => [select(name, 1_400)]);
    const { agentId } = await decidePlan(surroundings, [...replies, 'They are due.'], 'reject', 8_000);
    return listExecutions(surroundings, turnWorkflowId(agentId, 1));
  },
  'plan-outlined': async (surroundings) => {
    const replies = ['ana', 'ben'].map((name) => [select(name, 30_000)]);
    const { requestId } = await decidePlan(surroundings, [...replies, 'They are due.'], 'reject');
    return [{ workflowId: approvalWorkflowId(requestId) }];
  },
  'plan-continued': async (surroundings) => {
    const calls = ['ana', 'ben', 'eva'].map((name) => select(name));
    const steps = [calls, 'They are due.', [['finish', { text: 'Done.' }] as const]];
    return listExecutions(surroundings, (await decidePlan(surroundings, steps, 'approve')).agentId);
  },
};

async function decidePlan(
  { mandate: { client }, model }: Surroundings,
  steps: Step[],
  verdict: 'approve' | 'reject',
  contextTokens?: number,
): Promise<Record<'agentId' | 'requestId', string>> {
  const library = createMandate(client);
  const job = model.addJob(steps, contextTokens);
  const stage = anAgentStage([], {
    agent: { id: 'selector', workflow: 'built-in', objective: `Do ${job.name}.` },
    plan: { agent: true, exact: true, approval: { approvers: [{ id: 'ana' }] } },
    actions: [{ kind: 'crm/select', approval: 'rules' }],
  });
  const { runId } = await library.start(aRunRequest([stage]));
  const requestId = await until('a request', async () => (await library.inbox({ run: runId }))[0]?.requestId);
  await castVote(library, requestId, { by: 'ana', verdict, reason: 'checked' });
  await library.result(runId);
  if (job.steps.length > 0) throw new Error(`The model has ${job.steps.length} replies left.`);
  return { agentId: agentWorkflowId(runId, stage.name), requestId };
}

async function listExecutions({ mandate: { client } }: Surroundings, workflowId: string): Promise<Recorded[]> {
  const executions: Recorded[] = [];
  for (let runId = (await client.workflow.getHandle(workflowId).describe()).runId; runId;) {
    executions.unshift({ workflowId, runId });
    const [first] = (await client.workflow.getHandle(workflowId, runId).fetchHistory()).events ?? [];
    runId = first?.workflowExecutionStartedEventAttributes?.continuedExecutionRunId ?? '';
  }
  return executions;
}
