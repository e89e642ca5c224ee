import { MandateError } from '../client/error.ts';
import { findClosestName } from '../values/closest-name.ts';
import { readExplicitTtl } from '../contract/dispatch/ttl.ts';
import type { ActionRule, ApprovalSettings, Pipeline, Stage } from '../contract/run/pipeline.ts';
import {
  advanceRequest,
  nextDueMs,
  nextReminderMs,
  openUndecidedRequest,
  type Timing,
} from '../policy/approval/deadline.ts';
import { listAllStages } from '../policy/run/stage-paths.ts';

// A longer timeout would no longer pass "within seconds".
const MAX_TIMEOUT_SECONDS = 15;

interface Deadline {
  /** `STAGE/KIND`, `STAGE/plan` and so on. */
  readonly name: string;
  readonly stage: string;
  readonly approval: ApprovalSettings;
  readonly action?: ActionRule;
}

/** Returns a copy of a pipeline in which the named deadlines pass within seconds. Throws for an unknown name. */
export function shortenDeadlines(pipeline: Pipeline, names: readonly string[]): Pipeline {
  const copy = structuredClone(pipeline);
  const stages = listAllStages(copy, 1).map(({ stage }) => stage);
  for (const { name, approval, action } of new Set(findDeadlines(names, stages))) {
    const short = shortenTiming(approval, action && readExplicitTtl(action));
    if (short === undefined)
      throw createError(
        `the events of ${name} are too close to each other to happen in order within seconds; use skipTime on its request`,
      );
    Object.assign(approval, short.timing);
    if (action !== undefined && short.ttlSeconds !== Infinity) action.ttlSeconds = short.ttlSeconds;
  }
  return copy;
}

function findDeadlines(names: readonly string[], stages: readonly Stage[]): Deadline[] {
  const all = stages.flatMap(listDeadlines);
  return names.map((given) => {
    const [found, ...others] = all.filter(({ name, stage }) => name === given || stage === given);
    if (found !== undefined && others.length === 0) return found;
    if (found !== undefined)
      throw createError(
        `${given} declares several approvals; choose from ${[found, ...others].map(({ name }) => name).join(', ')}`,
      );
    if (stages.some(({ name }) => name === given))
      throw createError(
        `stage ${given} declares no approval; if it opens a request anyway, use skipTime on that request`,
      );
    const known = [...new Set(all.map(({ name, stage }) => (given.includes('/') ? name : stage)))];
    const meant = findClosestName(given, known);
    const advice = meant === undefined ? `choose from: ${known.join(', ') || 'none'}` : `did you mean ${meant}?`;
    throw createError(`"${given}" is not a stage with an approval; ${advice}`);
  });
}

function listDeadlines(stage: Stage): Deadline[] {
  const declare = (part: string, approval: ApprovalSettings | 'none' | undefined, action?: ActionRule): Deadline[] =>
    typeof approval === 'object'
      ? [{ name: `${stage.name}/${part}`, stage: stage.name, approval, ...(action && { action }) }]
      : [];
  if (stage.kind === 'gate') return declare('gate', stage.approval);
  if (stage.kind !== 'agent') return [];
  const { overseer, findings = {} } = stage.agent.budget;
  return [
    ...declare('plan', stage.plan?.approval),
    ...stage.actions.flatMap((action) => declare(action.kind, action.approval, action)),
    ...declare('overseer', overseer),
    ...Object.entries(findings).flatMap(([category, approval]) => declare(category, approval)),
  ];
}

function createError(message: string): MandateError {
  return new MandateError('InvalidInput', `shortenDeadlines: ${message}`);
}

/**
 * Returns the shortest times with the same events in the same order, or undefined if there are none. Times are whole
 * seconds, so a mere division could move an escalation behind a reminder or the deadline.
 */
export function shortenTiming(
  timing: Timing,
  ttlSeconds = Infinity,
): { readonly timing: Timing; readonly ttlSeconds: number } | undefined {
  const { events, endSeconds } = simulate(timing, ttlSeconds);
  // An action that outlives its request keeps its time, so that it can still be decided or executed on a slow machine.
  const isEndedByTtl = ttlSeconds <= endSeconds;
  for (let timeoutSeconds = 1; timeoutSeconds <= MAX_TIMEOUT_SECONDS; timeoutSeconds += 1) {
    const scale = (seconds: number): number =>
      Math.max(1, Math.round((seconds * timeoutSeconds) / timing.timeoutSeconds));
    const escalation = timing.escalation.map((level) => ({
      ...level,
      afterSeconds: Math.min(level.afterSeconds, scale(level.afterSeconds)),
    }));
    const short = {
      timing: { ...timing, timeoutSeconds, escalation },
      ttlSeconds: isEndedByTtl ? scale(ttlSeconds) : ttlSeconds,
    };
    if (simulate(short.timing, short.ttlSeconds).events === events) return short;
  }
  return undefined;
}

/** Returns what happens to a request that is never decided, with one line for each moment, and when that ends. */
function simulate(timing: Timing, ttlSeconds: number): { readonly events: string; readonly endSeconds: number } {
  const { reminders } = timing;
  let state = openUndecidedRequest(timing);
  const ttlMs = ttlSeconds * 1_000;
  const lines: string[] = [];
  let nowMs = 0;
  while (state.status === 'pending' && nowMs < ttlMs) {
    const remindedAtMs = nowMs;
    nowMs = Math.min(nextDueMs(state) ?? Infinity, nextReminderMs(state, reminders, remindedAtMs) ?? Infinity, ttlMs);
    state = advanceRequest(state, nowMs);
    const isReminded = nextReminderMs(state, reminders, remindedAtMs) === nowMs;
    lines.push(JSON.stringify([state.status, state.level, isReminded, nowMs === ttlMs]));
  }
  return { events: lines.join('\n'), endSeconds: nowMs / 1_000 };
}
