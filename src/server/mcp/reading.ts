import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { ProtocolError, SdkError, SdkErrorCode } from '@modelcontextprotocol/client';
import type { RequestMethod, ResultTypeMap } from '@modelcontextprotocol/client';
import { explainStop } from '../../activities/agent/calls/explain.ts';
import type { AttemptOutcome } from '../../contract/dispatch/limits.ts';
import { errorMessage } from '../../contract/text.ts';
import {
  breakerRefusesUntilMs,
  createClosedBreaker,
  recordCallResultInBreaker,
  reopenAfterExpiredProbe,
  admitCall,
} from '../../policy/dispatch/breaker.ts';
import { ServerUnavailable } from './connect.ts';
import { limitTime } from './session.ts';
import type { Exchange } from './session.ts';
import type { Upstream } from './upstream.ts';

const RETRY_DELAYS_MS = [200, 1_000];
const DEFAULT_BREAKER = { threshold: 3, recoverySeconds: 30, probeLeaseSeconds: 120 };

/** Thrown with a sentence for the model. */
export class NotRead extends Error {}

interface Reading<Method> {
  readonly method: Method;
  readonly params?: Record<string, unknown> | undefined;
}

/** Passes on a request that changes nothing. `name` has its own breaker. Throws {@link NotRead}, or the server's error. */
export async function read<Method extends RequestMethod>(
  request: Reading<Method>,
  name: string,
  upstream: Upstream,
  exchange: Exchange,
): Promise<ResultTypeMap[Method]> {
  const endCall = passBreaker(`${upstream.server.name}/${name}`, upstream, exchange);
  try {
    const result = await sendWithRetries(request, upstream, exchange);
    endCall('success');
    return upstream.redact(result);
  } catch (error) {
    // An error that the server sends shows that it works.
    const isAnswer = error instanceof ProtocolError;
    endCall(exchange.signal.aborted ? 'waiting' : isAnswer ? 'success' : 'failure');
    if (isAnswer) throw new ProtocolError(error.code, upstream.redact(error.message), upstream.redact(error.data));
    const next = 'Nothing was changed. Continue with other work, and tell the person who runs you if it fails again.';
    throw new NotRead(`${describeNoAnswer(error, upstream, exchange)} ${next}`);
  }
}

/**
 * Counts a reading call in its session. Returns false instead if its tool or its agent is paused. Throws {@link NotRead} during a
 * global stop, or if the agent is revoked.
 */
export async function admitReading({ session, agent }: Exchange, tool?: string): Promise<boolean> {
  const { store, allowedCalls } = session.gateway;
  const sessionId = `${agent}/${session.id}`;
  const { stop, pause } = await store.agentSessions.getStatus(
    sessionId,
    tool === undefined ? undefined : { agent, tool },
  );
  if (stop !== undefined) throw new NotRead(explainStop(stop));
  if (pause !== undefined) return false;
  allowedCalls.count({ sessionId, folder: session.folder });
  return true;
}

/** Returns a sentence about a request that got no answer. */
export function describeNoAnswer(error: unknown, { server, redact }: Upstream, exchange: Exchange): string {
  if (error instanceof ServerUnavailable) return error.message;
  if (isTimeout(error))
    return `The MCP server ${server.name} has not answered within ${limitTime(exchange).timeout / 1_000} s.`;
  if (error instanceof SdkError && error.code === SdkErrorCode.ConnectionClosed)
    return `The MCP server ${server.name} has ended during the call, or its answer was larger than 64 MB.`;
  return `The call to the MCP server ${server.name} has failed: ${redact(errorMessage(error)).slice(0, 300)}.`;
}

export function isTimeout(error: unknown): boolean {
  return error instanceof SdkError && error.code === SdkErrorCode.RequestTimeout;
}

async function sendWithRetries<Method extends RequestMethod>(
  { method, params = {} }: Reading<Method>,
  upstream: Upstream,
  exchange: Exchange,
): Promise<ResultTypeMap[Method]> {
  const { signal } = exchange;
  for (let attempt = 0; ; attempt += 1) {
    const { client } = await upstream.open();
    try {
      return await client.request({ method, params }, { ...limitTime(exchange), signal });
    } catch (error) {
      // After a timeout, the client would not wait for another attempt.
      if (error instanceof ProtocolError || isTimeout(error) || signal.aborted) throw error;
      upstream.reset(client);
      if (attempt === RETRY_DELAYS_MS.length) throw error;
      await sleep(RETRY_DELAYS_MS[attempt], undefined, { signal });
    }
  }
}

/** Returns a function that records the outcome of the call. Throws {@link NotRead} while the breaker is open. */
function passBreaker(name: string, { server }: Upstream, { session }: Exchange): (outcome: AttemptOutcome) => void {
  const { breakers, limits: configured } = session.gateway;
  if (configured?.breaker === null) return () => undefined;
  const limits = configured?.breaker ?? DEFAULT_BREAKER;
  const [key, lease, nowMs] = [`${server.id} ${name}`, randomUUID(), Date.now()];
  const breaker = reopenAfterExpiredProbe(breakers.get(key) ?? createClosedBreaker(0), limits, nowMs);
  const untilMs = breakerRefusesUntilMs(breaker, nowMs);
  if (untilMs !== undefined) {
    const seconds = Math.ceil((untilMs - nowMs) / 1_000);
    throw new NotRead(
      `${name} has failed repeatedly, so its circuit breaker is open. Continue with other work, and call it again in ${seconds} s.`,
    );
  }
  breakers.set(key, admitCall(breaker, limits, lease, nowMs));
  return (outcome) => {
    const current = breakers.get(key);
    if (current?.epoch === breaker.epoch)
      breakers.set(key, recordCallResultInBreaker(current, limits, { lease, outcome }, Date.now()).breaker);
  };
}
