import { readClarifiedPlans } from '../../agent-runtime/clarified-plans.ts';
import type { PlanNeed } from '../../contract/agent/exact-plan.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import {
  addEarlierCharges,
  findEarlierCause,
  findStepNeed,
  hasRunIfAllowed,
  toPlanNeed,
} from '../../policy/plan/allowed.ts';
import { hasRecheck } from '../../policy/plan/recheck.ts';
import type { ListedStep, RecordedStep, StepList } from '../../policy/plan/state.ts';
import type { Store } from '../../store/open.ts';
import { findContinuedRun } from '../../store/run/continued-run.ts';
import type { NewAction } from '../approval/action-request.ts';
import { choosePath } from '../approval/choose-path.ts';
import type { RequestDeps } from '../approval/request-deps.ts';
import { isRunRequesterTrusted } from '../approval/requester.ts';
import { explainRestricted } from './compare-with-list.ts';
import { findLastPause } from './last-pause.ts';
import { toReadingTurn } from './plan-reads.ts';

/** Returns whether an `allow` rule by itself lets an action run. A standing approval doesn't count. */
export async function isAllowedByRules(proposed: NewAction, nowMs: number, deps: RequestDeps): Promise<boolean> {
  if (proposed.judged?.verdict !== 'allow' || explainRestricted(proposed) !== undefined) return false;
  return (await choosePath({ ...proposed, mayUseStandingApproval: false }, nowMs, deps)).kind === 'free';
}

/** With `runIfAllowed`, marks a list as allowed, or says why it needs a person. `recorded` has the same steps. */
export async function judgeList(
  id: string,
  agent: AgentRecord,
  list: StepList,
  recorded: readonly RecordedStep[],
  deps: RequestDeps,
): Promise<StepList> {
  const [first] = list.steps;
  // An empty list only gets this far so that a person sees it.
  if (!hasRunIfAllowed(agent) || first === undefined) return list;

  const { store } = deps;
  const steps: ListedStep[] = [];
  for (const [index, listed] of list.steps.entries()) {
    const charges = recorded[index]?.allowedCharges;
    const earlier = recorded.slice(0, index).flatMap(({ allowedCharges = [] }) => allowedCharges);
    const totals = charges && addEarlierCharges(charges, earlier);
    const exceeded = totals && (await store.budgets.findExceeded(agent.spec.stage.agent.id, totals));
    const needsPerson = findStepNeed(listed, charges !== undefined, exceeded?.text);
    steps.push(needsPerson === undefined ? listed : { ...listed, step: { ...listed.step, needsPerson } });
  }

  const cause =
    (await findRunCause(agent, deps)) ?? findEarlierCause(agent) ?? (await findEarlierRequest(agent, store));
  if (cause !== undefined) return { ...list, steps, needsPerson: toPlanNeed(cause) };
  if (steps.some(({ step }) => step.needsPerson !== undefined)) return { ...list, steps };
  return { ...list, allowed: hasRecheck(agent) ? await dateReads(id, agent, list, first.step.action.kind, store) : {} };
}

async function findRunCause({ spec }: AgentRecord, deps: RequestDeps): Promise<PlanNeed['code'] | undefined> {
  if ((await findContinuedRun(spec.runId, deps.store)) !== undefined) return 'restarted';
  if ((await readClarifiedPlans(spec.runId, deps.store)).length > 0) return 'redirected';
  if ((await deps.store.ledger.listEntries({ run: spec.runId, type: 'effect.corrected' })).length > 0)
    return 'corrected';
  return (await isRunRequesterTrusted(spec.runId, deps)) ? undefined : 'unproven';
}

/** The agent's record doesn't show that a step had its own request, if that was approved as it was. */
async function findEarlierRequest({ spec }: AgentRecord, { ledger }: Store): Promise<'asked' | undefined> {
  const requests = await ledger.listEntries({ run: spec.runId, type: 'approval.requested' });
  const hasAsked = requests.some(({ body }) => body['stage'] === spec.stage.name && body['allowedBy'] === undefined);
  return hasAsked ? 'asked' : undefined;
}

/** Goes by the times of the reads, because an outage may have delayed this very activity. */
async function dateReads(
  id: string,
  agent: AgentRecord,
  { readSet }: StepList,
  kind: string,
  store: Store,
): Promise<NonNullable<StepList['allowed']>> {
  const own = (await store.keptReads.listUpToTurn(toReadingTurn(id, agent))).map(({ timeMs }) => timeMs);
  const { reads = [] } = (readSet && (await store.keptReads.findSet(readSet))) ?? {};
  const inherited = reads.map(({ timeMs }) => timeMs).filter((timeMs) => !own.includes(timeMs));
  const pause = await findLastPause(agent, kind, store);
  if ([...own, ...inherited].some((timeMs) => timeMs <= pause.changedAtMs)) return {};
  // A new read makes those of an earlier plan no fresher.
  const sinceMs = Math.min(own.length === 0 ? Date.now() : Math.max(...own), ...inherited);
  return { freshReads: { sinceMs, lastPause: pause.mark } };
}
