import type { Action } from './actions.ts';
import { listAlike } from './remarks.ts';

/** What the test wants changed in a call that it has sent back. */
export interface Correction {
  readonly guidance: string;
  readonly tool: string;
  /** Whether the session has called the tool since. */
  readonly mayBeMade: boolean;
}

export function readGuidance(reason: string): string | undefined {
  return /^Request changes:\s*(\S.*)$/is.exec(reason.trim())?.[1];
}

/** Returns undefined if a copy of the call may have run, is open or was sent back first. */
export function findCorrection(actions: readonly Action[], action: Action): Correction | undefined {
  const { call, sentBack } = action;
  if (sentBack === undefined || action.mayRepeat === true) return undefined;
  const isRisk = (copy: Action): boolean => copy.status !== 'rejected' || (copy.sentBack?.at ?? Infinity) < sentBack.at;
  if (listAlike(actions, call, action).some(isRisk)) return undefined;
  const mayBeMade = actions
    .slice(actions.indexOf(action) + 1)
    .some((other) => other.status !== 'denied' && other.call.session === call.session && other.call.tool === call.tool);
  return { guidance: sentBack.guidance, tool: call.tool, mayBeMade };
}
