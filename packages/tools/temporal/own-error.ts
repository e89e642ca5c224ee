// After an activity has thrown, its outcome is unknown, so its retries must not execute. They throw its error again.
// The retry policy then ends the activity as it would without Mandate, and a saga can compensate.
import type { Context } from '@temporalio/activity';
import type { ProtoFailure, SerializationContext } from '@temporalio/common';
import { toText } from '../values.ts';
import { FAILURE_PREFIX } from './protocol.ts';

// The SDK reports these as the activity's errors, although they have interrupted it as a crash does.
const INTERRUPTIONS = ['WorkerShutdown', 'ActivityPause', 'ActivityReset'];
const MAX_LOCAL_ERRORS = 1_000;

/** Temporal's server knows nothing of the attempts of a local activity, which stay in one worker. */
const localErrors = new Map<string, unknown>();

export function rememberOwnError({ info }: Context, callId: string, error: unknown): void {
  if (!info.isLocal) return;
  localErrors.set(`${callId}/${info.attempt}`, error);
  const [oldest = ''] = localErrors.keys();
  if (localErrors.size > MAX_LOCAL_ERRORS) localErrors.delete(oldest);
}

/** Returns the error of the previous attempt, or undefined if that attempt has crashed or timed out. */
export async function findOwnError(context: Context, callId: string): Promise<unknown> {
  const { attempt, isLocal } = context.info;
  if (attempt === 1) return undefined;
  if (isLocal) {
    const previous = `${callId}/${attempt - 1}`;
    const error = localErrors.get(previous);
    localErrors.delete(previous);
    return error;
  }
  try {
    const last = await readLastFailure(context);
    // The server wraps a failure of more than 4 KB, and shortens it.
    const failure = last?.serverFailureInfo ? last.cause : last;
    return failure && isOwnFailure(failure) ? await decodeFailure(context, failure) : undefined;
  } catch (error) {
    context.log.warn(`Mandate: the error of the previous attempt cannot be read: ${toText(error)}`);
    return undefined;
  }
}

async function readLastFailure({ info, client }: Context): Promise<ProtoFailure | null | undefined> {
  const { workflowExecution: workflow, activityId, activityRunId } = info;
  if (!workflow?.workflowId) {
    const { rawInfo } = await client.activity
      .getHandle(activityId, activityRunId)
      .describe({ includeLastFailure: true });
    return rawInfo.lastFailure;
  }
  const { raw } = await client.workflow.getHandle(workflow.workflowId, workflow.runId).describe();
  return raw.pendingActivities?.find((each) => each.activityId === activityId)?.lastFailure;
}

function isOwnFailure({ applicationFailureInfo: info }: ProtoFailure): boolean {
  if (!info) return false;
  const type = info.type ?? '';
  return !type.startsWith(FAILURE_PREFIX) && !INTERRUPTIONS.includes(type);
}

/** The SDK has no public function for this. Its worker applies the codecs again when the error is thrown. */
async function decodeFailure({ info, client }: Context, failure: ProtoFailure): Promise<Error> {
  const { namespace, loadedDataConverter } = client.options;
  const { failureConverter, payloadConverter, payloadCodecs } = loadedDataConverter;
  const { activityId, workflowExecution } = info;
  const workflow = workflowExecution && { workflowId: workflowExecution.workflowId };
  const owner: SerializationContext = { type: 'activity', namespace, activityId, isLocal: false, ...workflow };
  for (const codec of payloadCodecs.toReversed()) {
    for (let each: ProtoFailure | null | undefined = failure; each; each = each.cause) {
      if (each.encodedAttributes)
        each.encodedAttributes = (await codec.decode([each.encodedAttributes], owner))[0] ?? null;
      const details =
        each.applicationFailureInfo?.details ??
        each.canceledFailureInfo?.details ??
        each.timeoutFailureInfo?.lastHeartbeatDetails;
      if (details?.payloads) details.payloads = await codec.decode(details.payloads, owner);
    }
  }
  return failureConverter.failureToError(failure, payloadConverter, owner);
}
