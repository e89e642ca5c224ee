import { Context } from '@temporalio/activity';
import { ActivityCancelledError, ActivityPausedError, ActivityResetError } from '@temporalio/client';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import type { ActionCheck } from '../approval/request-deps.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import { requestIdOf } from '../../contract/ids.ts';
import { requireCallFromWorkflow } from '../approval/activity-call.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import { runWithHeartbeats } from '../heartbeats.ts';
import { executeDraft } from './execute-draft.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { lookUpOutcome } from './look-up-outcome.ts';

/** The activities of the role `executor`. They receive no data to execute, only the version that the workflow knows. */
export interface ExecutorActivities {
  carryOut(input: Seen): Promise<RequestProgress>;
  /** Checks an action before people are asked about it. Changes nothing. */
  check(input: { readonly draft: Draft }): Promise<ActionCheck>;
  /** `error` is the reason why the outcome is unknown. */
  lookUp(input: Seen & { readonly error: string }): Promise<RequestProgress>;
}

/** The version of the request that its workflow knows. An older row shows that the database was restored. */
interface Seen {
  readonly seen: number;
}

// Well below the heartbeat timeout.
const HEARTBEAT_MS = 5_000;

export function createExecutorActivities(deps: ExecutorDeps): ExecutorActivities {
  return {
    async carryOut({ seen }) {
      const call = requireCallFromWorkflow();
      const context = Context.current();
      let version = seen;
      const reportVersionToTemporal = async (currentVersion: number): Promise<void> => {
        version = currentVersion;
        // Otherwise the worker may still send the previous version.
        context.heartbeat(version);
        await sendVersionAsHeartbeat(context, version);
      };
      return runWithHeartbeats(
        HEARTBEAT_MS,
        () => executeDraft(requestIdOf(call.workflowId), seen, call, deps, reportVersionToTemporal),
        () => version,
      );
    },

    check: ({ draft }) => checkDraft(draft, deps, Context.current().cancellationSignal),

    lookUp({ seen, error }) {
      const call = requireCallFromWorkflow();
      return lookUpOutcome(
        requestIdOf(call.workflowId),
        { seen, error },
        call,
        Context.current().cancellationSignal,
        deps,
      );
    },
  };
}

/** Checks an action before people are asked about it. Changes nothing. */
export async function checkDraft(draft: Draft, deps: ExecutorDeps, signal: AbortSignal): Promise<ActionCheck> {
  const { kind, target, payload } = draft;
  const action = parseActionWithItsKind({ kind, target, payload });
  if (!action.ok) return { obstacle: action.reason };
  const context = { ...deps, draft, signal };
  const obstacle = await action.check(context);
  return omitUndefined(obstacle === undefined ? { details: await action.inspect(context) } : { obstacle });
}

/**
 * Stores the version of the request on the Temporal server, so that the workflow knows it even if this process dies and
 * the database is restored. The worker's heartbeats may be lost with the process. Throws if the server has given up the
 * attempt.
 */
async function sendVersionAsHeartbeat({ client, info }: Context, version: number): Promise<void> {
  try {
    await client.activity.heartbeat(info.taskToken, version);
  } catch (error) {
    // The server has stored the version. It also asks to cancel, pause or reset, which an effect ignores.
    const isKept = [ActivityCancelledError, ActivityPausedError, ActivityResetError].some(
      (each) => error instanceof each,
    );
    if (!isKept) throw error;
  }
}
