import { Context, log } from '@temporalio/activity';
import { z } from 'zod';
import type { JudgedMessages } from '../../contract/approval/request-progress.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { createEmptyChanges, type RequestChanges, type RequestState } from '../../policy/approval/request-state.ts';
import { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import type { RequestUpdate, StoredRequest } from '../../store/approval/requests.ts';
import { readWorkflowStart } from '../recovery/workflow-history.ts';
import { cancelUnstartedParts, changeQuestion, buildRequestUpdate } from './request-change.ts';

/** Ends a request that a restored database contains in an older state. Decisions may be missing. */
export function endRestoredRequest(
  { state }: StoredRequest,
  knownVersion: number,
  nowMs: number,
): RequestUpdate<JudgedMessages> {
  const changes = createLostRequestNotification(state.requestId, state.workflowId, getRequester(state));
  const why = `The database was restored to an earlier state of request ${state.requestId}, so its action is not executed. Request the action again.`;
  return {
    ...buildRequestUpdate(cancelUnstartedParts(state, toActionError('restored', why), changes, nowMs), changes, nowMs),
    versionFrom: knownVersion,
  };
}

/**
 * Ends a request whose draft was claimed after the backup was made. Its effect may have happened, so a person has to
 * settle it.
 */
export function endRestoredClaim(
  { state }: StoredRequest,
  knownVersion: number,
  nowMs: number,
): Omit<RequestUpdate<never>, 'createCallerAnswer'> {
  const changes = createLostRequestNotification(state.requestId, state.workflowId, getRequester(state));
  const cancelled = changeQuestion(state, changes, (asked) => asked.cancel(nowMs));
  const changing = state.draft && new DraftLifecycle(state.draft, changes);
  const why = `The database was restored to a time before the effect of action ${state.requestId} started. Check whether the effect happened.`;
  changing?.markUnknownAfterRestore(why, nowMs);
  const now = { ...cancelled, ...omitUndefined({ draft: changing?.draft }) };
  return { state: now, changes, versionFrom: knownVersion };
}

function getRequester({ question, draft }: RequestState): string | undefined {
  return question?.approval.terms.requester ?? draft?.request.requester;
}

/** Reads the requester from the workflow's input if the database has lost the request. */
export async function readRequesterFromHistory(workflowId: string): Promise<string | undefined> {
  try {
    const { client, info } = Context.current();
    const { input } = await readWorkflowStart(client.workflow, workflowId, info.workflowExecution?.runId ?? '');
    return z.object({ requester: z.string() }).safeParse(input).data?.requester;
  } catch (error) {
    log.warn(`the database has lost workflow ${workflowId}; its requester is unknown, so only operators are notified`, {
      workflowId,
      error: String(error),
    });
    return undefined;
  }
}

/** Creates a notification for operators and the requester that decisions were lost. */
export function createLostRequestNotification(
  requestId: string,
  workflowId: string,
  requester?: string,
): RequestChanges {
  const changes = createEmptyChanges();
  changes.notices.push({
    class: 'effect_refused',
    run: workflowId,
    agent: null,
    subject: requestId,
    message: `The database was restored from a backup that lacks the latest state of request ${requestId}. The request ends. Check whether its action happened before you request the action again.`,
    details: {},
    ...(requester === undefined ? {} : { to: [requester] }),
  });
  return changes;
}
