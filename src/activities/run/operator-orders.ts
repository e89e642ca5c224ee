import { Context } from '@temporalio/activity';
import type { z } from 'zod';
import { AgentOrder } from '../../contract/agent/order.ts';
import type { AgentOrderAnswer } from '../../contract/agent/order.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { GlobalStopOrder } from '../../contract/global-stop.ts';
import type { GlobalStopAnswer, GlobalStopStep } from '../../contract/global-stop.ts';
import type { Proven } from '../../policy/approval/token.ts';
import type { Store } from '../../store/open.ts';
import { cancelWorkflow } from '../cancel-workflow.ts';
import { signalRunWorkflowToContinue } from './continue-run.ts';
import { createRefusedOrderFact } from './refused-order.ts';
import { verifyOperator } from './verify-order.ts';
import type { OperatorDeps } from './verify-order.ts';

/**
 * Operators' orders about an agent or about everything. Anyone may start these activities, because each order proves
 * its author.
 */
export interface OrderActivities {
  orderAgent(given: unknown): Promise<AgentOrderAnswer>;
  orderAll(given: unknown): Promise<GlobalStopAnswer>;
}

/** The answer to a global stop. */
export const STOPPED =
  'Everything is stopped: runs, actions and decisions. Resume step by step with: mandate start-again';

const GOES_ON: Readonly<Record<GlobalStopStep, string>> = {
  decisions: 'Approvers can decide again. Actions and runs are still stopped. Resume actions with: mandate start-again',
  effects: 'Executors can start approved actions now. Runs are still stopped. Resume runs with: mandate start-again',
  runs: 'All runs continue and new ones can start. Nothing is stopped any more.',
};

export function createOrderActivities(deps: OrderDeps): OrderActivities {
  return {
    async orderAgent(given) {
      return {
        goesOn: [],
        ...(await applyOrderOrRecordRefusal(AgentOrder, given, (order) => order, revokeAndCancelOrReinstate, deps)),
      };
    },

    orderAll: (given) =>
      applyOrderOrRecordRefusal(
        GlobalStopOrder,
        given,
        (order) => ({ everything: true, ...order }),
        stopAllOrResumeStep,
        deps,
      ),
  };
}

/** Stops everything directly in the database, without a worker. */
export function stopEverythingWithoutWorker(given: unknown, deps: OrderDeps): Promise<GlobalStopAnswer> {
  return applyOrderOrRecordRefusal(
    GlobalStopOrder,
    given,
    (order) => ({ everything: true, ...order }),
    stopAllOrResumeStep,
    deps,
    Date.now(),
  );
}

type OrderDeps = OperatorDeps & { readonly store: Store };

/** An order with its verified author and time. */
type Known<Order> = Omit<Order, 'by' | 'proof'> & { readonly by: string; readonly time: string };

async function revokeAndCancelOrReinstate(order: Known<AgentOrder>, store: Store): Promise<AgentOrderAnswer> {
  const { agent } = order;
  const outcome = (await store.trust.setRevoked(order)) ? 'accepted' : 'unchanged';
  const { revocation, tier } = await store.trust.get(agent);
  if (revocation === undefined) {
    return { outcome, message: `Agent ${agent} may work with tier ${tier}.`, goesOn: [] };
  }
  // The revocation is already stored and executors check it, so cancelling late or twice is safe.
  const open = [
    ...(await store.agents.listActiveStageWorkflowIds(agent)),
    ...(await store.requests.listOpenRequestWorkflowIds(agent)),
  ];
  await Promise.all(open.map((id) => cancelWorkflow(id)));
  const begun = (await store.claims.listUnsettled()).filter((claim) => claim.agent === agent);
  return {
    outcome,
    message: `Agent ${agent} was revoked at ${revocation.since}. It cannot start anything until you reinstate it with: mandate agents reinstate ${agent} --reason TEXT`,
    goesOn: begun.map(({ kind, draftId, time }) => `${kind}, action ${draftId}, started at ${time}`),
  };
}

