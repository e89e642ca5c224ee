// What a global stop holds until which step of resuming. The checks and the screens both read this table, so that a
// page can't call something held that runs.

import type { GlobalStop, GlobalStopStep } from '../contract/global-stop.ts';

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

export function getResumingStep(part: StopPart): GlobalStopStep {
  return RESUMED_BY[part];
}

export function isHeldByStop(stop: Partial<Pick<GlobalStop, 'still'>> | undefined, part: StopPart): boolean {
  return stop?.still?.includes(getResumingStep(part)) === true;
}
