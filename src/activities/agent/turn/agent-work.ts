import { Context } from '@temporalio/activity';
import { createFailure } from '../../../failures.ts';
import { MAX_INTERRUPTIONS } from '../../../policy/agent/program.ts';
import { redactSecretsIn } from '../../../values/secrets.ts';
import { StoreUnavailable } from '../../../store/database/unavailable.ts';
import { runWithHeartbeats } from '../../heartbeats.ts';

/** Heartbeat details, which the next attempt reads. */
export interface HeartbeatDetails {
  readonly attempt: number;
  /** Earlier attempts that were interrupted while working. */
  readonly brokenOff: number;
  /** Whether the agent only waits. An interruption does not count then. */
  readonly isWaiting: boolean;
}

export interface AgentWork {
  /** Fires when the run is cancelled, the agent is revoked, or this process shuts down. */
  readonly signal: AbortSignal;
  /** Whether the previous attempt was only waiting. */
  readonly hasWaited: boolean;
  readonly setWaiting: (isWaiting: boolean) => void;
}

// Cancellations arrive with heartbeats, and a revocation must stop a program quickly.
const HEARTBEAT_MS = 1_000;

/** Does an activity's work with heartbeats. Temporal retries without limit; interrupted attempts are counted here. */
export async function runAgentActivity<T>(work: (work: AgentWork) => Promise<T>): Promise<T> {
  const context = Context.current();
  const { attempt, heartbeatDetails } = context.info;
  const last = heartbeatDetails as HeartbeatDetails | undefined;
  const brokenOff = countInterruptedAttempts(attempt, last);
  if (brokenOff >= MAX_INTERRUPTIONS) {
    throw createFailure(
      'AgentFailed',
      `The agents' worker stopped responding ${brokenOff} times while an agent was working. Check the worker's log, then start a new run.`,
    );
  }
  let isWaiting = false;
  const getHeartbeatDetails = (): HeartbeatDetails => ({ attempt, brokenOff, isWaiting });
  const setWaiting = (isNowWaiting: boolean): void => {
    isWaiting = isNowWaiting;
    context.heartbeat(getHeartbeatDetails());
  };
  setWaiting(false);
  try {
    // Redacted, because the result stays in the workflow's history.
    return redactSecretsIn(
      await runWithHeartbeats(
        HEARTBEAT_MS,
        (signal) => work({ signal, hasWaited: last?.isWaiting === true, setWaiting: setWaiting }),
        getHeartbeatDetails,
      ),
    );
  } catch (error) {
    // An unavailable database and an orderly stop of the worker do not count as interrupted attempts.
    if (error instanceof StoreUnavailable || context.cancellationDetails?.workerShutdown === true) setWaiting(true);
    throw error;
  }
}

/** Returns how many attempts were interrupted while working. An attempt without a heartbeat counts. */
export function countInterruptedAttempts(attempt: number, last: HeartbeatDetails | undefined): number {
  if (last === undefined) return attempt - 1;
  return last.brokenOff + (last.isWaiting ? 0 : 1) + (attempt - 1 - last.attempt);
}