async function stopAllOrResumeStep(order: Known<GlobalStopOrder>, store: Store): Promise<GlobalStopAnswer> {
  if (order.order === 'stop') {
    await store.globalStops.stopEverything(order);
    return { outcome: 'accepted', message: STOPPED };
  }
  const step = await store.globalStops.resumeNextStep(order);
  if (step === undefined) {
    const isStopped = (await store.globalStops.getGlobalStop()) !== undefined;
    const message = isStopped
      ? 'Nothing was resumed, because everything was stopped again after you asked to resume. Resume with: mandate start-again'
      : 'Nothing is stopped.';
    return { outcome: 'unchanged', message };
  }
  if (step === 'runs') await signalOpenRunsToContinue(store);
  const pause = step === 'effects' ? await store.executors.findPauseOfAllEffects() : null;
  if (pause === null) return { outcome: 'accepted', message: GOES_ON[step] };
  const what = pause.what === 'executor' ? 'stopped the executors' : 'paused all tools';
  const message = `Runs are still stopped. Resume runs with "mandate start-again". Approved actions also wait, because ${pause.by} ${what}. Resume the actions with: ${pause.resume}`;
  return { outcome: 'accepted', message };
}

/** Applies an order if its author is an operator. Its proof is used up in any case. */
async function applyOrderOrRecordRefusal<Order extends AgentOrder | GlobalStopOrder, Answer extends GlobalStopAnswer>(
  schema: z.ZodType<Order>,
  given: unknown,
  getProvenContent: (order: Omit<Order, 'by' | 'proof'>) => Proven,
  applyOrder: (order: Known<Order>, store: Store) => Promise<Answer>,
  deps: OrderDeps,
  // The order may have waited for a worker, so the time at which it was scheduled counts.
  arrivedAtMs = Context.current().info.scheduledTimestampMs,
): Promise<Answer | GlobalStopAnswer> {
  const { data, error } = schema.safeParse(given);
  if (error !== undefined) return { outcome: 'Invalid', message: summarizeIssues(error, given) };
  const { by: _by, proof: _proof, ...order } = data;
  const verified = await verifyOperator(data, getProvenContent(order), { createdAtMs: 0, arrivedAtMs }, deps);
  return deps.store.proofs.answerOnce(verified.genuine, data.orderId, async () => {
    if (!verified.ok) {
      const { outcome, message, by } = verified;
      await deps.store.ledger.append([
        createRefusedOrderFact({ id: data.orderId, order: data.order, outcome, message, by }),
      ]);
      return { outcome, message } as GlobalStopAnswer;
    }
    const time = new Date(await convertToLocalClock(arrivedAtMs)).toISOString();
    return applyOrder({ ...order, by: verified.by, time }, deps.store);
  });
}

const CLOCK_TOLERANCE_MS = 5_000;

/**
 * Converts the time of an order if the clocks of Temporal and this machine differ. Otherwise, an order to resume would
 * seem older than a stop that this machine recorded before it.
 */
async function convertToLocalClock(arrivedAtMs: number): Promise<number> {
  if (Math.abs(Date.now() - arrivedAtMs) < CLOCK_TOLERANCE_MS) return arrivedAtMs;
  // The order has waited for a worker, or the clocks differ.
  const { client, info } = Context.current();
  const { lastStartedTime } = await client.activity.getHandle(info.activityId).describe();
  const differenceMs = lastStartedTime === undefined ? 0 : Date.now() - lastStartedTime.getTime();
  return Math.abs(differenceMs) < CLOCK_TOLERANCE_MS ? arrivedAtMs : arrivedAtMs + differenceMs;
}

const PAGE = 200;

/** Signals all open runs to continue. Runs that have ended need no signal. Safe to repeat. */
async function signalOpenRunsToContinue({ runs }: Store): Promise<void> {
  const before = new Date().toISOString();
  for (let after = ''; ;) {
    const some = await runs.listOpen({ afterId: after, createdBefore: before, limit: PAGE });
    await Promise.all(some.map(({ workflowId }) => signalRunWorkflowToContinue(workflowId)));
    const last = some.at(-1);
    if (last === undefined || some.length < PAGE) return;
    after = last.id;
  }
}
