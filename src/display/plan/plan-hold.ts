import type { Aimed } from '../../contract/dispatch/subject.ts';
import type { PauseView } from '../../contract/pause.ts';
import type { PlanHold, PlanPosition } from '../../contract/run/applied-plan.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { locatePlan } from '../../policy/plan/position.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import type { PlanProgress } from '../../policy/plan/state.ts';
import type { StopPart } from '../../policy/stop-holds.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { getStopStanding } from '../operations/stop-standing.ts';
import { findHoldingPause, namePaused } from '../request/holding-pause.ts';

export interface HeldStep {
  readonly number: number;
  readonly action: Aimed;
}

/** Returns where an approved plan is, and what holds its next step. */
export function locateHeldPlan(
  agent: AgentRecord,
  progress: Pick<PlanProgress, 'requestId' | 'missed' | 'allowedBy'>,
  actions: readonly ActionRequest[],
  pauses: readonly PauseView[],
): PlanPosition {
  const position = locatePlan(agent, progress, actions);
  const due = agent.planProgress?.due;
  if (position.due === undefined || due === undefined) return position;
  const ofActions = progress.allowedBy === undefined ? 'approvedActions' : 'allowedActions';
  // A recheck consists of the agent's reads, and perhaps its turn.
  const part = position.recheck === undefined ? ofActions : 'agents';
  const hold = findPlanHold(agent, [{ number: position.due, action: due.step.action }], part, pauses);
  return hold === undefined ? position : { ...position, hold };
}

/** Returns the pause or the stop that holds the first of these steps that any does. */
export function findPlanHold(
  { spec }: AgentRecord,
  steps: readonly HeldStep[],
  part: StopPart,
  pauses: readonly PauseView[],
): PlanHold | undefined {
  const subject = { run: spec.runId, agent: spec.stage.agent.id, part };
  for (const { number, action } of steps) {
    const pause = findHoldingPause({ ...subject, action }, pauses);
    if (pause !== undefined) return { scope: pause.scope, text: describeHold(pause, number, part) };
  }
  return undefined;
}

function describeHold(pause: PauseView, step: number, part: StopPart): string {
  const { scope, by, reason, since, still = [] } = pause;
  if (scope === 'everything') {
    const { holds } = getStopStanding({ by, reason, since, still });
    return `${holds[part]} ${by} stopped everything: ${ensureEndPunctuation(reason)}`;
  }
  const waits = `Step ${step} and the steps after it wait until an operator resumes ${namePaused(pause)}.`;
  return `${waits} Paused by ${by}: ${ensureEndPunctuation(reason)}`;
}
