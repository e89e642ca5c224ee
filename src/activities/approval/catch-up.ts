import { Context } from '@temporalio/activity';
import { WorkflowNotFoundError, type WorkflowHandle } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';
import { describeWorkflow } from '../../lib/read-workflows.ts';
import { SharedReads } from '../../lib/shared-reads.ts';
import { isWorkflowOpen } from '../../lib/workflow-status.ts';
import { advanceRequest } from '../../policy/approval/deadline.ts';
import { mayObject } from '../../policy/approval/objecting-signal.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isEnded } from '../../policy/approval/state.ts';
import type { Store } from '../../store/open.ts';

// After an outage, the workflows of a run resume in any order. A deadline or a later approval must not overtake a
// rejection that another of them has received in time.

// Half of the activity's timeout.
const ANSWER_WITHIN_MS = 5_000;

// Two requests could wait for each other, so they give up after about 45 seconds.
const MAX_ATTEMPTS_FOR_REQUESTS = 10;

// Each costs a call to the server at each timeout that approves.
const MAX_OTHER_REQUESTS = 10;

// A workflow whose task has failed this often needs an operator.
const MAX_TASK_ATTEMPTS = 3;

type Backlog = 'none' | 'holds decisions' | 'stuck';

// By database, because one process can work for several installations.
const RUN_BACKLOGS = new WeakMap<Store, SharedReads<Backlog>>();

/**
 * Throws a failure that is retried while the run, or another of its requests, holds decisions that could change this
 * request's end. Returns `stuck` if the run cannot tell, because its workflow keeps failing.
 */
export async function requireRunCaughtUp(
  { requestId, question }: RequestState,
  messages: readonly RequestMessage[],
  nowMs: number,
  store: Store,
): Promise<'stuck' | undefined> {
  const run = question?.subject.run;
  if (question === undefined || run === undefined || isEnded(question.approval)) return undefined;
  const due = advanceRequest(question.approval, nowMs);
  if (!isEnded(due) && !messages.some(mayApprove)) return undefined;
  const workflowId = await store.requests.findRunWorkflowId(requestId);
  if (workflowId === undefined) return undefined;
  const backlog = await readRunBacklog(workflowId, store);
  if (backlog === 'stuck') return backlog;
  const mustWait =
    backlog !== 'none' || (due.default === 'approve' && (await waitsForOthers(requestId, run, messages, store)));
  if (!mustWait) return undefined;
  const message = `Request ${requestId} is waiting until its run ${run} has handled the decisions that it has received.`;
  // Benign failures are not logged as errors.
  throw ApplicationFailure.create({ message, category: 'BENIGN' });
}

function mayApprove({ kind, payload }: RequestMessage): boolean {
  return kind === 'approve' || (kind === 'decide' && (payload as { verdict?: unknown } | null)?.verdict === 'approve');
}

/** Returns whether other requests of the run hold signals that may become objections. */
async function waitsForOthers(
  requestId: string,
  run: string,
  messages: readonly RequestMessage[],
  store: Store,
): Promise<boolean> {
  const hasPassedRejection = async (id: string): Promise<boolean> =>
    (await store.passedDecisions.list(id)).some(({ message }) => message.kind === 'reject');
  // The others may be waiting for the objections of this request.
  if (messages.some(mayObject) || Context.current().info.attempt > MAX_ATTEMPTS_FOR_REQUESTS) return false;
  if (await hasPassedRejection(requestId)) return false;
  const open = await store.requests.listStates({ run, openStatus: 'pending', limit: MAX_OTHER_REQUESTS + 1 });
  const holding = open
    .filter((other) => other.requestId !== requestId)
    .map(
      async (other) =>
        (await hasPassedRejection(other.requestId)) ||
        (await readBacklog(other.workflowId, holdsObjections)) === 'holds decisions',
    );
  return (await Promise.all(holding)).includes(true);
}

function holdsDecisions(handle: WorkflowHandle): Promise<boolean> {
  return handle.query<boolean>('holdsDecisions');
}

async function holdsObjections(request: WorkflowHandle): Promise<boolean> {
  if (await holdsDecisions(request)) return true;
  return (await request.query<RequestMessage[]>('heldMessages')).some(mayObject);
}

/** Temporal only buffers one query for a busy workflow and refuses the others, so the requests of a run take turns. */
function readRunBacklog(workflowId: string, store: Store): Promise<Backlog> {
  const reads = RUN_BACKLOGS.get(store) ?? new SharedReads();
  RUN_BACKLOGS.set(store, reads);
  return reads.read(workflowId, () => readBacklog(workflowId, holdsDecisions));
}

async function readBacklog(workflowId: string, holds: (handle: WorkflowHandle) => Promise<boolean>): Promise<Backlog> {
  const { client } = Context.current();
  try {
    return await client.withDeadline(Date.now() + ANSWER_WITHIN_MS, async () => {
      const workflow = await describeWorkflow(client.workflow, workflowId);
      // An idle workflow has handled all its signals. The query would make a worker replay its history.
      if (workflow === undefined || !isWorkflowOpen(workflow.status.name) || workflow.isIdle) return 'none';
      if (workflow.taskAttempt > MAX_TASK_ATTEMPTS) return 'stuck';
      return (await holds(client.workflow.getHandle(workflowId))) ? 'holds decisions' : 'none';
    });
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return 'none';
    throw error;
  }
}
