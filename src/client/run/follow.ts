import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@temporalio/client';
import type { RunEvent } from '../../contract/run/event.ts';
import { isTemporalUnavailable } from '../../lib/grpc-status.ts';
import { waitUnlessAborted } from '../../lib/wait.ts';
import { MandateError } from '../error.ts';
import { readRecords } from '../read-from-worker.ts';
import { waitForRunView } from './read-run.ts';

export interface FollowOptions {
  /** The `position` of the last event received. Default: start with the first event. */
  readonly after?: number;
  /** Ends the stream with the signal's reason. */
  readonly signal?: AbortSignal;
  /**
   * Called when the server or a worker does not answer. The stream retries unless this throws; then it ends with that
   * error.
   */
  readonly onTrouble?: (error: unknown) => void;
}

// Minimum interval between polls and between retries.
const AGAIN_MS = 1_000;

/** Streams the events of a run, each once, and reconnects after interruptions. */
export async function* followRun(
  client: Client,
  runId: string,
  { after = 0, signal = NEVER, onTrouble = () => undefined }: FollowOptions,
): AsyncGenerator<RunEvent, void> {
  let position = after;
  let isKnown = false;
  while (true) {
    signal.throwIfAborted();
    const askedAtMs = performance.now();
    // Calls leave their listeners on the signal, so each call gets its own. An `AbortSignal.any` would live as long as
    // `signal`.
    const call = new AbortController();
    const abortCall = (): void => call.abort(signal.reason);
    signal.addEventListener('abort', abortCall);
    try {
      // Throws if the run does not exist.
      if (!isKnown) await waitForRunView(client, runId);
      signal.throwIfAborted();
      isKnown = true;
      const reading = client.withAbortSignal(call.signal, () =>
        readRecords(client, 'readEvents', { runId, after: position }),
      );
      // A direct read cannot be cancelled, but ends by itself.
      const { events, isOver } = await waitUnlessAborted(reading, call.signal);
      for (const event of events) {
        yield event;
        position = event.position;
        if (event.type === 'run.ended') return;
      }
      if (isOver) return;
      if (events.length > 0) continue;
    } catch (error) {
      signal.throwIfAborted();
      if (!isTemporaryError(error)) throw error;
      onTrouble(error);
    } finally {
      signal.removeEventListener('abort', abortCall);
    }
    const left = askedAtMs + AGAIN_MS - performance.now();
    if (left > 0) await sleep(left, undefined, { signal }).catch(() => undefined);
  }
}

const NEVER = new AbortController().signal;

function isTemporaryError(error: unknown): boolean {
  return (
    isTemporalUnavailable(error) || (error instanceof MandateError && ['NoWorker', 'Unavailable'].includes(error.type))
  );
}
