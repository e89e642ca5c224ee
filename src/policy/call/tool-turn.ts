import { digestOf } from '../../contract/canonical.ts';

// Two refunds that both read `refunded: 0` would both pass a rule that only has room for one. So the calls of a tool
// whose rules read facts take turns, and each one's facts must be from after the previous turn.

/** Who may look up facts and run, or who did so last. */
export interface ToolTurn {
  readonly id: string;
  /** A call while it looks up its facts, and then its action. */
  readonly holder: string;
  /** When the turn has ended, or when it ends at the latest. */
  readonly until: string;
}

/** The libraries give a look-up ten seconds. The rest is for the claim. */
export const LOOK_UP_MS = 15_000;

// A look-up can't have started longer ago than this, including the time that its request took to arrive.
const OLDEST_FACTS_MS = 30_000;

export function identifyTurn(agent: string, tool: string): string {
  return digestOf(['turn', agent, tool]);
}

export function isHeld(turn: ToolTurn | undefined, nowMs: number): boolean {
  return turn !== undefined && Date.parse(turn.until) > nowMs;
}

/** Returns whether facts that arrived at `calledAtMs` may be from before the end of a turn. */
export function mayPredate(calledAtMs: number, turn: ToolTurn | undefined): boolean {
  return isHeld(turn, calledAtMs - OLDEST_FACTS_MS);
}
