import { setTimeout as sleep } from 'node:timers/promises';
import { ServiceError } from '@temporalio/client';
import type { TaskGate } from '../../tasks/calls/task-gate.ts';
import { askAboutCall, needsGate, type AskingDeps } from './ask-people.ts';

interface TaskGateDeps extends AskingDeps {
  /** Rejects with a `ServiceError` if Temporal is unreachable. */
  readonly hasRunEnded: (runId: string) => Promise<boolean>;
}

const RETRY_MS = 1_000;
const RUN_ENDED = 'This run has ended, so the call did not run. Stop working on the task.';

class RunEnded extends Error {}

export function createTaskGate(deps: TaskGateDeps): TaskGate {
  return {
    isNeeded: (call, decision) => needsGate(call, decision, deps.calls),

    checkRun: async (runId, signal) =>
      (await waitForRunStatus(runId, deps, signal)) === 'ended' ? RUN_ENDED : undefined,

    async ask({ runId, call, decision, rules }, terms, signal) {
      // The version of the rules was stored when the run began, so their source needs no folder.
      const decided = { ...decision, source: { loaded: rules, folder: '' } };
      const checkCaller = async (): Promise<void> => {
        if ((await waitForRunStatus(runId, deps, signal)) === 'ended') throw new RunEnded();
      };
      try {
        return await askAboutCall(call, decided, { ...terms, checkCaller }, deps, signal);
      } catch (error) {
        if (error instanceof RunEnded) return { verdict: 'deny', reason: RUN_ENDED };
        throw error;
      }
    },
  };
}

/** Waits out an outage of Temporal, for as long as the coding agent waits for its call. */
async function waitForRunStatus(runId: string, deps: TaskGateDeps, signal: AbortSignal): Promise<'open' | 'ended'> {
  for (;;) {
    try {
      return (await deps.hasRunEnded(runId)) ? 'ended' : 'open';
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      await sleep(RETRY_MS, undefined, { signal });
    }
  }
}
