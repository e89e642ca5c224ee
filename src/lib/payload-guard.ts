import { WorkflowClient, WorkflowFailedError, type WorkflowHandle } from '@temporalio/client';
import {
  ApplicationFailure,
  type LoadedDataConverter,
  type Payload,
  type PayloadCodec,
  type Workflow,
  type WorkflowResultType,
} from '@temporalio/common';
import {
  isFromOtherParent,
  isResultTrusted,
  KEYLESS_RESULT,
  readOriginMark,
  type Origin,
} from '../contract/payload-origin.ts';
import { describeWorkflow } from './read-workflows.ts';

/** A worker without the payload key, or a workflow in whose history it has written. */
export type KeylessWorker = { readonly identity: string; readonly taskQueue: string } | { readonly workflowId: string };

/** The codec of a server that requires encryption. */
export interface PayloadGuard extends PayloadCodec {
  /** Workflows and activities from before this time may have plain payloads. */
  readonly sinceMs: number;
  /** A process with workers replaces this to alert operators. */
  onKeylessWorker: (worker: KeylessWorker) => void;
}

interface AnyClient {
  readonly options: { readonly namespace: string; readonly loadedDataConverter: LoadedDataConverter };
}

/** Returns undefined if the client's server accepts plain payloads. */
export function findGuard({ options }: AnyClient): PayloadGuard | undefined {
  return options.loadedDataConverter.payloadCodecs.find((codec): codec is PayloadGuard => 'onKeylessWorker' in codec);
}

interface ChildStart {
  readonly parentId: string;
  readonly workflowId: string;
  readonly input: Payload | undefined;
  readonly written: Date;
}

/** Returns whether a command from a raw history has to be ignored. */
export async function isKeyless(
  client: AnyClient,
  { parentId, workflowId, input, written }: ChildStart,
): Promise<boolean> {
  const guard = findGuard(client);
  if (guard === undefined || written.getTime() < guard.sinceMs) return false;
  if (input === undefined) return true;
  const [decoded] = await guard.decode([input], { type: 'workflow', namespace: client.options.namespace, workflowId });
  return readOriginMark(decoded)?.origin === 'keyless' || isFromOtherParent(decoded, parentId);
}

/** Returns a data converter that adds the origin of each payload that it reads to `origins`. */
export function recordOrigins(converter: LoadedDataConverter, origins: (Origin | undefined)[]): LoadedDataConverter {
  const { payloadConverter } = converter;
  return {
    ...converter,
    payloadConverter: {
      toPayload: (value) => payloadConverter.toPayload(value),
      fromPayload(payload) {
        origins.push(readOriginMark(payload)?.origin);
        return payloadConverter.fromPayload(payload);
      },
    },
  };
}

/** For callers, a workflow whose result was refused has failed. */
export class RefusedResult extends WorkflowFailedError {
  constructor() {
    super(KEYLESS_RESULT, ApplicationFailure.nonRetryable(KEYLESS_RESULT), 'NON_RETRYABLE_FAILURE');
  }
}

/**
 * Like `handle.result()`, but throws {@link RefusedResult} if a worker without the key has completed the workflow. Pass
 * `runId` if the handle is for that execution alone.
 */
export async function readCheckedResult<W extends Workflow>(
  handle: WorkflowHandle<W>,
  runId?: string,
): Promise<WorkflowResultType<W>> {
  const { client, workflowId } = handle;
  const guard = findGuard(client);
  if (guard === undefined) return handle.result();

  const origins: (Origin | undefined)[] = [];
  const dataConverter = recordOrigins(client.options.loadedDataConverter, origins);
  const reader = new WorkflowClient({
    connection: client.connection,
    namespace: client.options.namespace,
    dataConverter,
  });
  const result = await reader.result<W>(workflowId, runId, { followRuns: runId === undefined });
  if (isResultTrusted(origins[0], workflowId)) return result;

  const described = await describeWorkflow(client, workflowId, runId);
  if (described !== undefined && described.startTime.getTime() < guard.sinceMs) return result;
  guard.onKeylessWorker({ workflowId });
  throw new RefusedResult();
}
