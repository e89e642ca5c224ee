import type { EarlierAction } from '../../contract/agent/protocol.ts';
import { digestOf } from '../../contract/canonical.ts';
import { JsonObject } from '../../contract/json.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { PlanHistory, RefusedProposal } from '../../policy/plan/history-prompt.ts';
import type { Store } from '../../store/open.ts';
import { asText } from '../../values/own-value.ts';
import { readApprovedPlans } from './approved-plans.ts';
import { findShownChanges } from './plan-reads.ts';

/** Reads what the agent's prompt says about its approved plans. `actions` are those of its stage. */
export async function readPlanHistory(
  agent: AgentRecord,
  actions: readonly EarlierAction[],
  store: Pick<Store, 'agents' | 'keptReads' | 'ledger' | 'requests'>,
): Promise<PlanHistory> {
  const plans = await readApprovedPlans(agent, store);
  if (plans.length === 0) return { plans, actions, refusals: [] };
  const { runId: run, stage } = agent.spec;
  const refusals = await store.ledger.listEntries({ run, type: 'proposal.refused', fields: { stage: stage.name } });
  return { plans, actions, refusals: refusals.map(toRefusal), changes: await findShownChanges(agent, store) };
}

function toRefusal({ body }: LedgerEntry): RefusedProposal {
  const action = JsonObject.safeParse(body['action']).data ?? { kind: asText(body['kind']) ?? '' };
  return { action, digest: asText(body['digest']) ?? digestOf(action), reason: asText(body['reason']) ?? '' };
}
