import { Context } from '@temporalio/activity';
import { withdrawQuietly } from '../ask.ts';
import { evaluate } from '../values.ts';
import type { PluginCall } from './activity-call.ts';
import { WAIT_SUFFIX } from './protocol.ts';

// The next question of a workflow that still waits needs some time on its way.
const MARGIN_SECONDS = 2;
const SHUTDOWN_MS = 5_000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** `unclear` if the workflow's next run may be about to ask for the same request. */
type Finding = 'abandoned' | 'kept' | 'unclear';

interface OpenRequest {
  readonly timer: NodeJS.Timeout;
  readonly check: () => Promise<Finding>;
}

/**
 * Withdraws the request of a workflow that has stopped asking because it has ended.
 *
 * The workflow cannot do that itself. It runs no code when it is terminated or times out. And if it completed only
 * after a withdrawal, it would lose the signals that arrive in between.
 */
export class OpenRequests {
  private readonly requests = new Map<string, OpenRequest>();
  private readonly delayMs: number;

  constructor(maxPollSeconds: number) {
    this.delayMs = Math.min((maxPollSeconds + MARGIN_SECONDS) * 1_000, LONGEST_TIMER_MS);
  }

  /** Notes that the running activity has asked about a request. */
  add({ callId, call, options }: PluginCall, requestId: string): void {
    const context = Context.current();
    const session = String(evaluate(options.session));
    this.checkLater(callId, async () => {
      const finding = await inspectCaller(context, call.tool).catch((): Finding => 'kept');
      if (finding === 'abandoned')
        await withdrawQuietly(options, requestId, { session, reason: 'The workflow has ended.' });
      return finding;
    });
  }

  /** Notes that the workflow still waits, although Mandate has not answered. */
  renew(callId: string): void {
    this.requests.get(callId)?.timer.refresh();
  }

  delete(callId: string): void {
    clearTimeout(this.requests.get(callId)?.timer);
    this.requests.delete(callId);
  }

  /** Checks at once, because the worker stops. */
  async flush(): Promise<void> {
    const timeout = AbortSignal.timeout(SHUTDOWN_MS);
    const timedOut = new Promise((resolve) => timeout.addEventListener('abort', resolve));
    for (const { check } of this.requests.values()) {
      if (timeout.aborted) return;
      await Promise.race([check(), timedOut]);
    }
  }

  private checkLater(callId: string, check: OpenRequest['check']): void {
    const checkNow = async (): Promise<void> => {
      this.delete(callId);
      const finding = await check();
      if (finding === 'unclear' && !this.requests.has(callId)) this.checkLater(callId, check);
    };
    this.delete(callId);
    const timer = setTimeout(() => void checkNow(), this.delayMs);
    this.requests.set(callId, { timer: timer.unref(), check });
  }
}

async function inspectCaller({ info, client }: Context, tool: string): Promise<Finding> {
  const workflow = info.workflowExecution;
  if (!workflow?.workflowId) {
    const { closeTime } = await client.activity.getHandle(info.activityId).describe();
    return closeTime === undefined ? 'kept' : 'abandoned';
  }
  const { runId, closeTime, raw } = await client.workflow.getHandle(workflow.workflowId).describe();
  if (closeTime !== undefined) return 'abandoned';
  if (runId === workflow.runId) return 'kept';
  // After a reset or a continue-as-new, the next run may wait for the same request.
  const names = (raw.pendingActivities ?? []).map(({ activityType }) => activityType?.name);
  if (names.includes(tool) || names.includes(tool + WAIT_SUFFIX)) return 'kept';
  // It has neither activity during its first workflow task, and during the one between the two.
  return raw.pendingWorkflowTask ? 'unclear' : 'abandoned';
}
