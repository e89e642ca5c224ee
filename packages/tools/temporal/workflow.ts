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

/** Where the SDK keeps the functions that settle the promise of each running activity. */
interface Sandbox {
  readonly __TEMPORAL_ACTIVATOR__?: {
    readonly completions?: { readonly activity?: Map<number, Record<'resolve' | 'reject', (value: unknown) => void>> };
  };
}

// The SDK numbers activities from 1, and reacts to a cancellation once for each use of a number.
const FIRST_OWN_SEQ = 2 ** 30;
const MAX_BACKOFF_SECONDS = 900;

export function interceptors(): WorkflowInterceptors {
  const counts = new Map<string, number>();
  // A local activity passes the interceptor again after each long backoff.
  const localIds = new WeakMap<object, string>();
  let ownSeq = FIRST_OWN_SEQ;

  /** Numbers duplicate calls, so that a call keeps its id if a reset changes the order of the others. */
  function nextCallId(text: string): string {
    const call = hashCall(text);
    counts.set(call, (counts.get(call) ?? 0) + 1);
    // Unlike the run's own id, these two survive a reset. Older SDKs have no `originalExecutionRunId`.
    const { firstExecutionRunId, continuedFromExecutionRunId = '' } = workflowInfo();
    return `${firstExecutionRunId}/${continuedFromExecutionRunId}/${call}/${counts.get(call)}`;
  }

  return {
    outbound: [
      {
        scheduleActivity(input, next) {
          const parent = CancellationScope.current();
          const json = toJsonText(input.args);
          const callId = nextCallId(input.activityType + json);
          const first = { ...input, headers: addHeader(input.headers, { callId, canWait: true }) };
          if (parent.consideredCancelled) return next(first);
          const schedule: Schedule = (each) => {
            // The workflow may change an argument during the wait, which must not change the call.
            const args = json === '' || toJsonText(each.args) === json ? each.args : (JSON.parse(json) as unknown[]);
            return next({ ...each, args, seq: ownSeq++ });
          };
          return catchWithoutDelay(next(first), input.seq, (error) => {
            const order = readWaitOrder(error, callId);
            return new CancellationScope({ parent, cancellable: true }).run(() =>
              waitAndRepeat(order, first, schedule),
            );
          });
        },
        scheduleLocalActivity(input, next) {
          const callId = localIds.get(input.args) ?? nextCallId(input.activityType + toJsonText(input.args));
          localIds.set(input.args, callId);
          return next({ ...input, headers: addHeader(input.headers, { callId, canWait: false }) });
        },
      },
    ],
  };
}

/**
 * Works like `result.catch(recover)`, which would pass each result on one microtask later. A timer that fires in the
 * same workflow task could then overtake the activity, and a history from before the plugin would not replay.
 */
function catchWithoutDelay(
  result: Promise<unknown>,
  seq: number,
  recover: (error: unknown) => Promise<unknown>,
): Promise<unknown> {
  const completion = (globalThis as Sandbox).__TEMPORAL_ACTIVATOR__?.completions?.activity?.get(seq);
  // A later interceptor may not have scheduled the activity yet.
  if (completion === undefined) return result.catch(recover);
  const { resolve, reject } = completion;
  completion.reject = (error) => {
    try {
      resolve(recover(error));
    } catch (thrown) {
      reject(thrown);
    }
  };
  return result;
}

/** Schedules an activity again once Mandate is ready for it. Any other failure is passed on. */
async function waitAndRepeat(order: WaitOrder, first: ActivityInput, schedule: Schedule): Promise<unknown> {
  const scope = CancellationScope.current();
  const { activityType, options } = first;
  const activityId = options.activityId ?? String(first.seq);
  const scheduleHelper = (suffix: string, own: ActivityOptions): Promise<unknown> =>
    schedule({
      ...first,
      activityType: activityType + suffix,
      options: { ...own, activityId: activityId + suffix, taskQueue: options.taskQueue ?? workflowInfo().taskQueue },
    });
  let { maxPollSeconds } = order;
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
        ({ maxPollSeconds } = readWaitOrder(error, order.callId));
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

function toJsonText(args: unknown[]): string {
  try {
    return JSON.stringify(args);
  } catch {
    // The application's converter may accept more than JSON.
    return '';
  }
}

/** A short hash is enough: calls with the same one only share a counter, and Mandate compares their arguments. */
function hashCall(text: string): string {
  let hash = 0;
  for (let index = 0; index < text.length; index += 1) hash = (Math.imul(hash, 31) + text.charCodeAt(index)) >>> 0;
  return hash.toString(36);
}
