import { proxyActivities } from '@temporalio/workflow';
import { actionTools, propose, type Turn } from '../../src/turn.ts';
import type { ModelActivities, ToolMessage } from './services.ts';

// Temporal only notices a task that never reached a worker when this timeout expires.
const { askModel } = proxyActivities<ModelActivities>({ startToCloseTimeout: '30 seconds' });

/** The user's agent: a plain tool loop. */
export async function oncall(turn: Turn): Promise<string> {
  const tools = actionTools(turn);
  const messages: ToolMessage[] = [];
  for (;;) {
    const reply = await askModel({ run: turn.runId, prompt: turn.prompt, messages });
    if ('text' in reply) return reply.text;
    messages.push({ role: 'tool', content: await tools[reply.tool]?.execute(reply.input, { messages }) });
  }
}

/** Makes all its proposals at once, each with an ID that it has read. */
export async function notifyAll({ inputs: { count, url = '' }, phase, exactPlan }: Turn): Promise<string> {
  if (exactPlan && phase === 'EXECUTE') return 'Every customer was told.';
  const customers = Array.from({ length: Number(count) }, (_, index) => `customer-${1_000 + index}`);
  await Promise.all(
    customers.map((text) =>
      propose({ action: { kind: 'webhook', target: { url }, payload: { body: { text } } }, seen: text }),
    ),
  );
  return 'One notice for each customer.';
}
