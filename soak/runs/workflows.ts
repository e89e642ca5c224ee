// The user's agent. It never judges an outcome and never fails, so only Mandate can keep a run from succeeding.
import { actionTools, type Action, type Turn } from 'mandate/turn';
import { oncall as runToolLoop } from '../../test/workflows/workflow-agent/fixtures/workflows.ts';

export function oncall(turn: Turn): Promise<unknown> {
  return runToolLoop(turn, [], {
    startToCloseTimeout: '5 seconds',
    retry: { initialInterval: '200 milliseconds', backoffCoefficient: 1 },
  });
}

/** Proposes all payments in its objective at once. */
export async function clerk(turn: Turn): Promise<string> {
  const tool = actionTools(turn)['pay_invoice'];
  const payments = JSON.parse(turn.objective) as Omit<Action, 'kind'>[];
  await Promise.allSettled(payments.map(async (payment) => tool?.execute(payment)));
  return 'All paid.';
}
