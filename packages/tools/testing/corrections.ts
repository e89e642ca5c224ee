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

/** Returns undefined if a copy of the call ran, may have run or is open, because a corrected one could run as well. */
export function findCorrection(actions: readonly Action[], action: Action): Correction | undefined {
  const { call, sentBack } = action;
  if (sentBack === undefined || action.mayRepeat === true) return undefined;
  if (listAlike(actions, call, action).some(({ status }) => status !== 'rejected')) return undefined;
  const mayBeMade = actions
    .slice(sentBack.actionCount)
    .some((other) => other.status !== 'denied' && other.call.session === call.session && other.call.tool === call.tool);
  return { guidance: sentBack.guidance, tool: call.tool, mayBeMade };
}
