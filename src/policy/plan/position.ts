import type { PlanPosition } from '../../contract/run/applied-plan.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { hasAgentEnded, type AgentRecord } from '../agent/record.ts';
import type { ActionRequest } from '../approval/request-state.ts';
import { isFinalStatus } from '../dispatch/draft-state.ts';
import { describeAwaited, findWait } from '../run/waits.ts';
import { findDueNumber } from './progress.ts';
import { awaitsRecheck } from './recheck.ts';
import type { PlanProgress } from './state.ts';

type OpenStep = NonNullable<PlanPosition['open']>[number];

/** Says where one of an agent's approved plans is. It needs no steps, so a list can ask this of many long plans. */
export function locatePlan(
  agent: AgentRecord,
  { requestId, missed = [] }: Pick<PlanProgress, 'requestId' | 'missed'>,
  actions: readonly ActionRequest[],
): PlanPosition {
  const due = agent.planProgress?.requestId === requestId ? findDueNumber(agent) : undefined;
  const open = actions.filter(({ draft }) => draft.step?.planId === requestId).flatMap(toOpenStep);
  const recheck = agent.planProgress?.recheck?.status === 'changed' ? 'changed' : 'reading';
  return omitUndefined({
    due,
    open: open.length === 0 ? undefined : open.toSorted((a, b) => a.step - b.step),
    recheck: due !== undefined && awaitsRecheck(agent) ? recheck : undefined,
    hasMissedSteps: missed.length > 0 || undefined,
    isAbandoned: (due !== undefined && hasAgentEnded(agent)) || undefined,
  } as const);
}

function toOpenStep(action: ActionRequest): OpenStep[] {
  const { requestId: actionId, draft } = action;
  const wait = findWait(action);
  if (draft.step === undefined || (wait === undefined && isFinalStatus(draft.status))) return [];
  const place = { step: draft.step.number, actionId };
  if (wait !== undefined) return [{ ...place, cause: wait.cause, waitsFor: describeAwaited(wait) }];
  return [draft.status === 'executing' ? { ...place, isExecuting: true } : place];
}
