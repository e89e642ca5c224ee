import { setTimeout as sleep } from 'node:timers/promises';

// Slack regularly closes healthy connections, and presses of buttons are lost until the next one is open.
const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 30_000;

export interface Reconnection {
  /** Reads answers until the connection ends. Calls `onWell` when the connection works. */
  readonly readAnswers: (onWell: () => void) => Promise<void>;
  readonly onTrouble: (trouble: unknown) => void;
  readonly signal: AbortSignal;
}

/** Reconnects whenever a connection ends, until `signal` aborts. The pauses grow while connections fail. */
export async function reconnectUntilAborted({ readAnswers: connect, onTrouble, signal }: Reconnection): Promise<void> {
  let pauseMs = FIRST_PAUSE_MS;
  while (!signal.aborted) {
    try {
      await connect(() => {
        pauseMs = FIRST_PAUSE_MS;
      });
    } catch (error) {
      if (signal.aborted) return;
      onTrouble(error);
    }
    await sleep(pauseMs, undefined, { signal, ref: false }).catch(() => undefined);
    pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS);
  }
}
