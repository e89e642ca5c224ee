import { MandateError } from '../error.ts';
import type { Reader } from '../reader.ts';

/**
 * Waits a few seconds for a worker to open a run whose start Temporal has accepted. Only throws if a worker has refused
 * it. After any other error the run still starts, and someone who was told of a failure would start a second one.
 */
export async function awaitOpening(mandate: Pick<Reader, 'show'>, runId: string): Promise<'opened' | 'queued'> {
  try {
    await mandate.show(runId);
    return 'opened';
  } catch (error) {
    if (error instanceof MandateError && error.type === 'RunFailed') throw error;
    return 'queued';
  }
}

export function explainQueuedRun(runId: string): string {
  return `Run ${runId} is queued until a worker takes it, so don't start it again. If no worker is running, start one with: mandate worker`;
}
