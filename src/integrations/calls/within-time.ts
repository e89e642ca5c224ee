import type { Client } from '@temporalio/client';
import pTimeout from 'p-timeout';
import { isTemporalOutage } from '../../lib/grpc-status.ts';

// Agents give up after 20 seconds.
const ANSWER_WITHIN_MS = 15_000;
// Agents that have noticed the outage give up after two.
const DURING_OUTAGE_MS = 1_000;
const REMEMBER_MS = 60_000;

const OUTAGES = new WeakMap<Client, { readonly error: Error; readonly atMs: number }>();

/**
 * Limits a request to Temporal, which the SDK would retry for longer than an agent waits. During an outage it fails
 * quickly, but lets the request continue, so that the answer of a slow server ends the outage.
 */
export function withinTime<Result>(client: Client, request: () => Promise<Result>): Promise<Result> {
  const outage = OUTAGES.get(client);
  const sent = send(client, request);
  if (outage === undefined || performance.now() > outage.atMs + REMEMBER_MS) return sent;
  const failIfStillDown = (): Promise<Result> => (OUTAGES.has(client) ? Promise.reject(outage.error) : sent);
  return pTimeout(sent, { milliseconds: DURING_OUTAGE_MS, fallback: failIfStillDown });
}

async function send<Result>(client: Client, request: () => Promise<Result>): Promise<Result> {
  try {
    const result = await client.withDeadline(Date.now() + ANSWER_WITHIN_MS, request);
    OUTAGES.delete(client);
    return result;
  } catch (error) {
    if (isTemporalOutage(error)) OUTAGES.set(client, { error, atMs: performance.now() });
    else OUTAGES.delete(client);
    throw error;
  }
}
