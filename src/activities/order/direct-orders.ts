import {
  isTaken,
  orderSchema,
  provenFields,
  type Order,
  type OrderName,
  type OrderResult,
  type OrderSender,
  type RunOrderResult,
} from '../../contract/orders.ts';
import { IncomingOrder, type RunOrderAnswer } from '../../contract/run/order.ts';
import { newId } from '../../lib/new-id.ts';
import { waitAtMost } from '../../lib/wait.ts';
import { findRunningWork, NO_REASON } from '../../policy/pause.ts';
import { describePauseResult } from '../../policy/run/run-lifecycle.ts';
import { verifyOperator, type OrderVerification } from '../run/verify-order.ts';
import { verifyRunOrder } from '../run/verify-run-order.ts';
import { applyOrder, type OrderDeps } from './apply-order.ts';
import { HANDLERS } from './handlers.ts';
import { takeBack } from './take-back.ts';

/** The way to the workers. It is opened only if an order needs it. */
export interface Workers {
  connect<T>(work: (sender: OrderSender) => Promise<T>): Promise<T>;
  /** Passes a pause to the run's workflow if Temporal can be reached. Never throws. */
  tellRun(run: { readonly runId: string; readonly workflowId: string }, pause: IncomingOrder): Promise<unknown>;
}

interface DirectDeps extends OrderDeps {
  /** The reason for the pause of a run as it was typed. The order has only one short line of it. */
  readonly wholeReason?: string | undefined;
  /** Set if no worker has ever run, as on a machine where only hooks have. An order then has no workflow to reach. */
  readonly hasNoWorkflows?: boolean;
}

const START_WORKER = 'when a worker runs. Start a worker with: mandate worker';

/** Returns a sender for processes that have the database. What it stops is stopped even if no worker answers. */
export function createDirectSender(workers: Workers, deps: DirectDeps): OrderSender {
  return {
    async send<Name extends OrderName>(name: Name, given: Order<Name>) {
      const order = { ...given, orderId: given.orderId ?? newId() };
      if (deps.hasNoWorkflows === true || HANDLERS[name].isDirect?.(order) === true)
        return applyOrder(name, order, deps);
      return workers.connect(async (sender): Promise<OrderResult<Name>> => {
        const answer = sender.send(name, order);
        if (name === 'takeBack') return stopIfLate(answer, () => takeBackNow(order as Order<'takeBack'>, deps));
        if (name !== 'orderAgent') return answer;
        return stopIfLate(answer, () => revokeAgent(order as Order<'orderAgent'>, deps));
      });
    },

    async operate(runId, order): Promise<RunOrderResult> {
      const paused = order.order === 'pause' ? await pauseRun(runId, order, deps) : undefined;
      if (paused !== undefined) {
        // Otherwise, an earlier order to resume that no worker has read yet would end the pause.
        const run = await deps.store.runs.get(runId);
        if (run !== undefined) await workers.tellRun(run, order);
        return paused;
      }
      return workers.connect(async (sender) => {
        const answer = sender.operate(runId, order);
        if (order.order !== 'revoke' && order.order !== 'cancel') return answer;
        const message = `The run will be ${order.order === 'revoke' ? 'revoked' : 'cancelled'} ${START_WORKER}`;
        return stopIfLate(answer, async () => {
          const stopped = await pauseRun(runId, order, deps);
          return stopped && { ...stopped, message };
        });
      });
    },
  };
}

// A worker answers within moments.
const LATE_AFTER_MS = 1_000;

/** Waits a moment for an answer, and returns whether there is none yet. */
export function isLate(answer: Promise<unknown>): Promise<boolean> {
  const answered = Promise.allSettled([answer]).then(() => false);
  return waitAtMost(answered, LATE_AFTER_MS, true);
}

interface Stopped {
  readonly outcome: string;
  /** What is stopped, and what waits for a worker. */
  readonly message: string;
}

/** Returns a worker's answer. If it is late, calls `stop`, so that nothing continues until a worker applies the order. */
async function stopIfLate<Answer extends Stopped>(
  answer: Promise<Answer>,
  stop: () => Promise<Stopped | undefined>,
): Promise<Answer> {
  const stopped = (await isLate(answer)) ? await stop() : undefined;
  const answered = await answer;
  if (stopped === undefined) return answered;
  if (answered.outcome === 'Recorded')
    return { ...answered, ...stopped, outcome: isTaken(stopped) ? 'Recorded' : stopped.outcome };
  // A slow worker finds the change that this order has made.
  return answered.outcome === 'unchanged' && stopped.outcome === 'accepted'
    ? { ...answered, outcome: 'accepted' }
    : answered;
}

/** Revokes an agent in the database. The order keeps its id, so a worker only cancels the agent's workflows. */
async function revokeAgent(given: Order<'orderAgent'>, deps: OrderDeps): Promise<Stopped | undefined> {
  const { data } = orderSchema('orderAgent').safeParse(given);
  if (data?.order !== 'revoke') return undefined;
  const by = await findOperator(verifyOperator(data, provenFields('orderAgent', data), arrivingNow(), deps), deps);
  if (by === undefined) return undefined;
  const isNew = await deps.store.trust.setRevoked({ ...given, orderId: data.orderId, by, time: now() });
  const message = `Agent ${given.agent} is revoked and cannot start anything. Its open requests are withdrawn ${START_WORKER}`;
  return { outcome: isNew ? 'accepted' : 'unchanged', message };
}

/** Takes an approval back in the database. The order keeps its id, so a worker only ends the call's workflow. */
async function takeBackNow(given: Order<'takeBack'>, deps: OrderDeps): Promise<Stopped | undefined> {
  const { data } = orderSchema('takeBack').safeParse(given);
  if (data === undefined) return undefined;
  const verifying = verifyOperator(data, provenFields('takeBack', data), arrivingNow(), deps, () => 'decide');
  const by = await findOperator(verifying, deps);
  return by === undefined ? undefined : takeBack({ ...given, orderId: data.orderId, by, time: now() }, deps.store);
}

/**
 * Pauses a run in the database. Returns undefined if only its workflow can answer: the order is refused, or the run has
 * not started, has ended or is being cancelled.
 */
async function pauseRun(run: string, order: IncomingOrder, deps: DirectDeps): Promise<RunOrderAnswer | undefined> {
  const { runs, pauses } = deps.store;
  if (!IncomingOrder.safeParse(order).success) return undefined;
  const by = await findOperator(verifyRunOrder(run, order, arrivingNow(), deps), deps);
  if (by === undefined || (await runs.get(run))?.stopping !== undefined) return undefined;
  const paused = await pauses.pauseRun(run, { by, reason: deps.wholeReason ?? order.reason ?? NO_REASON, time: now() });
  if (paused === undefined) return undefined;
  return {
    outcome: paused.first ? 'accepted' : 'unchanged',
    status: 'paused',
    message: describePauseResult(run, paused.first ? undefined : paused.pause),
    goesOn: findRunningWork({ scope: 'run', run }, await pauses.list()),
  };
}

/** Returns the operator who gave an order. Undefined if a worker would refuse it, or has already used its proof. */
async function findOperator(verifying: Promise<OrderVerification>, { store }: OrderDeps): Promise<string | undefined> {
  const author = await verifying;
  if (!author.ok) return undefined;
  const used = await store.proofs.findAnswers(author.genuine === undefined ? [] : [author.genuine]);
  return used.size === 0 ? author.by : undefined;
}

function arrivingNow(): { createdAtMs: number; arrivedAtMs: number } {
  return { createdAtMs: 0, arrivedAtMs: Date.now() };
}

function now(): string {
  return new Date().toISOString();
}
