import type { AgentLifecycle } from '../agent/agent-lifecycle.ts';
import type { AgentRecord, Stall } from '../agent/record.ts';
import { applyStall, needsOutageUpdate, trackOutage } from '../agent/stall.ts';
import { stopPlan, type CurrentStep } from './progress.ts';
import { changeRecheck } from './recheck.ts';
import type { Recheck, RecheckObstacle } from './state.ts';

// The default time for which an approval is valid.
const MAX_WAIT_HOURS = 24;
// A local server can take some seconds to start.
const SLOW_MS = 30_000;
// An executor looks at a pause every minute. If none has since, the pause may have ended.
const PAUSE_SEEN_MS = 3 * 60_000;
// Data that always changes, and an agent that always takes over five minutes, would otherwise alternate forever.
const MAX_SLOW_TURNS = 3;

const SLOW = 'No executor has finished them yet. If none is running, start one with: mandate worker --roles executor';

export const PAUSED: Stall = {
  code: 'recheck_paused',
  message: "The plan waits for a pause to end. The agent's reads are repeated after that.",
};

/** Returns why the plan waits, once that's worth telling. */
export function findRecheckStall({ sinceMs, obstacle }: Recheck, nowMs: number): Stall | undefined {
  if (obstacle?.isPause) return nowMs - obstacle.atMs < PAUSE_SEEN_MS ? PAUSED : toWaitingStall(SLOW);
  if (obstacle === undefined && nowMs - sinceMs < SLOW_MS) return undefined;
  return toWaitingStall(obstacle?.reason ?? SLOW);
}

function toWaitingStall(cause: string): Stall {
  const message = `The plan waits until the agent's reads have been repeated. ${cause}`;
  return { code: 'recheck_waiting', message };
}

/** A server that hangs only shows its fault after the run has begun to blame a missing executor. */
export function noteObstacle(changing: AgentLifecycle, obstacle: RecheckObstacle, nowMs: number): void {
  const { phase, workflowTurn, planProgress } = changing.agent;
  const last = planProgress?.recheck?.obstacle;
  const blamesExecutor = workflowTurn?.stall === 'recheck_waiting' && (last === undefined || last.isPause === true);
  changeRecheck(changing, { obstacle: { ...obstacle, atMs: nowMs } });
  if (blamesExecutor && !obstacle.isPause)
    changing.addFact('agent.event', { phase, event: 'stalled', ...toWaitingStall(obstacle.reason) });
}

/** Returns undefined if the record already says it. */
export function noteStall(
  { workflowTurn: turn }: AgentRecord,
  stall: Stall | undefined,
  nowMs: number,
): ((changing: AgentLifecycle) => void) | undefined {
  if (stall === undefined || turn === undefined) return undefined;
  if (turn.stall === stall.code && !needsOutageUpdate(turn, nowMs)) return undefined;
  return (changing) => {
    applyStall(changing, stall);
    trackOutage(changing, nowMs);
  };
}

export function hasWaitedTooLong({ sinceMs }: Recheck, nowMs: number): boolean {
  return nowMs - sinceMs >= MAX_WAIT_HOURS * 3_600_000;
}

export function stopAfterWait(changing: AgentLifecycle, current: CurrentStep, { obstacle }: Recheck): void {
  const reason = `The agent's reads couldn't be repeated within ${MAX_WAIT_HOURS} hours, so none of the plan ran.`;
  stopPlan(changing, current, {
    cause: 'refused',
    reason: `${reason} ${obstacle?.reason ?? SLOW}`,
    plainReason: reason,
  });
}

export function hasTooManySlowTurns({ slowTurns = 0 }: Recheck): boolean {
  return slowTurns >= MAX_SLOW_TURNS;
}

export function failAfterSlowTurns(changing: AgentLifecycle): void {
  changing.markAsFailing(
    `The plan didn't run. The agent kept it ${MAX_SLOW_TURNS} times, but each time it took over five minutes, and its reads then changed again or couldn't be repeated. Use a faster model, or reads that change less often.`,
  );
}
