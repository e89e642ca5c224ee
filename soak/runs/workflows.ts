// The user's agent. It never judges an outcome and never fails, so only Mandate can keep a run from succeeding.
import { uuid4 } from '@temporalio/workflow';
import { actionTools, keepPlan, propose, read, type Action, type Turn } from 'mandate/turn';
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

/** Reads the customer in its objective, and plans "open, close" until a plan has closed them. */
export async function closer({ objective, earlier, rechecksPlan }: Turn): Promise<string> {
  if (rechecksPlan) {
    await keepPlan('The account is still to be closed.');
    return 'Kept.';
  }
  const [server, name = ''] = objective.split(' ');
  if (earlier.some(({ action, status }) => action.kind === `${server}/close` && status === 'completed')) return 'Done.';
  // With digits, the word would look like an invented ID.
  const createLabel = () => `${name} ${uuid4().replaceAll(/[\d-]/g, 'z')}`;
  const [reader, by] = [createLabel(), createLabel()];
  const { outcome } = await read(`${server}/show`, { name, by: reader });
  if (outcome === 'read') await read(`${server}/show`, { by: reader });
  await propose({ action: { kind: `${server}/open`, target: {}, payload: { name, by } } });
  await propose({ action: { kind: `${server}/close`, target: {}, payload: { by } } });
  return 'Open the customer, and close their account.';
}

/** Plans the wages of the month in its objective, once. */
export async function payroll({ phase, objective }: Turn): Promise<string> {
  if (phase !== 'PLAN') return 'Done.';
  for (const employee of ['ada', 'bo'])
    await propose({ action: { kind: 'pay_wage', target: { employee }, payload: { month: Number(objective) } } });
  return 'Pay both wages.';
}
