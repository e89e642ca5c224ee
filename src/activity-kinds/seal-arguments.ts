import type { Client } from '@temporalio/client';
import { RawValue } from '@temporalio/common';
import { ACTIVITY, addMetadata, START_BY } from '../../packages/tools/shared/payload-place.ts';
import { findGuard } from '../lib/payload-guard.ts';

// An activity waits in the queue for ten seconds at most. The rest is for a worker whose clock is ahead.
const VALID_MS = 60_000;

/**
 * Marks values as the input of this activity, which the codec then encrypts along with them. Where anyone can reach
 * Temporal, a worker also accepts them only once, and only for a short time.
 */
export function sealArguments(client: Client, activity: string, args: readonly unknown[]): unknown[] {
  const { payloadCodecs, payloadConverter } = client.options.loadedDataConverter;
  if (payloadCodecs.length === 0) return [...args];
  const startBy = findGuard(client) === undefined ? '' : String(Date.now() + VALID_MS);
  const marks = { [ACTIVITY]: activity, [START_BY]: startBy };
  return args.map((value) => RawValue.fromPayload(addMetadata(payloadConverter.toPayload(value), marks)));
}
