// Runs in the application's workflows. It adds no command unless an activity must wait, so older histories replay.
import {
  ActivityFailure,
  ApplicationFailure,
  CancellationScope,
  defaultPayloadConverter,
  sleep,
  workflowInfo,
  type ActivityInput,
  type ActivityOptions,
  type Headers,
  type WorkflowInterceptors,
} from '@temporalio/workflow';
import {
  CALL_HEADER,
  FAILURE_PREFIX,
  WAIT_SUFFIX,
  WAITING_FAILURE,
  WITHDRAW_SUFFIX,
  type CallHeader,
  type WaitOrder,
} from './protocol.ts';

type Schedule = (input: ActivityInput) => Promise<unknown>;

// The SDK numbers activities from 1, and reacts to a cancellation once for each use of a number.
const FIRST_OWN_SEQ = 2 ** 30;
const MAX_BACKOFF_SECONDS = 900;

export function interceptors(): WorkflowInterceptors {
  const counts = new Map<string, number>();
  // A local activity passes the interceptor again after each long backoff.
  const localIds = new WeakMap<object, string>();
  let ownSeq = FIRST_OWN_SEQ;

  /** Numbers equal calls, so that a call keeps its id if a reset changes the order of the others. */
  function nextCallId({ activityType, args }: Pick<ActivityInput, 'activityType' | 'args'>): string {
    const call = hashCall(activityType, args);
    counts.set(call, (counts.get(call) ?? 0) + 1);
    // Unlike the run's own id, these two survive a reset. Older SDKs have no `originalExecutionRunId`.
    const { firstExecutionRunId, continuedFromExecutionRunId = '' } = workflowInfo();
    return `${firstExecutionRunId}/${continuedFromExecutionRunId}/${call}/${counts.get(call)}`;
  }

  return {
    outbound: [
      {
        scheduleActivity(input, next) {
          const callId = nextCallId(input);
          const first = { ...input, headers: addHeader(input.headers, { callId, canWait: true }) };
          const schedule: Schedule = (each) => next({ ...each, seq: ownSeq++ });
          return next(first).catch((error: unknown) => waitAndRepeat(error, first, callId, schedule));
        },
        scheduleLocalActivity(input, next) {
          const callId = localIds.get(input.args) ?? nextCallId(input);
          localIds.set(input.args, callId);
          return next({ ...input, headers: addHeader(input.headers, { callId, canWait: false }) });
        },
      },
    ],
  };
}

/** Schedules an activity again once Mandate is ready for it. Any other failure is passed on. */
async function waitAndRepeat(
  failure: unknown,
  first: ActivityInput,
  callId: string,
  schedule: Schedule,
): Promise<unknown> {
  const scope = CancellationScope.current();
  const { activityType, options } = first;
  const activityId = options.activityId ?? String(first.seq);
  const scheduleHelper = (suffix: string, own: ActivityOptions): Promise<unknown> =>
    schedule({
      ...first,
      activityType: activityType + suffix,
      options: { ...own, activityId: activityId + suffix, taskQueue: options.taskQueue ?? workflowInfo().taskQueue },
    });
  let { maxPollSeconds } = readWaitOrder(failure, callId);
  for (let round = 0; ; round += 1) {
    try {
      // An activity can lose its turn under a rate limit again and again, and each round adds events.
      if (round > 1) await sleep(Math.min(2 ** round, MAX_BACKOFF_SECONDS) * 1_000);
      // Retries add no events, and hold no slot between them.
      await scheduleHelper(WAIT_SUFFIX, {
        startToCloseTimeout: '1 minute',
        retry: { initialInterval: '1 second', backoffCoefficient: 1.3, maximumInterval: maxPollSeconds * 1_000 },
        // A question that is under way would open the request again after its withdrawal.
        cancellationType: 'WAIT_CANCELLATION_COMPLETED',
      });
      return await schedule({ ...first, options: { ...options, activityId } });
    } catch (error) {
      if (!scope.consideredCancelled) {
        ({ maxPollSeconds } = readWaitOrder(error, callId));
        continue;
      }
      // A request that stays open executes nothing, so a failure must not hide the cancellation.
      const withdrawal = { scheduleToCloseTimeout: '1 minute' } as const;
      await CancellationScope.nonCancellable(() => scheduleHelper(WITHDRAW_SUFFIX, withdrawal)).catch(() => undefined);
      if (findOwnFailure(error)?.type === WAITING_FAILURE) await scope.cancelRequested;
      throw error;
    }
  }
}

/** Throws the failure, unless it tells this call to wait. */
function readWaitOrder(error: unknown, callId: string): WaitOrder {
  const own = findOwnFailure(error);
  const order = own?.details?.[0] as WaitOrder | undefined;
  if (own?.type === WAITING_FAILURE && order?.callId === callId) return order;
  // Agent frameworks show the model this message, which would be "Activity task failed".
  if (own !== undefined) (error as Error).message = own.message;
  throw error;
}

function findOwnFailure(error: unknown): ApplicationFailure | undefined {
  const cause = error instanceof ActivityFailure ? error.cause : undefined;
  return cause instanceof ApplicationFailure && cause.type?.startsWith(FAILURE_PREFIX) === true ? cause : undefined;
}

function addHeader(headers: Headers, header: CallHeader): Headers {
  return { ...headers, [CALL_HEADER]: defaultPayloadConverter.toPayload(header) };
}

/** A short hash is enough: calls with the same one only share a counter, and Mandate compares their arguments. */
function hashCall(activityType: string, args: unknown[]): string {
  let text = activityType;
  try {
    text += JSON.stringify(args);
  } catch {
    // The application's converter may accept more than JSON.
  }
  let hash = 0;
  for (let index = 0; index < text.length; index += 1) hash = (Math.imul(hash, 31) + text.charCodeAt(index)) >>> 0;
  return hash.toString(36);
}
