import { condition, proxyActivities, setHandler } from '@temporalio/workflow';
import { bareApproveSignal, type BareActivities, type BareInput } from './bare-messages.ts';

const { post } = proxyActivities<BareActivities>({ startToCloseTimeout: '1 minute' });

/** The least that waits for a person and then acts: a signal, a deadline, one activity. */
export function bare(input: BareInput): Promise<'done' | 'expired'> {
  return bareList([input]);
}

/** The least that runs an approved list: a signal, a deadline, and one activity for each step. */
export async function bareList(steps: readonly BareInput[]): Promise<'done' | 'expired'> {
  let approved = false;
  setHandler(bareApproveSignal, () => {
    approved = true;
  });
  if (!(await condition(() => approved, '1 day'))) return 'expired';
  for (const step of steps) await post(step);
  return 'done';
}

/** The least that acts without a person: one activity. */
export function bareAllowed(input: BareInput): Promise<void> {
  return post(input);
}
