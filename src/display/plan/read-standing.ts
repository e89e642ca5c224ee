import type { InboxItem } from '../../contract/approval/request.ts';
import { actionWorkflowId, agentWorkflowId } from '../../contract/ids.ts';
import type { PauseView } from '../../contract/pause.ts';
import { hasAgentEnded, type AgentRecord } from '../../policy/agent/record.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import type { ActionRequest, RequestState } from '../../policy/approval/request-state.ts';
import { readRequestedPlan } from '../../policy/plan/requested-plan.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { findPlanHold, locateHeldPlan } from './plan-hold.ts';
import { getPlanStanding, type PlanFacts, type PlanStanding } from './plan-standing.ts';

type StandingStore = Pick<Store, 'agents' | 'pauses'>;

/** Returns undefined unless the request is the plan of a run's agent. */
export async function readPlanStanding(item: InboxItem, store: StandingStore): Promise<PlanStanding | undefined> {
  const facts = (await readFacts([item], store)).get(item.requestId);
  if (facts === undefined) return undefined;
  const ids = await store.agents.listPlanRequestIds(item.runId ?? '', item.stage ?? '');
  const successorId = ids.includes(item.requestId) ? ids[ids.indexOf(item.requestId) + 1] : undefined;
  return getPlanStanding({ ...facts, successorId });
}

/** For the plans in a list, by their IDs. It takes the same queries for any number, and finds no successors. */
export async function readPlanStandings(
  states: readonly RequestState[],
  store: StandingStore,
): Promise<Map<string, PlanStanding>> {
  const items = states.flatMap((state) => (state.question === undefined ? [] : toInboxItem(state, state.question)));
  return new Map([...(await readFacts(items, store))].map(([id, facts]) => [id, getPlanStanding(facts)]));
}

async function readFacts(items: readonly InboxItem[], store: StandingStore): Promise<Map<string, PlanFacts>> {
  const plans = items.filter(isAgentPlan);
  if (plans.length === 0) return new Map();
  const { agents, actions } = await store.agents.readPlanWork(plans.map(findAgentId));
  const pauses = await store.pauses.list();
  return new Map(plans.map((item) => [item.requestId, toFacts(item, agents.get(findAgentId(item)), actions, pauses)]));
}

/** Any program can name a run and a stage in its request, but only an agent's own has `sharesComments`. */
function isAgentPlan({ kind, requestId, workflowId, sharesComments }: InboxItem): boolean {
  return kind === 'plan' && sharesComments === true && workflowId !== actionWorkflowId(requestId);
}

function findAgentId({ runId = '', stage = '' }: InboxItem): string {
  return agentWorkflowId(runId, stage);
}

function toFacts(
  request: InboxItem,
  agent: AgentRecord | undefined,
  actions: readonly ActionRequest[],
  pauses: readonly PauseView[],
): PlanFacts {
  if (agent === undefined) return { request, lacksProgress: true };
  const { requestId } = request;
  const known = { request, hasAgentEnded: hasAgentEnded(agent) };
  const progress = [agent.planProgress, ...(agent.earlierPlans ?? [])].find((each) => each?.requestId === requestId);
  if (progress !== undefined)
    return {
      ...known,
      ...omitUndefined({ stop: progress.stop }),
      position: locateHeldPlan(agent, progress, actions, pauses),
    };

  const isAwaited = agent.requestId === requestId;
  const { steps = [], skip = [] } = (isAwaited && pauses.length > 0 && readRequestedPlan(request)) || {};
  const ticked = steps
    .map(({ action }, index) => ({ number: index + 1, action }))
    .filter(({ number }) => !skip.includes(number));
  const hold = findPlanHold(agent, ticked, 'approvedActions', pauses);
  return { ...known, lacksProgress: true, isAwaited, position: omitUndefined({ hold }) };
}
