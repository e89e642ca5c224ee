import type { OrderAnswer } from '../../contract/orders.ts';
import type { Store } from '../../store/open.ts';
import { cancelWorkflow } from '../cancel-workflow.ts';
import type { Verified } from './handler.ts';

/** Revokes an agent and cancels its workflows, or reinstates it. */
export async function orderAgent(order: Verified<'orderAgent'>, store: Store): Promise<OrderAnswer<'orderAgent'>> {
  const { agent } = order;
  const outcome = (await store.trust.setRevoked(order)) ? 'accepted' : 'unchanged';
  const { revocation, tier } = await store.trust.get(agent);
  if (revocation === undefined) {
    return { outcome, message: `Agent ${agent} can work at trust tier ${tier}.`, goesOn: [] };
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
