import { ApplicationFailure, condition, setHandler } from '@temporalio/workflow';
import { propose, read, type Action, type Turn } from '../../src/turn.ts';
import { oncall as runToolLoop } from '../../test/workflows/workflow-agent/fixtures/workflows.ts';
import { planSignal, type Notices } from './messages.ts';

export function oncall(turn: Turn): Promise<unknown> {
  // Temporal only notices a task that never reached a worker when this timeout expires.
  return runToolLoop(turn, [], { startToCloseTimeout: '30 seconds' });
}

/** Makes `perReply` proposals at once, as a tool loop does with the calls of one reply. */
export async function notifyAll({ inputs, phase, exactPlan }: Turn): Promise<string> {
  if (exactPlan && phase === 'EXECUTE') return 'Every customer was told.';
  const [count, perReply] = [Number(inputs['count']), Number(inputs['perReply'])];
  for (let first = 0; first < count; first += perReply)
    await notify({ first, count: Math.min(perReply, count - first), url: inputs['url'] as string });
  return 'One notice for each customer.';
}

/** Waits to be told what to plan, so that the benchmark can measure between two plans. */
export async function notifyNext(): Promise<string> {
  const received: Notices[] = [];
  setHandler(planSignal, (notices) => void received.push(notices));
  await condition(() => received.length > 0);
  return notify(received[0] as Notices);
}

/** Plans payments with the kind in its inputs. */
export async function payAll({ inputs: { count, kind = '' }, phase, runId }: Turn): Promise<string> {
  if (phase === 'EXECUTE') return 'Every vendor was paid.';
  const vendors = Array.from({ length: Number(count) }, (_, index) => `${runId}-${1_000 + index}`);
  await Promise.all(
    vendors.map((to) =>
      propose({ action: { kind: kind as string, target: {}, payload: { to, amount: 5 } }, seen: to }),
    ),
  );
  return 'One payment for each vendor.';
}

export async function readAll({ inputs: { count } }: Turn): Promise<string> {
  await readEach(Number(count), (index) => ({ to: `vendor-${index}` }));
  return 'Every balance was read.';
}

/** Plans one payment that rests on many reads. */
export async function readThenPay({ inputs: { count, bytes = 0 }, phase, runId, rechecksPlan }: Turn): Promise<string> {
  if (rechecksPlan) throw ApplicationFailure.nonRetryable('The reads have changed.');
  if (phase === 'EXECUTE') return 'The vendor was paid.';
  await readEach(Number(count), (index) => ({ to: `${runId}-${index}`, bytes }));
  await propose({ action: { kind: 'bank/pay', target: {}, payload: { to: runId, amount: 5 } }, seen: runId });
  return 'One payment is due.';
}

/** Reads one after another, as a model does. */
async function readEach(count: number, toInput: (index: number) => Action['payload']): Promise<void> {
  for (let index = 0; index < count; index += 1) {
    const result = await read('bank/hold', toInput(index));
    if (result.outcome !== 'read') throw ApplicationFailure.nonRetryable(JSON.stringify(result));
  }
}

/** Each proposal has an ID that the agent has read. */
async function notify({ first, count, url }: Notices): Promise<string> {
  const customers = Array.from({ length: count }, (_, index) => `customer-${1_000 + first + index}`);
  await Promise.all(
    customers.map((text) =>
      propose({ action: { kind: 'webhook', target: { url }, payload: { body: { text } } }, seen: text }),
    ),
  );
  return 'One notice for each customer.';
}
