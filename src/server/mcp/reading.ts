import { randomUUID } from 'node:crypto';
import { explainStop } from '../../integrations/tasks/calls/explain.ts';
import type { AttemptOutcome } from '../../contract/dispatch/limits.ts';
import type { ReadLease } from '../../integrations/mcp/gate.ts';
import {
  breakerRefusesUntilMs,
  createClosedBreaker,
  recordCallResultInBreaker,
  reopenAfterExpiredProbe,
  admitCall,
} from '../../policy/dispatch/breaker.ts';
import type { McpSession } from './session.ts';

const DEFAULT_BREAKER = { threshold: 3, recoverySeconds: 30, probeLeaseSeconds: 120 };

/** Thrown with a sentence for the model. */
export class NotRead extends Error {}

/** Counts a reading call in its session. Returns false instead if it is paused. Throws like {@link isPaused}. */
export async function admitReading(session: McpSession, agent: string, tool?: string): Promise<boolean> {
  if (await isPaused(session, agent, tool)) return false;
  session.shared.allowedCalls.count({ sessionId: `${agent}/${session.id}`, folder: session.folder });
  return true;
}

/** Returns whether a tool or its agent is paused. Throws {@link NotRead} during a global stop, or after a revocation. */
export async function isPaused({ id, shared }: McpSession, agent: string, tool?: string): Promise<boolean> {
  const { stop, pause } = await shared.store.agentSessions.getStatus(
    `${agent}/${id}`,
    tool === undefined ? undefined : { agent, tool },
  );
  if (stop !== undefined) throw new NotRead(`Not done: ${explainStop(stop)}`);
  return pause !== undefined;
}

/** Admits a call by the breaker of a tool or method. Throws {@link NotRead} while that is open. */
export function passBreaker({ shared: { breakers, limits }, target }: McpSession, name: string): ReadLease {
  const [key, id, nowMs] = [`${target?.id} ${name}`, randomUUID(), Date.now()];
  if (limits?.breaker === null) return { name, id, epoch: 0 };
  const terms = limits?.breaker ?? DEFAULT_BREAKER;
  const breaker = reopenAfterExpiredProbe(breakers.get(key) ?? createClosedBreaker(0), terms, nowMs);
  const untilMs = breakerRefusesUntilMs(breaker, nowMs);
  if (untilMs !== undefined) {
    const seconds = Math.ceil((untilMs - nowMs) / 1_000);
    throw new NotRead(
      `Not done: ${target?.name}/${name} has failed repeatedly, so its circuit breaker is open. Continue with other work, and call it again in ${seconds} s.`,
    );
  }
  breakers.set(key, admitCall(breaker, terms, id, nowMs));
  return { name, id, epoch: breaker.epoch };
}

export function recordReading(
  { shared: { breakers, limits }, target }: McpSession,
  lease: ReadLease,
  outcome: AttemptOutcome,
): void {
  const key = `${target?.id} ${lease.name}`;
  const current = breakers.get(key);
  if (current?.epoch !== lease.epoch) return;
  const terms = limits?.breaker ?? DEFAULT_BREAKER;
  breakers.set(key, recordCallResultInBreaker(current, terms, { lease: lease.id, outcome }, Date.now()).breaker);
}
