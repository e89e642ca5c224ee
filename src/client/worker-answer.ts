import { ActivityClient, type ActivityHandle, type Client } from '@temporalio/client';
import { KEYLESS_RESULT, type Origin } from '../contract/payload-origin.ts';
import { findGuard, recordOrigins } from '../lib/payload-guard.ts';
import { MandateError } from './error.ts';

/**
 * Returns the result of one of Mandate's standalone activities. If the server requires encryption, throws `Unavailable`
 * for anyone else's answer, which could show an approver a harmless request with the digest of another.
 */
export async function readWorkerAnswer(client: Client, handle: ActivityHandle<unknown>): Promise<unknown> {
  if (findGuard(client) === undefined) return handle.result();

  const { connection, options } = client;
  const origins: (Origin | undefined)[] = [];
  const dataConverter = recordOrigins(options.loadedDataConverter, origins);
  const reader = new ActivityClient({ connection, namespace: options.namespace, dataConverter });
  const result: unknown = await reader.getHandle(handle.activityId, handle.runId).result();
  if (origins[0] !== 'mandate') throw new MandateError('Unavailable', KEYLESS_RESULT);
  return result;
}
