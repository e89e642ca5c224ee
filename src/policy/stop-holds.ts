// What a global stop holds until which step of resuming. The checks and the screens both read this table, so that a
// page can't call something held that runs.

import type { GlobalStop, GlobalStopStep } from '../contract/global-stop.ts';
import type { RequestState } from './approval/request-state.ts';

const RESUMED_BY = {
  decisions: 'decisions',
  /** Actions that a person has approved, alone or as steps of a plan. */
  approvedActions: 'effects',
  /** Actions and plans that nobody has looked at, because a rule, a standing approval or a timeout let them through. */
  allowedActions: 'runs',
  /** Their programs, model calls, reads and tool calls, even approved ones. Also new stages and new runs. */
  agents: 'runs',
} as const satisfies Record<string, GlobalStopStep>;

export type StopPart = keyof typeof RESUMED_BY;

/** What starts with each step. Notifications store these sentences. */
export const STEP_EFFECTS: Readonly<Record<GlobalStopStep, string>> = {
  decisions: 'Approvers can decide again. Nothing is executed yet.',
  effects: 'The actions and plans that people have approved are executed. Agents stay on hold.',
  runs: 'Agents continue, new runs can start, and actions that need no approval are executed.',
};

export function getResumingStep(part: StopPart): GlobalStopStep {
  return RESUMED_BY[part];
}

export function isHeldByStop(stop: Partial<Pick<GlobalStop, 'still'>> | undefined, part: StopPart): boolean {
  return stop?.still?.includes(getResumingStep(part)) === true;
}

/** Returns the part that an action belongs to, once it may run. */
export function getActionStopPart({ question, draft }: RequestState): StopPart {
  if (draft?.call !== undefined) return 'agents';
  const hasVotes = question?.approval.status === 'approved' || (draft?.planApproval?.by.length ?? 0) > 0;
  return hasVotes ? 'approvedActions' : 'allowedActions';
}
