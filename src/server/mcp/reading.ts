import type { Calls } from '../../integrations/calls/gate.ts';
import { isUnrestricted, type Ruling } from '../../integrations/calls/ruling.ts';
import { explainStop } from '../../integrations/tasks/calls/explain.ts';
import type { AttemptOutcome } from '../../contract/dispatch/limits.ts';
import type { ReadLease } from '../../integrations/mcp/gate.ts';
import { passReadBreaker, recordInReadBreaker } from '../../rules/fetch/breakers.ts';
import type { McpSession } from './session.ts';

/** Thrown with a sentence for the model. */
export class NotRead extends Error {}

/** Returns whether a tool that only reads needs no claim, because no rule, approval rule or cooldown restricts it. */
export async function isFreeToRead(tool: string, calls: Calls, judge: () => Promise<Ruling>): Promise<boolean> {
  return !calls.isRestricted(tool) && isUnrestricted(await judge());
}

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
export function passBreaker({ shared, target }: McpSession, name: string): ReadLease {
  const lease = passReadBreaker(shared, `${target?.id} ${name}`);
  if (!('openSeconds' in lease)) return { name, ...lease };
  throw new NotRead(
    `Not done: ${target?.name}/${name} has failed repeatedly, so its circuit breaker is open. Continue with other work, and call it again in ${lease.openSeconds} s.`,
  );
}

export function recordReading({ shared, target }: McpSession, lease: ReadLease, outcome: AttemptOutcome): void {
  recordInReadBreaker(shared, `${target?.id} ${lease.name}`, lease, outcome);
}
