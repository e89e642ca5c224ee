import { ApplicationFailure, proxyActivities } from '@temporalio/workflow';
import { propose, type Turn } from 'mandate/turn';
import type * as activities from './activities.ts';

const { callModel, readMetrics } = proxyActivities<typeof activities>({ startToCloseTimeout: '2 minutes' });

const METRICS = {
  name: 'read_metrics',
  description: 'Returns the service, its cluster and its load.',
  parameters: { type: 'object', properties: {} },
};

/** The agent. Mandate starts it once to get a plan, and again when that plan is approved. */
export async function oncall(turn: Turn): Promise<string> {
  const actions = turn.phase === 'EXECUTE' ? turn.actions : [];
  const tools = actions.map(({ kind, description, schema }) => ({ name: kind, description, parameters: schema }));
  const messages: activities.Message[] = [{ role: 'user', content: turn.prompt }];
  const seen: unknown[] = []; // Mandate blocks actions on IDs that the agent hasn't seen

  async function runTool(name: string, json: string): Promise<unknown> {
    if (name === METRICS.name) {
      const metrics = await readMetrics();
      seen.push(metrics);
      return metrics;
    }
    if (!tools.some((tool) => tool.name === name)) return `You can't call ${name} now.`;
    const { target, payload } = JSON.parse(json) ?? {};
    return propose({ action: { kind: name, target, payload }, seen }); // waits for the approval and the outcome
  }

  for (let step = 0; step < 10; step++) {
    const reply = await callModel(messages, [METRICS, ...tools]);
    if (!reply.tool_calls?.length) return reply.content?.trim() ?? '';
    messages.push(reply);
    for (const call of reply.tool_calls.filter((each) => each.type === 'function')) {
      const result = await runTool(call.function.name, call.function.arguments).catch((error: unknown) => {
        if (!(error instanceof SyntaxError)) throw error;
        return 'The arguments must be valid JSON.';
      });
      messages.push({ role: 'tool', tool_call_id: call.id, content: JSON.stringify(result) });
    }
  }
  throw ApplicationFailure.nonRetryable("The model didn't finish within 10 steps.");
}
