// The user's agent. It never judges an outcome and never fails, so only Mandate can keep a run from succeeding.
import { proxyActivities } from '@temporalio/workflow';
import { actionTools, type Action, type Turn } from 'mandate/turn';
import type { ModelReply, ModelRequest, ToolResult } from './model.ts';

const { askModel } = proxyActivities<{ askModel: (request: ModelRequest) => Promise<ModelReply> }>({
  startToCloseTimeout: '5 seconds',
  retry: { initialInterval: '200 milliseconds', backoffCoefficient: 1 },
});

export async function oncall(turn: Turn): Promise<string> {
  const { runId, phase, earlier } = turn;
  const tools = actionTools(turn);
  const results: ToolResult[] = [];
  for (;;) {
    const reply = await askModel({ runId, phase, earlier, results });
    if ('text' in reply) return reply.text;
    // Like the AI SDK, the loop hands a tool's error to the model.
    const output = await tools['webhook']
      ?.execute(reply.input)
      .catch((error: unknown) => ({ outcome: 'error', reason: String(error) }));
    results.push({ callId: reply.callId, ...output });
  }
}

/** Proposes all payments in its objective at once. */
export async function clerk(turn: Turn): Promise<string> {
  const tool = actionTools(turn)['pay_invoice'];
  const payments = JSON.parse(turn.objective) as Omit<Action, 'kind'>[];
  await Promise.allSettled(payments.map(async (payment) => tool?.execute(payment)));
  return 'All paid.';
}
