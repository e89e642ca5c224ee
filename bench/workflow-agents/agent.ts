import { propose, type Turn } from '../../src/turn.ts';
import { oncall as runToolLoop } from '../../test/workflows/workflow-agent/fixtures/workflows.ts';

export function oncall(turn: Turn): Promise<unknown> {
  // Temporal only notices a task that never reached a worker when this timeout expires.
  return runToolLoop(turn, [], { startToCloseTimeout: '30 seconds' });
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
